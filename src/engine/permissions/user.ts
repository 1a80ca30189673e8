// A user: whether and how one logs in, and what may be done then. It is built from rules, as ACL SETUSER takes them, and can be
// written as rules again: in the form that replicas keep and hash, and in that of ACL LIST.
//
// The user `default` has a password of its own kind: until rules about passwords are given for it, the option requirepass of
// each node counts there, and without it nobody is asked for a password. A node that is started with a password asks for it even if the
// user has `nopass` by then.

import { splitArguments } from "../../base/split-arguments.ts";
import type { Definitions } from "../../keyspace/definitions.ts";
import { errorFor, errors, type RuleProblem } from "../../resp/errors.ts";
import type { CommandTable } from "../table.ts";
import { isDatabaseRule } from "./database-set.ts";
import { includesHash, isPasswordHash, passwordHash } from "./password.ts";
import { hasBlank, Selector } from "./selector.ts";

/** The user that a connection has before it logs in. */
export const defaultUserName = "default";

/** The user of connections that have proven the cluster's token. It may do everything. Nobody can define it, or log in as it. */
export const tokenUserName = "cluster token";

/** Longest name of a user, in bytes: it travels with each of the user's commands. The empty name stands for the node itself there. */
const nameBytesMax = 1024;

/** The error reply to a name that no user can have, or null. */
export function userNameProblem(name: string): string | null {
  if (hasBlank(name)) return errors.userNameInvalid;
  return name === "" || name.length > nameBytesMax ? errors.userNameLength : null;
}

/** Whether the user exists without a definition. */
export function isBuiltIn(name: string): boolean {
  return name === defaultUserName || name === tokenUserName;
}

/** In the kept form, for the password that each node's requirepass says. */
const nodePasswordRule = "requirepass";

/** In the kept form, before `User.creation`. Builds below feature level 15 skip that word. */
const creationPrefix = "created:";

/** In the kept form, between what is said of the user as a whole and each of the selectors. No rule contains it, since none contains a blank. */
const selectorSeparator = "\n";

/** Begins with nothing allowed, and nobody logs in. */
export class User {
  readonly name: string;
  /** Tells the user from a deleted one of the same name, whose connections must be closed. "" unless ACL SETUSER has set it. */
  creation = "";
  isEnabled = false;
  /** Any password will do. */
  needsNoPassword = false;
  /** The node's requirepass is a password too; see above. */
  hasNodePassword = false;
  /** `skip-sanitize-payload`: kept and shown, but what RESTORE is given is always checked. */
  skipsSanitizing = false;
  /** SHA-256 hashes, in the order in which they were added. */
  readonly #passwords = new Set<string>();
  /** The user's own permissions, then those in parentheses. */
  readonly selectors: Selector[] = [new Selector()];
  /** Those that it was built from. They have the change feeds, whose streams need permission for all databases. */
  definitions: Definitions | null = null;

  constructor(name: string) {
    this.name = name;
  }

  /** What `name` is before anybody has said anything about it: a built-in user may do everything, any other nothing. */
  static initial(name: string, table: CommandTable): User {
    const user = new User(name);
    if (!isBuiltIn(name)) return user;
    for (const rule of ["~*", "&*", "+@all"]) user.apply(rule, table);
    user.isEnabled = user.hasNodePassword = name === defaultUserName;
    return user;
  }

  /** The user that `text` was made of by `keptText`. */
  static fromKeptText(name: string, text: string, table: CommandTable): User {
    const user = new User(name);
    const [words = "", own = "", ...others] = text.split(selectorSeparator);
    for (const word of words.split(" ")) {
      if (word === nodePasswordRule) user.hasNodePassword = true;
      else if (word.startsWith(creationPrefix)) user.creation = word.slice(creationPrefix.length);
      else user.apply(word, table);
    }
    user.selectors.length = 0;
    for (const rules of [own, ...others]) {
      const selector = new Selector();
      selector.restore(rules, table);
      user.selectors.push(selector);
    }
    return user;
  }

  get passwords(): ReadonlySet<string> {
    return this.#passwords;
  }

  /** The same for the same user on every node, and all that there is to know of it. */
  get keptText(): string {
    const words = [...this.flags, ...(this.hasNodePassword ? [nodePasswordRule] : [])];
    for (const hash of this.passwords) words.push(`#${hash}`);
    if (this.creation !== "") words.push(creationPrefix + this.creation);
    return [words.join(" "), ...this.selectors.map(({ text }) => text)].join(selectorSeparator);
  }

  /** As `keptText`, but without what only concerns logins. */
  get permissionsText(): string {
    return ["off", ...this.selectors.map(({ text }) => text)].join(selectorSeparator);
  }

  /** As rules in the order and form of ACL LIST: Valkey's if it has rules about databases, and else that of Redis 7.2. */
  get listedText(): string {
    const { hasDatabaseRules } = this;
    const [own, ...others] = this.selectors.map((selector) => selector.textOf(hasDatabaseRules));
    const words = [...this.flags, ...Array.from(this.passwords, (hash) => `#${hash}`), own];
    return [...words, ...others.map((text) => `(${text})`)].join(" ");
  }

  get flags(): readonly string[] {
    const flags = [this.isEnabled ? "on" : "off"];
    if (this.needsNoPassword) flags.push("nopass");
    flags.push(this.skipsSanitizing ? "skip-sanitize-payload" : "sanitize-payload");
    return flags;
  }

  /** All is allowed, whatever the command and its arguments. */
  get isUnrestricted(): boolean {
    return this.selectors.some(allowsEverything);
  }

  /** A selector has another rule about databases than `alldbs`. Builds below feature level 18 would ignore that rule. */
  get hasDatabaseRules(): boolean {
    return this.selectors.some(limitsDatabases);
  }

  /** Whether one logs in with this password. */
  takesPassword(password: string): boolean {
    return this.isEnabled && (this.needsNoPassword || includesHash(this.passwords, passwordHash(password)));
  }

  /** Puts the hashes of requirepass in the place where they count. */
  settleNodePasswords(hashes: readonly string[]): void {
    if (!this.hasNodePassword) return;
    this.hasNodePassword = false;
    for (const hash of hashes) this.#addPassword(hash);
    if (this.#passwords.size === 0) this.needsNoPassword = true;
  }

  /** Takes the rules in turn; an error reply, or null when all were right. After an error the user is good for nothing. */
  applyAll(rules: readonly string[], table: CommandTable): string | null {
    const merged = mergeSelectors(rules);
    if (typeof merged === "string") return merged;
    for (const rule of merged) {
      const problem = this.apply(rule, table);
      if (problem !== null) return errorFor.userRuleInvalid(rule, problem);
    }
    return null;
  }

  /** Takes one rule; what is wrong with it, or null. */
  apply(rule: string, table: CommandTable): RuleProblem | null {
    switch (rule[0]) {
      case undefined:
        return null;
      case ">":
        return this.#addPassword(passwordHash(rule.slice(1)));
      case "#":
        return this.#addPassword(rule.slice(1));
      case "<":
        return this.#removePassword(passwordHash(rule.slice(1)));
      case "!":
        return this.#removePassword(rule.slice(1));
      case "(":
        if (rule.endsWith(")")) return this.#addSelector(rule.slice(1, -1), table);
    }
    return this.#applyWord(rule.toLowerCase()) ? null : this.#own.apply(rule, table);
  }

  get #own(): Selector {
    return this.selectors[0] as Selector;
  }

  /** False when it is no word about the user as a whole. */
  #applyWord(word: string): boolean {
    switch (word) {
      case "on":
      case "off":
        this.isEnabled = word === "on";
        return true;
      case "sanitize-payload":
      case "skip-sanitize-payload":
        this.skipsSanitizing = word !== "sanitize-payload";
        return true;
      case "nopass":
      case "resetpass":
        this.#resetPasswords(word === "nopass");
        return true;
      case "clearselectors":
        this.selectors.length = 1;
        return true;
      case "reset":
        this.#resetPasswords(false);
        this.isEnabled = false;
        this.skipsSanitizing = false;
        this.selectors.splice(0, this.selectors.length, new Selector());
        return true;
      default:
        return false;
    }
  }

  #resetPasswords(needsNone: boolean): void {
    this.needsNoPassword = needsNone;
    this.hasNodePassword = false;
    this.#passwords.clear();
  }

  #addPassword(hash: string): RuleProblem | null {
    if (!isPasswordHash(hash)) return "badHash";
    this.#passwords.add(hash);
    this.needsNoPassword = false;
    return null;
  }

  #removePassword(hash: string): RuleProblem | null {
    if (!isPasswordHash(hash)) return "badHash";
    return this.#passwords.delete(hash) ? null : "unknownPassword";
  }

  #addSelector(rules: string, table: CommandTable): RuleProblem | null {
    const selector = new Selector();
    for (const rule of splitArguments(rules) ?? []) {
      const problem = selector.apply(rule, table);
      if (problem !== null) return problem;
    }
    this.selectors.push(selector);
    return null;
  }
}

/** As `User.hasDatabaseRules`, for a `keptText`. */
export function hasDatabaseRule(keptText: string): boolean {
  return keptText.split(/[ \n]/).some(isDatabaseRule);
}

/** The first rule about databases, also within a selector, among rules that `applyAll` has taken. */
export function databaseRuleIn(rules: readonly string[]): string | undefined {
  const merged = mergeSelectors(rules);
  return (typeof merged === "string" ? [] : merged)
    .flatMap((rule) => (rule.startsWith("(") ? (splitArguments(rule.slice(1, -1)) ?? []) : [rule]))
    .find(isDatabaseRule);
}

/** The rules with each selector in one piece, also where its parentheses are arguments apart; else an error reply. */
function mergeSelectors(rules: readonly string[]): readonly string[] | string {
  const merged: string[] = [];
  let open: { readonly start: string; text: string } | null = null;
  for (const rule of rules) {
    if (open !== null) {
      open.text += ` ${rule}`;
      if (!rule.endsWith(")")) continue;
      merged.push(open.text);
      open = null;
    } else if (rule.startsWith("(") && !rule.endsWith(")")) {
      open = { start: rule, text: rule };
    } else {
      merged.push(rule);
    }
  }
  return open === null ? merged : errorFor.selectorUnmatched(open.start);
}

function limitsDatabases(selector: Selector): boolean {
  return selector.databases.isLimited;
}

function allowsEverything(selector: Selector): boolean {
  return selector.isUnrestricted;
}
