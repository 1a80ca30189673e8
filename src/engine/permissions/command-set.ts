// Which commands a selector allows: the rules about commands in the order in which they count, and what follows from them for
// the commands of this build. A container's rule counts for all that it holds.

import type { Arguments } from "../../base/argument-views.ts";
import { asString } from "../../base/byte-range.ts";
import type { RuleProblem } from "../../resp/errors.ts";
import type { Command } from "../command.ts";
import { categoriesOf, categoryNames } from "./categories.ts";
import type { CommandTable } from "../table.ts";

export class CommandSet {
  /** Begins with everything, also what later builds bring, and takes away; else it begins with nothing. */
  #beginsWithAll = false;
  /** What is allowed and refused after that, in lower case: `+get`, `-@dangerous`. By the text behind the sign, the newest last. */
  readonly #rules = new Map<string, string>();
  /** By a command's name: the keys of `#rules` for its subcommands or first arguments. */
  readonly #partRules = new Map<string, Set<string>>();
  /** Full names, `client|kill` for a subcommand. Gathered once something is taken away from everything: few users ever come to that. */
  readonly #allowed = new Set<string>();
  /** Commands that are refused but with one of these, in lower case, for their first argument. */
  readonly #firstArguments = new Map<string, Set<string>>();
  /** Nothing has ever been taken away from everything. */
  #isAll = false;

  /** Every command, whatever it is. */
  get isAll(): boolean {
    return this.#isAll;
  }

  /** The rules that lead here from nothing, separated by spaces. */
  get text(): string {
    return [this.#beginsWithAll ? "+@all" : "-@all", ...this.#rules.values()].join(" ");
  }

  allows(
    { fullName, command }: { readonly fullName: string; readonly command: Command },
    args: Arguments,
  ): boolean {
    if (this.#isAll || this.#allowed.has(fullName) || command.flags.includes("no_auth")) return true;
    if (this.#firstArguments.size === 0 || args.length < 2) return false;
    return this.#firstArguments.get(fullName)?.has(asString(args[1]!).toLowerCase()) === true;
  }

  /** Whether the command of this full name is allowed, or a part of it. */
  allowsPartOf(name: string): boolean {
    if (this.#isAll || this.#allowed.has(name) || this.#firstArguments.has(name)) return true;
    return [...this.#allowed].some((allowed) => allowed.startsWith(`${name}|`));
  }

  /** Takes a rule that begins with `+` or `-`; what is wrong with it, or null. */
  apply(rule: string, table: CommandTable): RuleProblem | null {
    const isAllowed = rule.startsWith("+");
    const what = rule.slice(1).toLowerCase();
    if (what === "@all") this.#begin(isAllowed);
    else if (what.startsWith("@")) return this.#applyCategory(what, isAllowed, table);
    else if (isAllowed && what.includes("|")) return this.#allowPart(what, table);
    else {
      const command = table.find(what);
      if (command === undefined) return "unknownCommand";
      this.#change(command, what, isAllowed, table);
      this.#note(what, isAllowed);
    }
    return null;
  }

  /** Takes a rule that was right once. About a command that this build does not have it says nothing, but it stays. */
  restore(rule: string, table: CommandTable): void {
    if (this.apply(rule, table) === "unknownCommand") this.#addRule(rule);
  }

  #begin(withAll: boolean): void {
    this.#beginsWithAll = withAll;
    this.#isAll = withAll;
    this.#rules.clear();
    this.#partRules.clear();
    this.#firstArguments.clear();
    this.#allowed.clear();
  }

  #applyCategory(what: string, isAllowed: boolean, table: CommandTable): RuleProblem | null {
    const category = what.slice(1);
    if (!categoryNames.includes(category)) return "unknownCommand";
    for (const command of table.commands) {
      if (categoriesOf(command).includes(category)) this.#change(command, command.name, isAllowed, table);
      if (command.scope !== "container") continue;
      for (const inner of command.subcommands) {
        if (categoriesOf(inner).includes(category)) {
          this.#change(inner, `${command.name}|${inner.name}`, isAllowed, table);
        }
      }
    }
    this.#note(what, isAllowed);
    return null;
  }

  /** A subcommand, or a command with a certain first argument. */
  #allowPart(what: string, table: CommandTable): RuleProblem | null {
    const bar = what.lastIndexOf("|");
    const name = what.slice(0, bar);
    const part = what.slice(bar + 1);
    const command = table.find(name);
    if (command === undefined) return "unknownCommand";
    if (name.includes("|")) return "firstArgumentOfSubcommand";
    if (part === "" || /[\s\0]/.test(part)) return "syntax";
    if (command.scope === "container") {
      const inner = table.find(what);
      if (inner === undefined) return "unknownCommand";
      this.#change(inner, what, true, table);
    } else {
      const known = this.#firstArguments.get(name);
      if (known === undefined) this.#firstArguments.set(name, new Set([part]));
      else known.add(part);
    }
    this.#note(what, true);
    return null;
  }

  #change(command: Command, fullName: string, isAllowed: boolean, table: CommandTable): void {
    this.#firstArguments.delete(fullName);
    if (this.#isAll && !isAllowed) {
      this.#isAll = false;
      for (const each of table.commands) {
        for (const name of namesOf(each, each.name)) this.#allowed.add(name);
      }
    }
    for (const name of namesOf(command, fullName)) {
      if (isAllowed) this.#allowed.add(name);
      else this.#allowed.delete(name);
    }
  }

  /** Puts the rule last, in the place of those that it makes pointless. */
  #note(what: string, isAllowed: boolean): void {
    for (const part of this.#partRules.get(what) ?? []) this.#rules.delete(part);
    this.#partRules.delete(what);
    this.#addRule((isAllowed ? "+" : "-") + what);
  }

  #addRule(rule: string): void {
    const what = rule.slice(1);
    this.#rules.delete(what);
    this.#rules.set(what, rule);
    const bar = what.indexOf("|");
    if (bar < 0) return;
    const name = what.slice(0, bar);
    this.#partRules.set(name, (this.#partRules.get(name) ?? new Set<string>()).add(what));
  }
}

/** Of the command and all that it holds. */
function namesOf(command: Command, fullName: string): string[] {
  if (command.scope !== "container") return [fullName];
  return [fullName, ...command.subcommands.map((inner) => `${fullName}|${inner.name}`)];
}
