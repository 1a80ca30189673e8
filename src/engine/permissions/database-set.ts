// Which databases a selector allows, by Valkey's rules `db=1,2`, `alldbs` and `resetdbs`. Each rule replaces the one before.

import { databaseCount } from "../../keyspace/database-count.ts";
import type { RuleProblem } from "../../resp/errors.ts";

/** One database by its index, or all of them. */
export type Databases = number | "all";

const listPrefix = "db=";
/** As in Valkey, a list may name databases that do not exist. */
const indexMax = 0x7fff_ffff;
const fullMask = 2 ** databaseCount - 1;

/** Begins with all databases. */
export class DatabaseSet {
  /** In ascending order; null for `alldbs`. */
  #listed: readonly number[] | null = null;
  /** One bit for each allowed database that exists. */
  #mask = fullMask;

  /** It has another rule than `alldbs`, even if that lists all databases. */
  get isLimited(): boolean {
    return this.#listed !== null;
  }

  /** The rule that leads here. */
  get text(): string {
    if (this.#listed === null) return "alldbs";
    return this.#listed.length === 0 ? "resetdbs" : listPrefix + this.#listed.join(",");
  }

  allows(databases: Databases): boolean {
    if (this.#mask === fullMask) return true;
    return databases !== "all" && databases < databaseCount && (this.#mask & (1 << databases)) !== 0;
  }

  /** Takes a rule for which `isDatabaseRule` holds; what is wrong with it, or null. */
  apply(rule: string): RuleProblem | null {
    const word = rule.toLowerCase();
    const listed =
      word === "alldbs" ? null : word === "resetdbs" ? [] : listIn(rule.slice(listPrefix.length));
    if (typeof listed === "string") return listed;
    this.#listed = listed;
    this.#mask =
      listed?.reduce((mask, index) => (index < databaseCount ? mask | (1 << index) : mask), 0) ?? fullMask;
    return null;
  }
}

/** Whether the rule is about databases. It may be malformed. */
export function isDatabaseRule(rule: string): boolean {
  return /^(?:db=|alldbs$|resetdbs$)/i.test(rule);
}

/** As in Valkey, a number may have leading blanks, a sign and leading zeros. */
function listIn(text: string): readonly number[] | RuleProblem {
  if (text.endsWith(",")) return "syntax";
  const indexes = new Set<number>();
  for (const word of text.split(",")) {
    if (!/^[ \t-\r]*[+-]?\d+$/.test(word)) return "syntax";
    const index = Number(word);
    if (index < 0 || index > indexMax) return "databaseOutOfRange";
    indexes.add(index);
  }
  return [...indexes].sort((a, b) => a - b);
}
