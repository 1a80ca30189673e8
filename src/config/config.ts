// The values of all options: typed for those who use them, as text for those who set and show them. What a value means
// is its user's business; whoever must act on a change asks to be told.
//
// An option of the cluster's scope has two: what the cluster was told counts on every node, and while it was told nothing, the
// node's own. Who tells the cluster, and how this node hears of it, is not known here.

import { assert } from "../base/assert.ts";
import { matchesGlob } from "../base/glob.ts";
import type { CopiedOptions } from "./copied-options.ts";
import {
  findInapplicable,
  type Inapplicable,
  inapplicableNames,
  isInForce,
  optionOfModule,
} from "./inapplicable.ts";
import type { AnyValue, OptionRow } from "./option.ts";
import {
  findOption,
  type NamedRow,
  namesOf,
  type OptionName,
  options,
  type OptionValue,
  raftPrefix,
  twinOf,
} from "./options.ts";
import { parseValue } from "./parse-value.ts";
import { type FirstUsers, noUsers } from "./user-lines.ts";

/** Where a node's own value came from, in the order of who wins. */
export type OriginKind = "default" | "copied" | "file" | "environment" | "flag" | "set";

export interface Origin {
  readonly kind: OriginKind;
  /** The file and line, the variable or the flag. */
  readonly detail: string;
}

/** A value from a file, a variable or a flag. */
export interface Loaded {
  readonly text: string;
  readonly origin: Origin;
}

/** Which names a listing uses: Redis' CONFIG GET (`raft.follower-proxy`) or RAFT.CONFIG GET (`follower-proxy`). */
export type NameStyle = "redis" | "raft";

const builtIn: Origin = { kind: "default", detail: "" };
const setAtRuntime: Origin = { kind: "set", detail: "CONFIG SET" };
const reloaded: Origin = { kind: "file", detail: "SIGHUP" };

/** Gives the value of an option: that of the moment, or one that it is to have. */
export type OptionReader = <Name extends OptionName>(name: Name) => OptionValue<Name>;

/** Looks at values that belong together before they are set. */
interface Judge {
  readonly names: ReadonlySet<string>;
  readonly faultOf: (proposed: OptionReader) => string | null;
}

/** What an option is set to, as text and as what that means. */
interface Content {
  readonly text: string;
  readonly value: AnyValue;
}

class Setting {
  readonly row: NamedRow;
  /** Of the node's own value. */
  origin = builtIn;
  /** What the process has read last, whatever CONFIG SET has done since; null for nothing. */
  loaded: Loaded | null = null;
  listeners: (() => void)[] = [];
  /** The node's own. Null while it has its default and nobody has asked for that: to read them all takes 6 ms of a start. */
  #own: Content | null = null;
  /** What the cluster was told, which counts then; null for nothing. */
  told: Content | null = null;

  constructor(row: NamedRow) {
    this.row = row;
  }

  get own(): Content {
    return (this.#own ??= defaultOf(this.row));
  }

  get text(): string {
    return (this.told ?? this.own).text;
  }

  get value(): AnyValue {
    return (this.told ?? this.own).value;
  }

  set({ text, value }: Content, origin: Origin): void {
    this.#own = { text, value };
    this.origin = origin;
  }
}

function defaultOf(row: NamedRow): Content {
  const parsed = parseValue(row, row.default, "");
  assert(!("error" in parsed), `the default of ${row.name} is a value of it`);
  return parsed;
}

/** One option of a CONFIG SET, as it was typed. */
interface Given {
  readonly name: string;
  readonly text: string;
}

interface Change extends Content {
  readonly setting: Setting;
}

/** A CONFIG SET that can be done. */
interface Changes {
  readonly options: readonly Change[];
  /** Names and texts of settings that have no effect. */
  readonly ignored: readonly (readonly [name: string, text: string])[];
}

/** A CONFIG SET that can be done, by whose business it is. */
export interface PlannedSet {
  /** Options of the cluster: names and texts in turn. */
  readonly shared: readonly string[];
  /** Sets all others on this node. */
  readonly setOwn: () => void;
  /** The new text of an option; undefined if it is not set. */
  readonly textOf: (name: OptionName) => string | undefined;
}

/** What a listing has found, by the name in lower case. */
type Listing = Map<string, [name: string, text: string]>;

/** The value of every option, and where it came from. */
export class Config {
  readonly #settings = new Map<string, Setting>(options.map((row) => [row.name, new Setting(row)]));
  /** Texts of settings that have no effect, once somebody set them. */
  readonly #ignored = new Map<string, string>();
  readonly #judges: Judge[] = [];
  #partOfCluster = false;
  /** Of a cluster that this node founds. */
  firstUsers: FirstUsers = noUsers;
  /** What this machine has copied from its cluster, whether in force or not. */
  copied: CopiedOptions | null = null;

  /** The value of an option. */
  get<Name extends OptionName>(name: Name): OptionValue<Name> {
    return this.#setting(name).value as OptionValue<Name>;
  }

  /** A function that gives the option's value of the moment, without looking its name up: for hot paths. */
  watch<Name extends OptionName>(name: Name): () => OptionValue<Name> {
    const setting = this.#setting(name);
    return () => setting.value as OptionValue<Name>;
  }

  /** The value as CONFIG GET shows it: a byte string. */
  text(name: OptionName): string {
    return this.#setting(name).text;
  }

  /** As `text`, but the node's own value, even if a cluster-wide one overrides it. */
  ownText(name: OptionName): string {
    return this.#setting(name).own.text;
  }

  origin(name: OptionName): Origin {
    return this.#setting(name).origin;
  }

  /** The value that `load` or `reload` has given last, or the default. */
  loaded(name: OptionName): Loaded {
    const { loaded, row } = this.#setting(name);
    return loaded ?? { text: defaultOf(row).text, origin: builtIn };
  }

  /** Calls `listener` after every CONFIG SET that changed the option; all of one CONFIG SET are in place by then. */
  onChange<Name extends OptionName>(name: Name, listener: (value: OptionValue<Name>) => void): void {
    const setting = this.#setting(name);
    setting.listeners.push(() => listener(setting.value as OptionValue<Name>));
  }

  /** Gives a function that takes back all that `work` has asked `onChange` for. */
  gather(work: () => void): () => void {
    const settings = [...this.#settings.values()];
    const before = settings.map(({ listeners }) => listeners.length);
    work();
    const added = new Set(settings.flatMap(({ listeners }, at) => listeners.slice(before[at])));
    return () => {
      for (const setting of settings)
        setting.listeners = setting.listeners.filter((listener) => !added.has(listener));
    };
  }

  /**
   * Has `faultOf` look at every CONFIG SET of one of `names` before anything is set: it reads the options as they would be, and says what
   * is wrong with them, or null.
   */
  judge(names: readonly OptionName[], faultOf: Judge["faultOf"]): void {
    this.#judges.push({ names: new Set(names), faultOf });
  }

  /** From now on the options that may change only before INIT and JOIN stay as they are; or may change again. */
  markPartOfCluster(isPart = true): void {
    this.#partOfCluster = isPart;
  }

  /** From now on CONFIG GET shows `text` for a setting that has no effect. */
  keepIgnored(name: string, text: string): void {
    this.#ignored.set(name, text);
  }

  /** Sets an option while the process starts, whatever `when` says. Gives what is wrong with the value, or null. */
  load(name: OptionName, text: string, origin: Origin): string | null {
    const setting = this.#setting(name);
    const parsed = parseValue(setting.row, text, setting.text);
    if ("error" in parsed) return parsed.error;
    for (const change of withTwin({ setting, ...parsed }, this.#twinOf(setting))) {
      change.setting.set(change, origin);
      change.setting.loaded = { text: change.text, origin };
    }
    return null;
  }

  /** As `load`, for a running process whose files have changed: judges and listeners are called as for `set`. */
  reload(texts: ReadonlyMap<OptionName, string>, origin: Origin = reloaded): string | null {
    const changes = this.#parse(
      new Map(Array.from(texts, ([name, text]) => [this.#setting(name), { name, text }])),
    );
    if (typeof changes === "string") return changes.slice(changes.indexOf(" - ") + 3);
    for (const { setting, text } of changes.options)
      setting.loaded = { text, origin: setting.loaded?.origin ?? origin };
    this.#apply(changes, origin);
    return null;
  }

  /**
   * CONFIG SET on this node alone: `args` are names and values in turn, names in any case, with or without `raft.`. All of them
   * change or none does. Gives the error reply, Redis' to the byte, or null when done.
   */
  set(args: readonly string[]): string | null {
    const changes = this.#read(args);
    if (typeof changes === "string") return changes;
    this.#apply(changes);
    return null;
  }

  /** As `set`, but changes nothing yet, and leaves the options of the cluster to the caller. */
  plan(args: readonly string[]): PlannedSet | string {
    const changes = this.#read(args);
    if (typeof changes === "string") return changes;
    const { options: all, ignored } = changes;
    const own = all.filter(({ setting }) => setting.row.scope !== "cluster");
    return {
      shared: all.flatMap(({ setting, text }) =>
        setting.row.scope === "cluster" ? [setting.row.name, text] : [],
      ),
      setOwn: () => this.#apply({ options: own, ignored }),
      textOf: (name) => all.find(({ setting }) => setting.row.name === name)?.text,
    };
  }

  /**
   * From now on the options of the cluster have the texts that `told` names, and where it names none, or one that this build cannot
   * read, the node's own. Gives those for which the node was given another value, which does not count.
   */
  follow(told: ReadonlyMap<string, string>): readonly OptionName[] {
    const settings = [...this.#settings.values()].filter(({ row }) => row.scope === "cluster");
    const changed = settings.filter((setting) => {
      const before = setting.text;
      const text = told.get(setting.row.name);
      const parsed = text === undefined ? null : parseValue(setting.row, text, "");
      setting.told = parsed === null || "error" in parsed ? null : parsed;
      return setting.text !== before;
    });
    for (const { listeners } of changed) for (const listener of listeners) listener();
    const isOverruled = ({ origin, own, text }: Setting): boolean => origin !== builtIn && own.text !== text;
    return settings.filter(isOverruled).map(({ row }) => row.name);
  }

  /** What the arguments of a CONFIG SET ask for, or why they cannot be done. */
  #read(args: readonly string[]): Changes | string {
    if (args.length === 0 || args.length % 2 !== 0) return "ERR syntax error";
    const given = new Map<Setting | Inapplicable, Given>();
    for (let at = 0; at < args.length; at += 2) {
      const name = args[at] ?? "";
      const target = this.#target(name);
      if (target === undefined) {
        return `ERR Unknown option or number of arguments for CONFIG SET - '${name}'`;
      }
      const twin = target instanceof Setting ? this.#twinOf(target) : undefined;
      const seen = given.has(target) || (twin !== undefined && given.has(twin));
      const refusal = this.#refusal(target, seen);
      if (refusal !== null) return failure(name, refusal);
      given.set(target, { name, text: args[at + 1] ?? "" });
    }
    return this.#parse(given);
  }

  /**
   * CONFIG GET: names and texts of all options that match one of the glob patterns, each name once. A pattern finds
   * every name of an option. An exact name is answered as it was asked for; hidden options are shown for their exact name only. In style `raft`,
   * patterns find RedisRaft's options only.
   */
  getMatching(patterns: readonly string[], style: NameStyle = "redis"): [name: string, text: string][] {
    const found: Listing = new Map();
    for (const pattern of patterns) {
      if (/[*?[]/.test(pattern)) this.#findGlob(pattern, style, found);
      else this.#findExact(pattern, found);
    }
    return [...found.values()];
  }

  #setting(name: OptionName): Setting {
    const setting = this.#settings.get(name);
    assert(setting !== undefined, `${name} is in the option table`);
    return setting;
  }

  /** The option that is the same under another name, if there is one. */
  #twinOf({ row }: Setting): Setting | undefined {
    const twin = twinOf(row);
    return twin === undefined ? undefined : this.#setting(twin.name);
  }

  #target(name: string): Setting | Inapplicable | undefined {
    const row = findOption(name);
    if (row !== undefined) return this.#setting(row.name);
    return findInapplicable(name) ?? (this.#takesAnyValue(name) ? optionOfModule(name) : undefined);
  }

  /** Of a setting that has no effect. */
  #takesAnyValue(name: string): boolean {
    return optionOfModule(name) !== undefined && !this.get("strict-redis-modules");
  }

  #refusal(target: Setting | Inapplicable, seen: boolean): string | null {
    if (target instanceof Setting) {
      if (target.row.when === "start") return "can't set immutable config";
      if (target.row.when === "init" && this.#partOfCluster) {
        return "Configuration change is not allowed after init/join for this parameter";
      }
    }
    return seen ? "duplicate parameter" : null;
  }

  #parse(given: ReadonlyMap<Setting | Inapplicable, Given>): Changes | string {
    const changes: Change[] = [];
    const ignored: [string, string][] = [];
    for (const [target, { name, text }] of given) {
      if (target instanceof Setting) {
        const parsed = parseValue(target.row, text, target.text);
        if ("error" in parsed)
          return failure(nameInErrors(target.row, name), parsed.redisError ?? parsed.error);
        changes.push(...withTwin({ setting: target, ...parsed }, this.#twinOf(target)));
      } else {
        if (target.kind === "ignored") ignored.push([target.name, text]);
        else if (target.kind !== "kept" && !isInForce(target, text) && !this.#takesAnyValue(name)) {
          return failure(name, `this setting has no effect in vlot: ${target.why}`);
        }
      }
    }
    return this.#verdictOn(changes) ?? { options: changes, ignored };
  }

  /** The error reply to changes of which one of the judges finds that they do not go together; null for others. */
  #verdictOn(changes: readonly Change[]): string | null {
    const proposed: OptionReader = (name) => {
      const setting = this.#setting(name);
      const change = changes.findLast((one) => one.setting === setting);
      return (change ?? setting).value as OptionValue<typeof name>;
    };
    for (const { names, faultOf } of this.#judges) {
      const concerned = changes.find(({ setting }) => names.has(setting.row.name));
      const fault = concerned === undefined ? null : faultOf(proposed);
      if (concerned !== undefined && fault !== null) return failure(concerned.setting.row.name, fault);
    }
    return null;
  }

  #apply({ options: changes, ignored }: Changes, origin = setAtRuntime): void {
    for (const [name, text] of ignored) this.#ignored.set(name, text);
    const changed = changes.filter(({ setting, text }) => setting.own.text !== text);
    for (const change of changed) change.setting.set(change, origin);
    for (const { setting } of changed) for (const listener of setting.listeners) listener();
  }

  #findExact(name: string, found: Listing): void {
    const target = this.#target(name);
    if (target === undefined) return;
    const isOurs = target instanceof Setting;
    // An unknown option of a module exists only once it has been set.
    if (!isOurs && findInapplicable(name) === undefined && !this.#ignored.has(target.name)) return;
    list(found, name, isOurs ? shownText(target) : (this.#ignored.get(target.name) ?? target.value));
  }

  #findGlob(pattern: string, style: NameStyle, found: Listing): void {
    for (const { row, text } of this.#settings.values()) {
      if (row.hidden === true || (style === "raft" && row.raft === undefined)) continue;
      for (const name of style === "raft" ? [row.name] : namesOf(row))
        if (matchesGlob(pattern, name, true)) list(found, name, text);
    }
    if (style === "raft") return;
    for (const name of inapplicableNames())
      if (matchesGlob(pattern, name, true)) this.#findExact(name, found);
  }
}

/** `change`, and the same for the option that is its setting's `twin`. */
function withTwin(change: Change, twin: Setting | undefined): readonly Change[] {
  const { row } = change.setting;
  if (twin === undefined || row.type !== "enum" || twin.row.type !== "enum") return [change];
  const text = twin.row.values[row.values.indexOf(change.text)] ?? "";
  return [change, { setting: twin, text, value: text }];
}

/** Only hidden options have `shown`, so patterns never find them. */
function shownText({ row, text }: Setting): string {
  return row.type === "string" ? (row.shown?.(text) ?? text) : text;
}

function list(found: Listing, name: string, text: string): void {
  const key = name.toLowerCase();
  if (!found.has(key)) found.set(key, [name, text]);
}

function failure(name: string, clause: string): string {
  return `ERR CONFIG SET failed (possibly related to argument '${name}') - ${clause}`;
}

// Redis names the option by its own name here, however it was typed.
function nameInErrors(row: OptionRow, typed: string): string {
  return typed.toLowerCase().startsWith(raftPrefix) ? raftPrefix + row.name : row.name;
}

/** Whether links between nodes are encrypted. Replication uses these links, so `tls-replication yes` encrypts them too. */
export function linkEncryptionIn(read: OptionReader): OptionValue<"tls-cluster"> {
  return read("tls-replication") ? "yes" : read("tls-cluster");
}

/** The same as configured now. */
export function linkEncryptionOf(config: Config): OptionValue<"tls-cluster"> {
  return linkEncryptionIn((name) => config.get(name));
}
