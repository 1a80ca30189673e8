// The commands of one history. They come from the generator of the differential tests, and a seed uses only some of them, so that those meet
// often.

import { allCommands } from "../../../src/commands/all-commands.ts";
import type { SeededRandom } from "../../../src/base/random.ts";
import { goesThroughLog } from "../../../src/engine/command.ts";
import { CommandGenerator } from "../../differential/generator/generator.ts";
import { keysOf } from "../../../src/engine/keys-of.ts";
import { chance, pick } from "../../differential/generator/values.ts";
import { type Args, channelOf, commandOf, isShardChannel, keysIn } from "./operation.ts";

/** The types of a history, each with the commands without which its keys would stay empty. */
const fillers = {
  list: ["rpush", "lpush"],
  "sorted-set": ["zadd"],
  stream: ["xadd", "xgroup"],
  string: ["set", "incr"],
  hash: ["hset"],
  set: ["sadd"],
  bitmap: ["setbit"],
  hyperloglog: ["pfadd"],
  geo: ["geoadd"],
  json: ["json.set"],
  bf: ["bf.add"],
  cf: ["cf.add"],
  cms: ["cms.initbydim"],
  tdigest: ["tdigest.create", "tdigest.add"],
  suggestion: ["ft.sugadd"],
};
/** By type: a read that shows nearly every change of a key. */
const wholeReads = {
  list: ["LRANGE", "0", "-1"],
  "sorted-set": ["ZRANGE", "0", "-1", "WITHSCORES"],
  stream: ["XRANGE", "-", "+"],
  string: ["GET"],
  hash: ["HGETALL"],
  set: ["SMEMBERS"],
};
/** Each seed has one type for which clients can block. */
const queueGroups = ["list", "list", "sorted-set", "stream"];
/** Their results are random, or depend on how a node stores a value. */
const unspecified = new Set(["spop", "object", "restore", "sort", "sort_ro"]);
/** With several shards, these are documented to differ from one server. */
const onOneShard = new Set(["swapdb", "dbsize"]);
/** A seed has one of these sets of timeouts. Without the long ones, clients are seldom stuck. */
const timeoutSetsMs = [
  [0, 0, 20, 300, 2000, 15_000],
  [0, 0, 20, 100],
  [20, 20, 100],
  [20, 20, 100, 300],
];
const sampledCallCount = 300;
const takingValues = new Set(["rpush", "lpush", "zadd", "xadd", "set", "hset", "sadd"]);
/** Large requests and replies are counted, held and passed on in other ways than small ones. */
const largeSizesBytes = [5000, 20_000, 40_000, 70_000, 300_000, 1_100_000];
const largeBytesMax = 1_500_000;

/** Runs the calls in ARGV, each after its length. The last argument only makes the script's call unique. */
const callsScript = `local replies, at = {}, 1
while at < #ARGV do
  replies[#replies + 1] = redis.pcall(unpack(ARGV, at + 1, at + ARGV[at]))
  at = at + ARGV[at] + 1
end`;
/** Repeating nothing uses up the steps at once. */
const endlessLoop = "while true do local s = (''):rep(1e8) end";

const channels = ["news", "alerts", "new[s]", "shard news"];
const hashTags = ["{p}", "{q}", "{r}"];

export function isEndless(args: Args): boolean {
  return args[0] === "EVAL" && args[1].includes(endlessLoop);
}

/** Whether the call adds data, without which the keys of its type would stay empty. */
export function isFiller(args: Args): boolean {
  const { group, name } = commandOf(args);
  return fillers[group]?.[0] === name;
}

/** With other IDs, XREADGROUP reads the consumer's pending entries, so it never finds nothing and never blocks. */
function askingForNewEntries(args: Args): Args {
  const streamsAt = args.findIndex((arg) => arg.toUpperCase() === "STREAMS");
  return streamsAt < 0 ? args : args.map((arg, at) => (2 * at > streamsAt + args.length ? ">" : arg));
}

export class CallSource {
  /** Those that its commands often use. */
  readonly keys: readonly string[];
  /** If there are any, the commands use no other keys. */
  readonly fewKeys: readonly string[];
  readonly seesAllKeys: boolean;
  /** The cluster begins at the previous feature level, which does not undo a script that it stops. */
  readonly isForUpgrade: boolean;
  /** An operator sets `maxmemory` from time to time. */
  readonly meetsMaxmemory: boolean;
  /** Each client's keys have one hash tag. */
  readonly keepsToSlots: boolean;
  /** Half of the clients send many reads. */
  readonly hasReaders: boolean;
  /** In percent: how many of the clients do nothing but wait for elements. */
  readonly workerShare: number;
  /** Those of the last subscriptions that were confirmed. Most messages go there. */
  #recentChannels = channels;
  /** A read of the key of the last write that was acknowledged. */
  readBack: Args | null = null;
  readonly #commands;
  readonly hasShards: boolean;
  readonly #timeoutsMs: readonly number[];
  #uniqueCount = 0;
  #largeBytesLeft = 0;

  /**
   * With `hasForeignKeys`, no command finds or removes keys that it does not name. With `hasFewKeys`, all clients share one or two queues,
   * which are often empty.
   */
  constructor(random: SeededRandom, options) {
    const {
      hasFewKeys,
      hasForeignKeys,
      hasLargeValues,
      hasReaders,
      hasShards,
      isForUpgrade,
      keepsToSlots,
      meetsMaxmemory,
    } = options;
    this.keepsToSlots = keepsToSlots;
    this.hasReaders = hasReaders;
    this.workerShare = pick(random, [10, 30, 30, 50]);
    this.meetsMaxmemory = meetsMaxmemory;
    this.isForUpgrade = isForUpgrade;
    const groups = new Set([pick(random, queueGroups)]);
    this.fewKeys = hasFewKeys ? ["jobs", "tasks"].slice(random.below(2)) : [];
    for (const group of hasFewKeys ? [] : [...Object.keys(fillers), "generic", "server"])
      if (chance(random, group === "string" || group === "generic" ? 30 : group === "server" ? 20 : 10))
        groups.add(group);
    const percent = pick(random, [15, 40, 100]);
    this.hasShards = hasShards;
    this.#timeoutsMs = pick(random, hasFewKeys ? timeoutSetsMs.slice(0, 3) : timeoutSetsMs);
    this.#commands = allCommands.flatMap((command) => {
      const { group, name } = command;
      if (!groups.has(group) || unspecified.has(name) || (hasShards && onOneShard.has(name))) return [];
      if (command.usesAllKeys !== undefined && (hasForeignKeys || keepsToSlots)) return [];
      if (fillers[group]?.includes(name)) return [command, command];
      const isLikely = command.findsNothing !== undefined && chance(random, 70);
      return isLikely || (command.scope === "data" && chance(random, percent)) ? [command] : [];
    });
    this.seesAllKeys = this.#commands.some(({ usesAllKeys }) => usesAllKeys !== undefined);
    const draw = this.drawer(random, "");
    const calls = Array.from({ length: sampledCallCount }, () => draw());
    this.keys = keepsToSlots ? hashTags : [...new Set(calls.flatMap(keysIn))];
    if (hasLargeValues) this.#largeBytesLeft = largeBytesMax;
  }

  /** What the keys of one client begin with. */
  prefix(random: SeededRandom): string {
    return this.keepsToSlots ? pick(random, hashTags) : "";
  }

  /** A function that returns the next call of one client. */
  drawer(random: SeededRandom, prefix: string): () => Args {
    const draw = this.#drawerOfCalls(random);
    return () => {
      const args = draw();
      const command = commandOf(args);
      const places = keysOf(command, command.beforeLogging?.(args) ?? args);
      const keyFor = (arg: string): string => (this.fewKeys.length > 0 ? pick(random, this.fewKeys) : arg);
      return args.map((arg, at) => (places.includes(at) ? prefix + keyFor(arg) : arg));
    };
  }

  #drawerOfCalls(random: SeededRandom): () => Args {
    const generator = new CommandGenerator(this.#commands, random.uint32());
    return () => {
      for (;;) {
        const { args: drawn, expiresSoon } = generator.next();
        let args = drawn;
        const command = commandOf(args);
        // Each shard has a clock of its own.
        if (command === null || (expiresSoon && this.hasShards)) continue;
        if (command.tips?.includes("nondeterministic_output") && !goesThroughLog(command)) continue;
        if (takingValues.has(command.name) && chance(random, 30)) return this.#enlarged(args, random);
        if (command.name === "xreadgroup" && chance(random, 60)) args = askingForNewEntries(args);
        if (command.waits?.(args) !== true) return args;
        // What these IDs stand for depends on when the command has begun to wait.
        if (args.includes("$") || args.includes("+")) continue;
        const { at, unitMs } = command.timeoutOf(args);
        return args.with(at, String(pick(random, this.#timeoutsMs) / unitMs));
      }
    };
  }

  #enlarged(args: Args, random: SeededRandom): Args {
    const sizeBytes = pick(random, largeSizesBytes);
    if (sizeBytes > this.#largeBytesLeft) return args;
    this.#largeBytesLeft -= sizeBytes;
    const at = commandOf(args).name === "set" ? 2 : -1;
    return args.with(at, args.at(at).padEnd(sizeBytes, "."));
  }

  /** A channel, pattern or shard channel to subscribe to, which mostly has never had a subscriber. */
  channel(random: SeededRandom): string {
    const name = pick(random, ["channel", "channel", "channe[l]", "shard"]);
    return chance(random, 30) ? pick(random, channels) : `${name} ${++this.#uniqueCount}`;
  }

  /** A client has got the reply to a command that may have written. */
  acknowledged(args: Args): void {
    const [name, ...rest] = wholeReads[commandOf(args).group] ?? [];
    const [key] = keysIn(args);
    if (name !== undefined && key !== undefined) this.readBack = [name, key, ...rest];
  }

  subscribed(name: string): void {
    this.#recentChannels = [name, ...this.#recentChannels.slice(0, 3)];
  }

  /** With `hasShardChannels`, the client's node or gateway takes those of all slots. */
  publish(random: SeededRandom, hasShardChannels: boolean): Args {
    const name = pick(random, chance(random, 25) ? channels : this.#recentChannels);
    return this.publishOn(isShardChannel(name) && !hasShardChannels ? "news" : name);
  }

  /** A message for the subscribers of that channel, pattern or shard channel. */
  publishOn(name: string): Args {
    const channel = channelOf(name);
    return [isShardChannel(channel) ? "SPUBLISH" : "PUBLISH", channel, `message ${++this.#uniqueCount}`];
  }

  /** A script that runs `calls`, and then returns their replies unless it `loops`. It declares the keys of the first `declaredCount` calls. Nodes learn how each `variant` behaves. */
  script(calls: readonly Args[], { declaredCount, isInTransaction, loops, variant }): Args {
    const number = ++this.#uniqueCount;
    // A node refuses a script that it has stopped shortly before.
    const end = loops && !this.isForUpgrade ? `local number = ${number} ${endlessLoop}` : "return replies";
    const keys = calls.slice(0, this.keepsToSlots ? Infinity : declaredCount).flatMap(keysIn);
    const encoded = calls.flatMap((args) => [String(args.length), ...args]);
    // With these flags, `maxmemory` refuses a whole operation or nothing of it, and a refusal commits nothing.
    const flags = `allow-cross-slot-keys${isInTransaction || this.hasShards ? ",allow-oom" : ""}`;
    const head = this.meetsMaxmemory ? `#!lua flags=${flags}\n` : "";
    return [
      "EVAL",
      `${head}${callsScript} ${end} -- ${variant}`,
      String(keys.length),
      ...keys,
      ...encoded,
      String(number),
    ];
  }
}
