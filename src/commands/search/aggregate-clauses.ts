// The steps and the LOAD of FT.AGGREGATE and FT.HYBRID, as arguments. All functions throw SearchError.

import type { Clause, ReduceClause, SortClause } from "../../search/aggregation/plan.ts";
import { checkPropertyCount, type Properties } from "../../search/aggregation/planner.ts";
import { expressionBytesMax, stepCountMax } from "../../search/aggregation/resources.ts";
import { Arguments, badArguments, shown } from "../../search/arguments.ts";
import { resultCountMax, SearchError } from "../../search/limits.ts";

/** Redis' limit. */
const limitCountMax = 2 ** 31;

/** For one command. */
export class Clauses {
  readonly clauses: Clause[] = [];
  readonly loaded: Properties["loaded"][number][] = [];
  loadsAll = false;
  /** Every property needs `@`, or `$` if it is a JSONPath. */
  readonly #needsPrefixes: boolean;
  #expressionBytes = 0;

  constructor(needsPrefixes: boolean) {
    this.#needsPrefixes = needsPrefixes;
  }

  /** Reads the next option if it is one of these. */
  take(args: Arguments): boolean {
    const { clauses } = this;
    if (args.take("LOAD")) this.#takeLoad(args);
    else if (args.take("FILTER"))
      clauses.push({ kind: "filter", expression: this.#expression(args, "FILTER") });
    else if (args.take("GROUPBY")) this.#takeGroup(args);
    else if (args.take("SORTBY")) this.#takeSort(args);
    else if (args.take("LIMIT")) this.#takeLimit(args);
    else if (args.take("APPLY")) {
      const expression = this.#expression(args, "APPLY");
      clauses.push({ kind: "apply", expression, name: args.take("AS") ? args.text("AS") : expression });
    } else return false;
    if (clauses.length > stepCountMax)
      throw new SearchError(`ERR an aggregation is limited to ${stepCountMax} steps`);
    return true;
  }

  /** Applies `search-max-aggregate-results`, after the last option. */
  limitTo(rowsMax: number, hasCursor: boolean): void {
    if (this.clauses.some((each) => each.kind === "sort" && each.isLimited && (each.count ?? 0) > rowsMax))
      throw new SearchError(`SEARCH_LIMIT_OVER LIMIT exceeds maximum of ${rowsMax}`);
    if (!hasCursor) this.clauses.push({ kind: "sort", keys: [], offset: 0, count: rowsMax, isLimited: true });
  }

  #expression(args: Arguments, option: string): string {
    const text = args.text(option);
    if ((this.#expressionBytes += text.length) <= expressionBytesMax) return text;
    throw new SearchError(`ERR the expressions of an aggregation are limited to ${expressionBytesMax} bytes`);
  }

  #takeLoad(args: Arguments): void {
    if (this.clauses.some(({ kind }) => kind === "group"))
      throw new SearchError("SEARCH_QUERY_BAD LOAD cannot be applied after projectors or reducers");
    if (!/^(?:\*|\d*)$/.test(args.keyword)) throw badArguments("LOAD", "Expected number of fields or `*`");
    const isAll = args.take("*");
    const fields = new Arguments(isAll ? [] : args.list("LOAD"));
    this.loadsAll ||= isAll;
    while (!fields.isAtEnd) {
      const source = this.#nameOf(fields.text("LOAD"), "LOAD");
      checkPropertyCount(
        this.loaded.push({ source, name: fields.take("AS") ? fields.text("LOAD") : source }),
      );
    }
  }

  #takeGroup(args: Arguments): void {
    const properties = args.list("GROUPBY");
    checkPropertyCount(properties.length);
    const names = properties.map((property) => afterAt(property, "GROUPBY"));
    const reduces: ReduceClause[] = [];
    while (args.take("REDUCE")) {
      const reducer = args.text("REDUCE").toUpperCase();
      const list = args.list(shown(reducer));
      const name = args.take("AS") ? args.text("AS") : generatedName(reducer, list);
      if (list.length > 0) this.#nameOf(list[0]!, shown(reducer));
      checkPropertyCount(reduces.push({ reducer, args: list, name }));
    }
    this.clauses.push({ kind: "group", names, reduces });
  }

  /** node-redis counts MAX among the arguments of SORTBY, and other clients do not. */
  #takeSort(args: Arguments): void {
    const { clauses } = this;
    const words = new Arguments(args.list("SORTBY"));
    const keys: SortClause["keys"][number][] = [];
    while (!words.isAtEnd && words.keyword !== "MAX") {
      const property = words.text("SORTBY");
      const name = this.#needsPrefixes ? this.#nameOf(property, "SORTBY") : afterAt(property, "SORTBY");
      checkPropertyCount(keys.push({ name, isDescending: !words.take("ASC") && words.take("DESC") }));
    }
    const rest = words.isAtEnd ? args : words;
    const max = rest.take("MAX") ? rest.count("MAX") : null;
    if (!words.isAtEnd) throw words.unknown();
    const limit = this.#lastSort;
    if (limit?.keys.length !== 0)
      return void clauses.push({ kind: "sort", keys, offset: 0, count: max || null, isLimited: false });
    // As in Redis, a LIMIT before SORTBY counts the sorted rows, and MAX replaces its count unless that is 0.
    clauses.splice(clauses.indexOf(limit), 1);
    clauses.push({ ...limit, keys, count: max === null || limit.count === 0 ? limit.count : max || null });
  }

  /** As in Redis, it replaces the MAX of the SORTBY before it. */
  #takeLimit(args: Arguments): void {
    const { clauses } = this;
    const count = (name: string, max: number): number => {
      if (Number(args.keyword) <= Number.MAX_SAFE_INTEGER || !/^\d+$/.test(args.keyword))
        return args.count("LIMIT");
      throw new SearchError(`SEARCH_LIMIT_OVER ${name} exceeds maximum of ${max}`);
    };
    const limit = {
      offset: count("OFFSET", resultCountMax),
      count: count("LIMIT", limitCountMax),
      isLimited: true,
    };
    const sort = this.#lastSort;
    if (sort?.isLimited === false) clauses[clauses.indexOf(sort)] = { ...sort, ...limit };
    else clauses.push({ kind: "sort", keys: [], ...limit });
  }

  /** The SORTBY or LIMIT after which there is nothing but APPLY. */
  get #lastSort(): SortClause | undefined {
    const last = this.clauses.findLast(({ kind }) => kind !== "apply");
    return last?.kind === "sort" ? last : undefined;
  }

  #nameOf(property: string, option: string): string {
    if (property.startsWith("@")) return property.slice(1);
    if (property.startsWith("$") || !this.#needsPrefixes) return property;
    throw new SearchError(
      `SEARCH_PARSE_ARGS Missing prefix: name requires '@' prefix, JSON path require '$' prefix, got: ${shown(property)} in ${option}`,
    );
  }
}

/** Redis' name for a reducer without AS. */
function generatedName(reducer: string, args: readonly string[]): string {
  const name = `__generated_alias${reducer}${args.map((arg) => arg.replace(/^@+/, "")).join(",")}`;
  return name.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());
}

function afterAt(property: string, option: string): string {
  if (property.startsWith("@")) return property.slice(1);
  throw badArguments(
    option,
    `Unknown property \`${shown(property)}\`. Did you mean \`@${shown(property)}\`?`,
  );
}
