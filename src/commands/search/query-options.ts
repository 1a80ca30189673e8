// The options that all commands with a query have.

import type { QueryDefaults } from "../../engine/query-defaults.ts";
import { orNull } from "../../base/or-null.ts";
import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { type Arguments, shown } from "../../search/arguments.ts";
import { notSupported, SearchError, timeoutMsMax } from "../../search/limits.ts";
import type { QueryOptions } from "../../search/query/executor.ts";
import { parseQuery } from "../../search/query/parser.ts";
import type { Query } from "../../search/query/syntax.ts";
import { expanders } from "../../search/query/expansion.ts";
import { type ScorerName, scorerNames } from "../../search/scoring/scorers.ts";
import { languageNamed } from "../../search/text/languages.ts";
import { arraysDialect } from "./expanded-values.ts";

const dialectMax = 4;
const tanhFactorMax = 10_000;

/** They start with their defaults. */
export class CommonQueryOptions {
  /** What decides the matches and their scores. */
  readonly matching: { -readonly [Name in keyof QueryOptions]: QueryOptions[Name] };
  timeoutMs: number;
  readonly parameters = new Map<string, string>();
  #hasDialect = false;
  /** The name after SCORER, if there is no such scorer. */
  #unknownScorer: string | null = null;

  constructor({
    dialect,
    isStrict,
    prefixBytesMin,
    scorer,
    stemmedBytesMin,
    tanhFactor,
    timeoutMs,
  }: QueryDefaults) {
    this.matching = {
      dialect,
      isStrict,
      prefixBytesMin,
      scorer: scorerNamed(scorer)!,
      stemmedBytesMin,
      tanhFactor,
    };
    this.timeoutMs = Math.min(timeoutMs || timeoutMsMax, timeoutMsMax);
  }

  get dialect(): number {
    return this.matching.dialect;
  }

  get isStrict(): boolean {
    return this.matching.isStrict === true;
  }

  /** Without DIALECT, a query that is an error in dialect 1 is read in dialect 2, which then is the request's. Throws SearchError. */
  parse(text: string): Query {
    try {
      return parseQuery(text, this);
    } catch (error) {
      if (this.#hasDialect || this.dialect !== 1 || this.isStrict || !(error instanceof SearchError))
        throw error;
      this.matching.dialect = 2;
      // Only dialect 2 has parameters and KNN, so its error says more about them.
      if (/\$|=>\s*\[/.test(text)) return parseQuery(text, this);
      const query = orNull(() => parseQuery(text, this), SearchError);
      if (query === null) throw error;
      return query;
    }
  }

  /** For a command that uses no scores, any SCORER will do. Throws SearchError. */
  checkScorer(): void {
    if (this.#unknownScorer !== null)
      throw new SearchError(`SEARCH_QUERY_BAD No such scorer ${shown(this.#unknownScorer)}`);
  }

  /** Reads the next option if it is one of these. Throws SearchError. */
  take(args: Arguments): boolean {
    if (args.take("TIMEOUT")) {
      const timeoutMs = integerAfter(args, "Need argument for TIMEOUT");
      if (timeoutMs < 0) throw new SearchError("SEARCH_PARSE_ARGS TIMEOUT requires a non negative integer");
      this.timeoutMs = Math.min(timeoutMs || timeoutMsMax, timeoutMsMax);
    } else if (args.take("PARAMS")) this.#addParameters(args.list("PARAMS"));
    else if (args.take("FORMAT")) {
      if (args.isAtEnd) throw new SearchError("SEARCH_VALUE_BAD Need an argument for FORMAT");
      this.matching.isExpanded = args.take("EXPAND");
      if (!this.matching.isExpanded && !args.take("STRING"))
        throw notSupported(`FORMAT ${shown(args.keyword)}`);
    } else if (args.take("DIALECT")) {
      this.#hasDialect = true;
      this.matching.dialect = integerAfter(args, "Need an argument for DIALECT");
      if (this.dialect < 1 || this.dialect > dialectMax)
        throw new SearchError(
          `SEARCH_PARSE_ARGS DIALECT requires a non negative integer >=1 and <= ${dialectMax}`,
        );
    } else return this.#takeWordOption(args) || this.#takeScoreOption(args);
    if (this.#hasDialect && this.matching.isExpanded === true && this.dialect < arraysDialect)
      throw new SearchError(`SEARCH_LIMIT_OVER EXPAND format requires dialect ${arraysDialect} or greater`);
    return true;
  }

  #takeWordOption(args: Arguments): boolean {
    const { matching } = this;
    const { keyword } = args;
    if (args.take("VERBATIM")) matching.isVerbatim = true;
    else if (args.take("NOSTOPWORDS")) matching.keepsStopWords = true;
    else if (args.take("INORDER")) matching.isInOrder = true;
    else if (args.take("INKEYS")) matching.keys = args.list(keyword);
    else if (args.take("EXPANDER")) {
      const name = args.text(keyword).toUpperCase();
      // As in Redis, any other name turns expansion off.
      matching.expander = expanders.find((each) => each === name) ?? null;
    } else if (args.take("SLOP")) {
      const slop = Math.trunc(args.number(keyword));
      matching.slop = slop < 0 ? null : slop;
    } else if (args.take("INFIELDS")) {
      const names = args.list(keyword);
      matching.textFields = names.length === 0 ? null : names;
    } else if (args.take("LANGUAGE")) {
      matching.language = languageNamed(args.text(keyword));
      if (matching.language === null) throw new SearchError("SEARCH_QUERY_BAD No such language");
    } else return false;
    return true;
  }

  #takeScoreOption(args: Arguments): boolean {
    const { matching } = this;
    if (args.take("SCORER")) {
      const name = args.text("SCORER");
      const scorer = scorerNamed(name);
      this.#unknownScorer = scorer === undefined ? name : null;
      if (scorer !== undefined) matching.scorer = scorer;
      else if (this.isStrict) this.checkScorer();
    } else if (args.take("PAYLOAD")) matching.payload = args.text("PAYLOAD");
    else if (args.take("BM25STD_TANH_FACTOR")) {
      matching.tanhFactor = integerAfter(args, "Need an argument for BM25STD_TANH_FACTOR");
      if (matching.tanhFactor < 1 || matching.tanhFactor > tanhFactorMax)
        throw new SearchError(
          `SEARCH_PARSE_ARGS BM25STD_TANH_FACTOR must be between 1 and ${tanhFactorMax} inclusive`,
        );
    } else return false;
    return true;
  }

  #addParameters(list: readonly string[]): void {
    if (list.length % 2 !== 0)
      throw new SearchError("SEARCH_ADD_ARGS Parameters must be specified in PARAM VALUE pairs");
    for (let at = 0; at < list.length; at += 2) {
      if (this.parameters.has(list[at]!))
        throw new SearchError(`SEARCH_ADD_ARGS Duplicate parameter \`${shown(list[at]!)}\``);
      this.parameters.set(list[at]!, list[at + 1]!);
    }
  }
}

/** -1 if the next argument is no integer. */
function integerAfter(args: Arguments, missingError: string): number {
  if (args.isAtEnd) throw new SearchError(`SEARCH_PARSE_ARGS ${missingError}`);
  return parseSafeInteger(args.text("")) ?? -1;
}

function scorerNamed(given: string): ScorerName | undefined {
  return scorerNames.find((each) => each === given.toUpperCase());
}
