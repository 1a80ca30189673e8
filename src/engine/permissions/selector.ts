// One set of permissions of a user: commands, together with the keys, channels and databases that they may use. A user has one, and may
// have more of them; a command is allowed when one of them allows all of it.

import { asString, type ByteString, startsWith } from "../../base/byte-range.ts";
import { matchesGlob } from "../../base/glob.ts";
import type { RuleProblem } from "../../resp/errors.ts";
import type { CommandTable } from "../table.ts";
import { CommandSet } from "./command-set.ts";
import { DatabaseSet, isDatabaseRule } from "./database-set.ts";

/** Keys that may be read, written, or both. */
interface KeyPattern {
  readonly pattern: string;
  /** If the pattern is a literal prefix and stars: that prefix. */
  readonly prefix: string | undefined;
  mayRead: boolean;
  mayWrite: boolean;
}

/** What a command does to a key. Neither: it asks for what is no content, such as whether there is one. */
export interface KeyUse {
  readonly reads: boolean;
  readonly writes: boolean;
}

/** Begins with no command, key or channel, and with all databases. */
export class Selector {
  readonly commands = new CommandSet();
  readonly databases = new DatabaseSet();
  #allKeys = false;
  #allChannels = false;
  readonly #keys: KeyPattern[] = [];
  readonly #channels: string[] = [];
  /** The same by pattern, so that adding one does not pass all others. */
  readonly #knownKeys = new Map<string, KeyPattern>();
  readonly #knownChannels = new Set<string>();

  get allKeys(): boolean {
    return this.#allKeys;
  }

  get allChannels(): boolean {
    return this.#allChannels;
  }

  /** Everything is allowed. */
  get isUnrestricted(): boolean {
    return this.#allKeys && this.#allChannels && this.commands.isAll && this.databases.allows("all");
  }

  /** As rules, separated by spaces. */
  get keysText(): string {
    return this.#allKeys ? "~*" : this.#keys.map(keyRule).join(" ");
  }

  /** As rules, separated by spaces. */
  get channelsText(): string {
    return this.#allChannels ? "&*" : this.#channels.map((pattern) => `&${pattern}`).join(" ");
  }

  /** The rules that lead here from a new selector, separated by spaces. */
  get text(): string {
    return this.textOf(this.databases.isLimited);
  }

  /** As `text`, with or without the rule about databases. */
  textOf(namesDatabases: boolean): string {
    const keys = this.keysText;
    const channels = this.channelsText;
    const parts = [
      keys,
      this.#allChannels ? channels : `resetchannels ${channels}`,
      namesDatabases ? this.databases.text : "",
      this.commands.text,
    ];
    return parts
      .map((part) => part.trim())
      .filter((part) => part !== "")
      .join(" ");
  }

  /** Takes one rule; what is wrong with it, or null. */
  apply(rule: string, table: CommandTable): RuleProblem | null {
    switch (rule.toLowerCase()) {
      case "allkeys":
      case "~*":
        return this.#resetKeys(true);
      case "resetkeys":
        return this.#resetKeys(false);
      case "allchannels":
      case "&*":
        return this.#resetChannels(true);
      case "resetchannels":
        return this.#resetChannels(false);
      case "allcommands":
        return this.commands.apply("+@all", table);
      case "nocommands":
        return this.commands.apply("-@all", table);
    }
    switch (rule[0]) {
      case "~":
      case "%":
        return this.#addKeys(rule);
      case "&":
        return this.#addChannels(rule.slice(1));
      case "+":
      case "-":
        return this.commands.apply(rule, table);
    }
    return isDatabaseRule(rule) ? this.databases.apply(rule) : "syntax";
  }

  /** Takes the rules of `text`, which another selector has given. */
  restore(text: string, table: CommandTable): void {
    for (const rule of text.split(" ")) {
      if (rule.startsWith("+") || rule.startsWith("-")) this.commands.restore(rule, table);
      else this.apply(rule, table);
    }
  }

  allowsKey(key: ByteString, { reads, writes }: KeyUse): boolean {
    if (this.#allKeys) return true;
    for (let at = 0; at < this.#keys.length; at++) {
      const { pattern, prefix, mayRead, mayWrite } = this.#keys[at]!;
      if ((reads && !mayRead) || (writes && !mayWrite)) continue;
      // No star matches the empty key.
      const isMatch =
        prefix === undefined
          ? matchesGlob(pattern, asString(key))
          : key.length > 0 && startsWith(key, prefix);
      if (isMatch) return true;
    }
    return false;
  }

  /** Whether one rule covers all keys that match `wanted`: it has the same pattern, or a literal prefix of it and a star. */
  allowsPattern(wanted: string, { reads, writes }: KeyUse): boolean {
    if (this.#allKeys) return true;
    return this.#keys.some(({ pattern, prefix, mayRead, mayWrite }) => {
      const isCovered = pattern === wanted || (prefix !== undefined && wanted.startsWith(prefix));
      return isCovered && (mayRead || !reads) && (mayWrite || !writes);
    });
  }

  /** Whether all keys there are may be read. */
  get readsAllKeys(): boolean {
    if (this.#allKeys) return true;
    for (let at = 0; at < this.#keys.length; at++) {
      if (this.#keys[at]!.mayRead && this.#keys[at]!.pattern === "*") return true;
    }
    return false;
  }

  /** The patterns of its rules about channels. */
  get channelRules(): readonly string[] {
    return this.#allChannels ? ["*"] : this.#channels;
  }

  /** A pattern to subscribe to must be one that the rules name; a plain channel matches them. */
  allowsChannel(channel: string, isPattern: boolean): boolean {
    if (this.#allChannels) return true;
    if (isPattern) return this.#knownChannels.has(channel);
    return this.#channels.some((pattern) => matchesGlob(pattern, channel));
  }

  #resetKeys(toAll: boolean): null {
    this.#allKeys = toAll;
    this.#keys.length = 0;
    this.#knownKeys.clear();
    return null;
  }

  #resetChannels(toAll: boolean): null {
    this.#allChannels = toAll;
    this.#channels.length = 0;
    this.#knownChannels.clear();
    return null;
  }

  /** `~pattern`, `%R~pattern`, `%W~pattern` or `%RW~pattern`; as in Redis, `%R` alone is `%R~`. */
  #addKeys(rule: string): RuleProblem | null {
    if (this.#allKeys) return "keysAfterAll";
    const access = /^(?:~|%(RW?|WR?)(?:~|$))/i.exec(rule);
    if (access === null) return "syntax";
    const pattern = rule.slice(access[0].length);
    if (hasBlank(pattern)) return "syntax";
    const letters = (access[1] ?? "rw").toLowerCase();
    const known = this.#knownKeys.get(pattern);
    const prefix = /^([^*?[\\]*)\*+$/.exec(pattern)?.[1];
    const added = { pattern, prefix, mayRead: letters.includes("r"), mayWrite: letters.includes("w") };
    if (known === undefined) {
      this.#keys.push(added);
      this.#knownKeys.set(pattern, added);
    } else {
      known.mayRead ||= added.mayRead;
      known.mayWrite ||= added.mayWrite;
    }
    return null;
  }

  #addChannels(pattern: string): RuleProblem | null {
    if (this.#allChannels) return "channelsAfterAll";
    if (hasBlank(pattern)) return "syntax";
    if (!this.#knownChannels.has(pattern)) this.#channels.push(pattern);
    this.#knownChannels.add(pattern);
    return null;
  }
}

/** Blanks separate rules, so names and patterns have none; zero bytes neither. */
export function hasBlank(text: string): boolean {
  return /[ \t-\r\0]/.test(text);
}

function keyRule({ pattern, mayRead, mayWrite }: KeyPattern): string {
  if (mayRead && mayWrite) return `~${pattern}`;
  return `${mayRead ? "%R~" : "%W~"}${pattern}`;
}
