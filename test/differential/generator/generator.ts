// Random commands from the command table: every argument, option and combination that the facts describe, then now and
// then damaged, so that errors are reached as well. Equal seeds give equal sequences.

import { SeededRandom } from "../../../src/base/random.ts";
import type { Command, CommandGroup, DataCommand } from "../../../src/engine/command.ts";
import type { ArgumentSpec } from "../../../src/engine/syntax-line.ts";
import { parseDouble } from "../../../src/base/numbers/parse-double.ts";
import { placeOfBlock } from "../../../src/commands/streams/read-arguments.ts";
import { hasNoReference, laterPreparations } from "./later-calls.ts";
import { sortedSetCall } from "./sorted-set-calls.ts";
import { isIncomparable, preparationsFor } from "./stream-values.ts";
import type { Args } from "../targets/target.ts";
import {
  anyValue,
  builtBitsMax,
  builtLengthMax,
  chance,
  longExpiryMin,
  pick,
  refusedBitsMin,
  refusedLengthMin,
  valueFor,
} from "./values.ts";

export interface Sample {
  /** `get`, `object|encoding`; what coverage is counted by. */
  readonly commandName: string;
  readonly args: Args;
  /** A deadline comes about at once: let it pass on both sides before the next command. */
  readonly expiresSoon: boolean;
}

interface Entry {
  readonly fullName: string;
  readonly command: DataCommand;
  readonly group: CommandGroup;
  /** Arguments that come before those of the command: its names. */
  readonly words: readonly string[];
}

/** Commands that empty or exchange databases would leave nothing to test if they were as frequent as the others. */
const rareCommands: ReadonlySet<string> = new Set(["flushall", "flushdb", "swapdb", "spop", "xsetid"]);
const rareOneIn = 5;
/** Most commands take something away, or look for what is there: these bring it back. */
const growingCommands: ReadonlySet<string> = new Set(["zadd"]);
const growingChance = 10;

/** In percent. */
const optionChance = 35;
const damageChance = 18;
const rareDamageChance = 50;
const conflictChance = 6;
const countedChance = 85;

/** Elements that PFADD gets at once: so many that HyperLogLogs become dense before something deletes them. */
const countedElementsMax = 300;

export class CommandGenerator {
  readonly commandNames: readonly string[];
  readonly #random: SeededRandom;
  readonly #entries: readonly Entry[];
  readonly #growing: readonly Entry[];
  /** Commands to come that belong together. */
  readonly #waiting: Sample[] = [];

  constructor(commands: readonly Command[], seed: number) {
    this.#random = new SeededRandom(seed);
    // What nodes send each other no client can.
    this.#entries = commands.filter(({ group }) => group !== "raft").flatMap(dataEntries);
    this.#growing = this.#entries.filter((entry) => growingCommands.has(entry.fullName));
    this.commandNames = this.#entries.map((entry) => entry.fullName);
  }

  /** The next command belongs to the last one, and must come in the same database. */
  get isAmidst(): boolean {
    return this.#waiting.length > 0;
  }

  next(): Sample {
    const waiting = this.#waiting.shift();
    if (waiting !== undefined) return waiting;
    const sample = this.#anySample();
    const { commandName, args } = sample;
    // Redis takes an error of an earlier number for one of SORT, unless a cursor was read in between.
    if (commandName.startsWith("sort")) this.#waiting.push(plainSample(["HSCAN", "none", "0"]));
    this.#waiting.push(...laterPreparations(args, this.#random).map(plainSample));
    this.#waiting.push(...preparationsFor(commandName, args).map(plainSample), sample);
    // Redis makes a skiplist of a small sorted set when SORT reads it; stored anew, it has the same encoding on both sides.
    if (commandName.startsWith("sort") && args[1] !== undefined)
      this.#waiting.push(plainSample(["ZRANGESTORE", args[1], args[1], "0", "-1"]));
    // Only redis-server remembers a script that came so.
    if (commandName === "eval_ro") this.#waiting.unshift(plainSample(["SCRIPT", "LOAD", args[1] ?? ""]));
    // Each side removes other members: what is left cannot be compared.
    if (commandName === "spop" && args.length > 1) this.#waiting.push(plainSample(["DEL", args[1] ?? ""]));
    return this.next();
  }

  #anySample(): Sample {
    for (;;) {
      const entry = this.#pickEntry();
      const wellFormed = this.#wellFormed(entry);
      const isRare = rareCommands.has(entry.command.name);
      const isDamaged = chance(this.#random, isRare ? rareDamageChance : damageChance);
      const called = withoutCaching(isDamaged ? this.#damaged(wellFormed) : wellFormed);
      const args = withElements(
        entry.command,
        withShortWait(entry.command, sortedSetCall(called, this.#random)),
      );
      if (buildsHugeString(entry.command, args)) continue;
      if (expiresDuringRun(entry.command, args)) continue;
      if (answersForever(entry.command, args)) continue;
      if (wrapsAround(entry.command, args)) continue;
      // Redis repeats an unknown argument of this command with its line ends, which breaks the protocol.
      if (entry.fullName === "function|list" && args.some((arg) => /[\r\n]/.test(arg))) continue;
      if (storesTies(entry.command, args)) continue;
      if (isIncomparable(entry.fullName, args) || hasNoReference(entry.fullName, args)) continue;
      return this.#withShortExpiry({ commandName: entry.fullName, args, expiresSoon: false });
    }
  }

  /** As the facts say, with every option as likely; options that stand together come in any order. */
  #wellFormed(entry: Entry): string[] {
    const groups = entry.command.arguments.map((spec) => ({
      spec,
      words: this.#argument(spec, entry.group),
    }));
    if (chance(this.#random, countedChance)) countKeys(groups);
    const firstOption = groups.findIndex(({ spec }) => spec.optional === true);
    if (firstOption >= 0 && chance(this.#random, 50)) {
      const behind = groups.findIndex(({ spec }, at) => at > firstOption && spec.optional !== true);
      const options = groups.splice(firstOption, (behind < 0 ? groups.length : behind) - firstOption);
      const shuffled: typeof groups = [];
      while (options.length > 0) shuffled.push(...options.splice(this.#random.below(options.length), 1));
      groups.splice(firstOption, 0, ...shuffled);
    }
    return [...entry.words.map((word) => this.#anyCase(word)), ...groups.flatMap(({ words }) => words)];
  }

  #pickEntry(): Entry {
    if (this.#growing.length > 0 && chance(this.#random, growingChance))
      return pick(this.#random, this.#growing);
    for (;;) {
      const entry = pick(this.#random, this.#entries);
      if (!rareCommands.has(entry.command.name) || this.#random.below(rareOneIn) === 0) return entry;
    }
  }

  #argument(spec: ArgumentSpec, group: CommandGroup): string[] {
    const random = this.#random;
    if (spec.optional === true && !chance(random, optionChance)) return [];
    const words: string[] = [];
    const token = spec.type === "pure-token" || spec.token === undefined ? [] : [this.#anyCase(spec.token)];
    const timesMax = group === "hyperloglog" && spec.name === "element" ? countedElementsMax : 4;
    const times = spec.multiple === true ? 1 + random.below(timesMax) : 1;
    for (let time = 0; time < times; time++) {
      if (time === 0 || spec.multipleToken === true) words.push(...token);
      words.push(...this.#oneValue(spec, group));
    }
    return words;
  }

  #oneValue(spec: ArgumentSpec, group: CommandGroup): string[] {
    const inner = spec.arguments ?? [];
    switch (spec.type) {
      case "pure-token":
        return [this.#anyCase(spec.token ?? spec.name)];
      case "oneof": {
        const words = this.#argument(pick(this.#random, inner), group);
        return chance(this.#random, conflictChance)
          ? [...words, ...this.#argument(pick(this.#random, inner), group)]
          : words;
      }
      case "block":
        if (inner[0]?.name === "numfields") return this.#countedFields(inner, group);
        return inner.every((part) => part.multiple === true)
          ? this.#rows(inner, group)
          : inner.flatMap((part) => this.#argument(part, group));
      default:
        return [valueFor(spec, group, this.#random)];
    }
  }

  /** Mostly with the right count. */
  #countedFields(parts: readonly ArgumentSpec[], group: CommandGroup): string[] {
    const [count = [], fields = []] = parts.map((part) => this.#argument(part, group));
    const width = parts[1]?.arguments?.length ?? 1;
    return [...(chance(this.#random, countedChance) ? [String(fields.length / width)] : count), ...fields];
  }

  /** XREAD wants as many IDs as keys. */
  #rows(parts: readonly ArgumentSpec[], group: CommandGroup): string[] {
    const count = pick(this.#random, [1, 1, 1, 2, 3]);
    return parts.flatMap((part) => {
      const spec = part.name === "id" ? { ...part, name: "seen-id" } : part;
      return Array.from({ length: count }, () => valueFor(spec, group, this.#random));
    });
  }

  #anyCase(word: string): string {
    const kind = this.#random.below(8);
    if (kind < 4) return word.toUpperCase();
    if (kind < 7) return word.toLowerCase();
    return [...word]
      .map((char) => (this.#random.below(2) === 0 ? char.toUpperCase() : char.toLowerCase()))
      .join("");
  }

  /** One change at a random place behind the command's name, or the name alone. */
  #damaged(args: readonly string[]): string[] {
    const random = this.#random;
    const damaged = [...args];
    const at = 1 + random.below(Math.max(1, args.length));
    const kind = random.below(8);
    if (kind >= 6) return damaged.slice(0, 1);
    if (kind === 0) damaged.splice(at, 1);
    else if (kind === 1) damaged.splice(at, 0, anyValue(random));
    else if (kind === 2) damaged.splice(at, 1, anyValue(random));
    else if (kind === 3) damaged.push(args[at] ?? "x");
    else if (kind === 4) damaged.splice(Math.max(1, args.length - 1 - random.below(2)));
    else damaged.push(...damaged.splice(at, 1));
    return damaged;
  }

  /** Rarely, gives a relative expiry so short that it has passed after the pause that follows. */
  #withShortExpiry(sample: Sample): Sample {
    const at = sample.args.findIndex((arg) => arg.toLowerCase() === "px");
    const amountAt =
      sample.commandName === "psetex" || sample.commandName === "pexpire" ? 2 : at < 3 ? -1 : at + 1;
    // The later servers delete expired fields, and then their key, at moments of their own.
    if (sample.commandName.startsWith("h")) return sample;
    if (amountAt < 0 || amountAt >= sample.args.length || this.#random.below(20) !== 0) return sample;
    const args = [...sample.args];
    args[amountAt] = String(1 + this.#random.below(3));
    return { ...sample, args, expiresSoon: true };
  }
}

/** Makes `numkeys` and the count of weights agree with the keys. */
function countKeys(groups: readonly { readonly spec: ArgumentSpec; words: string[] }[]): void {
  const countAt = groups.findIndex(({ spec }) => spec.name === "numkeys");
  const keyCount =
    (groups[countAt + 1]?.words.length ?? 0) / (groups[countAt + 1]?.spec.arguments?.length ?? 1);
  if (countAt < 0) return;
  for (const group of groups) {
    if (group.spec.name === "numkeys") group.words = [String(keyCount)];
    if (group.spec.name !== "weight" || group.words.length === 0) continue;
    const [token = "", ...weights] = group.words;
    group.words = [token, ...Array.from({ length: keyCount }, (_, at) => weights[at] ?? "2")];
  }
}

/** A call that follows from another. */
function plainSample(args: Args): Sample {
  const [name = "", subname = ""] = args.map((arg) => arg.toLowerCase());
  return { commandName: name === "xgroup" ? `xgroup|${subname}` : name, args, expiresSoon: false };
}

function dataEntries(command: Command): Entry[] {
  if (command.scope === "data")
    return [{ fullName: command.name, command, group: command.group, words: [command.name] }];
  if (command.scope === "local") return [];
  const entries: Entry[] = [];
  for (const subcommand of command.subcommands) {
    if (subcommand.scope !== "data") continue;
    const fullName = `${command.name}|${subcommand.name}`;
    entries.push({
      fullName,
      command: subcommand,
      group: command.group,
      words: [command.name, subcommand.name],
    });
  }
  return entries;
}

/**
 * PFCOUNT of a single HyperLogLog makes redis-server write the answer into the string, which vlot does not.
 * With another key, which is never there, it only reads.
 */
function withoutCaching(args: readonly string[]): readonly string[] {
  return args.length === 2 && args[0]?.toLowerCase() === "pfcount" ? [...args, "never there"] : args;
}

/** Whoever waits for a key waits in vain: nobody else is there to bring it. */
function withShortWait(command: DataCommand, args: Args): Args {
  if (command.waits?.(args) !== true) return args;
  const blockAt = placeOfBlock(args);
  const isFirst = command.arguments[0]?.name === "timeout";
  const at = command.group === "stream" ? blockAt + 1 : isFirst ? 1 : args.length - 1;
  // What is refused is left as it is; what is next to nothing, even below it, stands for ever.
  if (!((parseDouble(args[at] ?? "") ?? -1) > -0.001)) return args;
  return args.with(at, command.group === "stream" ? "1" : "0.001");
}

/** Whether a relative expiry is neither refused nor far off: then the two sides may judge it at different moments. */
function expiresDuringRun(command: DataCommand, args: Args): boolean {
  const isAmount = (name: string): boolean => ["seconds", "milliseconds", "ttl"].includes(name);
  const plainAt = command.arguments.findIndex((spec) => isAmount(spec.name) && spec.token === undefined);
  if (plainAt >= 0 && isShort(args[plainAt + 1])) return true;
  const tokens = command.arguments
    .flatMap((spec) => spec.arguments ?? [])
    .flatMap((spec) => (isAmount(spec.name) && spec.token !== undefined ? [spec.token.toLowerCase()] : []));
  return args.some((arg, at) => tokens.includes(arg.toLowerCase()) && isShort(args[at + 1]));
}

function isShort(amount: string | undefined): boolean {
  return amount !== undefined && /^[1-9][0-9]*$/.test(amount) && Number(amount) < longExpiryMin;
}

/** The most random picks with repetition that are asked for: redis-server would answer until its memory is full. */
const repeatedPicksMax = 2000;

function answersForever({ name }: DataCommand, args: Args): boolean {
  if (!["hrandfield", "srandmember", "zrandmember"].includes(name)) return false;
  return args.some((arg) => /^-[0-9]+$/.test(arg) && Number(arg) < -repeatedPicksMax);
}

/** Whether Redis would wrap a number around that vlot refuses: a time to live beyond 64 bits, or an index of LSET beyond 32. */
function wrapsAround({ name }: DataCommand, args: Args): boolean {
  if (name === "lset") return Math.abs(Number(args[2])) >= 2 ** 31;
  return name.startsWith("restore") && Number(args[2]) > 2 ** 62;
}

/** Has SORT by texts answer with the elements too, if it tells what other keys hold: a zero byte in one is why Redis may order them otherwise. */
function withElements({ name }: DataCommand, args: Args): Args {
  const words = args.map((arg) => arg.toLowerCase());
  return name.startsWith("sort") && words.includes("alpha") && words.includes("get")
    ? [...args, "GET", "#"]
    : args;
}

/** Whether SORT would store elements whose order is that of Redis' hash table, where their texts are equal. */
function storesTies({ name }: DataCommand, args: Args): boolean {
  const words = args.map((arg) => arg.toLowerCase());
  return name === "sort" && ["by", "alpha", "store"].every((word) => words.includes(word));
}

/** Whether an offset would make a string of megabytes without being refused. */
function buildsHugeString(command: DataCommand, args: Args): boolean {
  if (command.group === "bitmap") return args.some(isFarBit);
  const at = command.arguments.findIndex((spec) => spec.name === "offset");
  if (at < 0) return false;
  const offset = Number(args[at + 1] ?? "");
  return offset > builtLengthMax && offset < refusedLengthMin;
}

/** `#` counts fields, of 64 bits at most. */
function isFarBit(text: string): boolean {
  const offset = Number(text.replace(/^#/, ""));
  return offset * (text.startsWith("#") ? 64 : 1) > builtBitsMax && offset < refusedBitsMin;
}
