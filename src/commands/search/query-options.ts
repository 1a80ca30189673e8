// The options that all commands with a query have.

import { type Arguments, shown } from "../../search/arguments.ts";
import { defaultTimeoutMs, notSupported, SearchError, timeoutMsMax } from "../../search/limits.ts";

export const defaultDialect = 1;
const dialectMax = 3;

/** They start with their defaults. */
export class CommonQueryOptions {
  dialect = defaultDialect;
  timeoutMs = defaultTimeoutMs;
  isVerbatim = false;
  readonly parameters = new Map<string, string>();

  /** Reads the next option if it is one of these. Throws SearchError. */
  take(args: Arguments): boolean {
    if (args.take("VERBATIM")) this.isVerbatim = true;
    else if (args.take("TIMEOUT"))
      this.timeoutMs = Math.min(args.count("TIMEOUT") || timeoutMsMax, timeoutMsMax);
    else if (args.take("PARAMS")) this.#addParameters(args.list("PARAMS"));
    else if (args.take("DIALECT")) {
      this.dialect = args.count("DIALECT");
      if (this.dialect < 1 || this.dialect > dialectMax) throw notSupported(`DIALECT ${this.dialect}`);
    } else if (args.take("SCORER")) {
      const scorer = args.text("SCORER");
      if (scorer.toUpperCase() !== "BM25STD") throw notSupported(`SCORER ${shown(scorer)}`);
    } else return false;
    return true;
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
