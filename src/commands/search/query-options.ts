// The options that all commands with a query have.

import type { QueryDefaults } from "../../engine/query-defaults.ts";
import { type Arguments, shown } from "../../search/arguments.ts";
import { notSupported, SearchError, timeoutMsMax } from "../../search/limits.ts";

const dialectMax = 3;
const onlyScorer = "BM25STD";

/** They start with their defaults. */
export class CommonQueryOptions {
  dialect: number;
  timeoutMs: number;
  isVerbatim = false;
  readonly parameters = new Map<string, string>();
  #scorer = onlyScorer;

  constructor({ dialect, timeoutMs }: QueryDefaults) {
    this.dialect = dialect;
    this.timeoutMs = Math.min(timeoutMs || timeoutMsMax, timeoutMsMax);
  }

  /** Reads the next option if it is one of these. Throws SearchError. */
  take(args: Arguments): boolean {
    if (args.take("VERBATIM")) this.isVerbatim = true;
    else if (args.take("TIMEOUT"))
      this.timeoutMs = Math.min(args.count("TIMEOUT") || timeoutMsMax, timeoutMsMax);
    else if (args.take("PARAMS")) this.#addParameters(args.list("PARAMS"));
    else if (args.take("DIALECT")) {
      this.dialect = args.count("DIALECT");
      if (this.dialect < 1 || this.dialect > dialectMax) throw notSupported(`DIALECT ${this.dialect}`);
    } else if (args.take("SCORER")) this.#scorer = args.text("SCORER");
    else return false;
    return true;
  }

  /** For a command that uses scores. redis-py names a scorer in every aggregation, also in those that use none. Throws SearchError. */
  checkScorer(): void {
    if (this.#scorer.toUpperCase() !== onlyScorer) throw notSupported(`SCORER ${shown(this.#scorer)}`);
  }

  #addParameters(list: readonly string[]): void {
    if (list.length % 2 !== 0) throw new SearchError("Parameters must be specified in PARAM VALUE pairs");
    for (let at = 0; at < list.length; at += 2) {
      if (this.parameters.has(list[at]!))
        throw new SearchError(`Duplicate parameter \`${shown(list[at]!)}\``);
      this.parameters.set(list[at]!, list[at + 1]!);
    }
  }
}
