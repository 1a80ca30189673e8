// Random commands of every type, with the arguments that the comparison with redis-server must leave out: they need only be applied the
// same way by every replica.

import { bytesOf, byteStringOf } from "../../../src/base/byte-strings.ts";
import { SeededRandom } from "../../../src/base/random.ts";
import { allCommands } from "../../../src/commands/all-commands.ts";
import { idText } from "../../../src/values/stream/stream-id.ts";
import { StreamValue } from "../../../src/values/stream/stream-value.ts";
import { dumpOf } from "../../../src/rdb/dump.ts";
import { CommandGenerator } from "../../differential/generator/generator.ts";
import { chance, pick } from "../../differential/generator/values.ts";
import { checksumOf } from "../../rdb/rdb-bytes.ts";
import { values } from "../../rdb/values.ts";

const counters = ["0", "1", "7", "4294967296", "9007199254740991", "9007199254740993", "9223372036854775807"];
const times = [...counters, "-1", "-9007199254740991", "-9223372036854775808", "70368744177663", "40", "900"];
const doubles = ["inf", "-inf", "-0", "0", "1e308", "-1e308", "5e-324", "4503599627370496.5"];
const idHalves = ["0", "1", "4294967296", "9007199254740992", "9223372036854775808", "18446744073709551615"];
const words = [
  2n ** 63n - 1n,
  -(2n ** 63n),
  -1n,
  0n,
  2n ** 53n - 1n,
  1n - 2n ** 53n,
  2n ** 48n,
  0x7ffn << 52n,
];

/** How a time of the tests' clock ends in a payload. */
const upperHalfOfNow = Buffer.of(0x8b, 1, 0, 0);

/** An argument of these is a length or a count of picks: an extreme one takes gigabytes, as it does in Redis. */
const sizedCommands = /^(set(range|bit)|bitfield|[hsz]rand|eval|fcall|bf\.(reserve|insert))/;

const keysByGroup = {
  string: ["a", "n"],
  bitmap: ["bits1", "a"],
  hyperloglog: ["hll1", "hll2"],
  list: ["l1", "l2"],
  set: ["s1", "s2"],
  hash: ["h1", "h2"],
  "sorted-set": ["z1", "z2"],
  geo: ["g1", "g2"],
  stream: ["x1", "x2"],
  bf: ["bf1", "bf2"],
  suggestion: ["sug1", "sug2"],
  scripting: ["a"],
};

export const groups = Object.keys(keysByGroup);

const isNumber = (arg) => /^-?[\d.]+$/.test(arg);

export class ExtremeCalls {
  #random;
  #generator;
  #group;
  #database;
  /** Calls that belong to the last one. */
  #queued = [];

  /** Commands of `group` and those on any key. Payloads are made of what `database()` holds. */
  constructor(group, seed, database) {
    const isChosen = ({ group: own, name }) =>
      own === group || own === "generic" || /^(swapdb|flushdb|memory)$/.test(name);
    const commands = allCommands.filter(isChosen);
    // Commands on any key would otherwise be most of them.
    this.#generator = new CommandGenerator(
      [...commands, ...commands.filter((each) => each.group === group)],
      seed,
    );
    this.#random = new SeededRandom(seed);
    this.#group = group;
    this.#database = database;
  }

  next() {
    if (this.#queued.length > 0) return this.#queued.shift();
    const random = this.#random;
    const key = pick(random, keysByGroup[this.#group]);
    if (chance(random, 6))
      return ["RESTORE", key, pick(random, ["0", "0", ...times]), this.#payload(key), "REPLACE"];
    if (chance(random, this.#group === "stream" ? 60 : 15)) return this.#ownCall(key);
    const { commandName, args } = this.#generator.next();
    if (sizedCommands.test(commandName) || !chance(random, 20)) return args;
    return args.map((arg) =>
      isNumber(arg) && chance(random, 50) ? pick(random, [...times, ...doubles]) : arg,
    );
  }

  /** Calls that the generator seldom hits upon. */
  #ownCall(key) {
    const random = this.#random;
    const many = (element) => Array.from({ length: pick(random, [1, 3, 3, 130, 130, 520]) }, element).flat();
    const name = () => pick(random, ["", "m", "m", "y".repeat(70)]) + random.below(pick(random, [3, 600]));
    switch (this.#group) {
      case "stream":
        return chance(random, 65) ? this.#streamCall(key) : this.#redis8StreamCall(key);
      case "list":
        if (chance(random, 50)) return ["LREM", key, pick(random, ["0", "2", "-2"]), `m${random.below(3)}`];
        return [pick(random, ["LPUSH", "RPUSH"]), key, ...many(name)];
      case "set":
        return ["SADD", key, ...many(chance(random, 50) ? name : () => pick(random, times))];
      case "hash":
        if (chance(random, 40)) return ["HSET", key, ...many(() => [name(), name()])];
        return [
          pick(random, ["HPEXPIRE", "HPEXPIREAT"]),
          key,
          pick(random, times),
          "FIELDS",
          "2",
          name(),
          name(),
        ];
      case "sorted-set":
      case "geo":
        return ["ZADD", key, ...many(() => [pick(random, doubles), name()])];
      case "hyperloglog":
      case "bitmap":
      case "string":
        return [
          "SETRANGE",
          key,
          pick(random, ["4", "15", "16", "20", "5000"]),
          String.fromCharCode(random.below(256)),
        ];
      default:
        return [pick(random, ["PEXPIRE", "PEXPIREAT"]), key, pick(random, times)];
    }
  }

  /** Few IDs and entries that fill a node, so that the last ID goes back behind deleted entries and across nodes. */
  #streamCall(key) {
    const random = this.#random;
    const id = () =>
      chance(random, 97)
        ? `${random.below(9)}-${random.below(2)}`
        : `${pick(random, idHalves)}-${pick(random, idHalves)}`;
    const add = () => [
      "XADD",
      key,
      id(),
      pick(random, ["a", "b"]),
      "v".repeat(pick(random, [1, 1, 2100, 4100])),
    ];
    const calls = [
      ...[add, add, add, add],
      () => this.#takeBack(key) ?? add(),
      () => this.#takeBack(key) ?? add(),
      () => ["XSETID", key, id()],
      () => ["XSETID", key, id()],
      () => ["XSETID", key, id(), "ENTRIESADDED", pick(random, counters)],
      () => ["XDEL", key, id(), id(), id(), id()],
      () => ["XDEL", key, id(), id(), id(), id()],
      () => ["XTRIM", key, "MINID", id()],
      () => ["XACK", key, "g", ...Array.from({ length: 8 }, id)],
      () => ["XGROUP", "CREATE", key, "g", "0"],
      () => [
        "XGROUP",
        pick(random, ["CREATE", "SETID"]),
        key,
        "g",
        id(),
        "ENTRIESREAD",
        pick(random, counters),
      ],
      () => [
        "XREADGROUP",
        "GROUP",
        "g",
        "c",
        "BLOCK",
        pick(random, times),
        "STREAMS",
        key,
        pick(random, [">", "0"]),
      ],
      () => [
        "XCLAIM",
        key,
        "g",
        "d",
        "0",
        id(),
        id(),
        "FORCE",
        pick(random, ["TIME", "IDLE"]),
        pick(random, times),
        "RETRYCOUNT",
        pick(random, times),
      ],
      () => ["XPENDING", key, "g", "-", "+", "10"],
      () => [
        "XINFO",
        ...pick(random, [
          ["CONSUMERS", key, "g"],
          ["STREAM", key, "FULL"],
        ]),
      ],
    ];
    return pick(random, calls)();
  }

  /** Released entries, idempotency records that expire within the run, consumers that wait to claim, and other sizes of nodes. */
  #redis8StreamCall(key) {
    const random = this.#random;
    const stream = this.#database().peek(key, true)?.value;
    const held = stream instanceof StreamValue ? Array.from(stream.entries().take(8), idText) : [];
    const id = () => pick(random, [...held, `${random.below(9)}-0`]);
    const ids = () => ["IDS", "3", id(), id(), id()];
    const policy = () => pick(random, ["KEEPREF", "DELREF", "ACKED"]);
    const group = () => pick(random, ["g", "g", "h"]);
    const message = () => [`p${random.below(2)}`, `m${random.below(5)}`];
    const claim = () => [
      "CLAIM",
      pick(random, [...times, "3", "3", "20"]),
      "COUNT",
      "2",
      "BLOCK",
      pick(random, ["0", "30"]),
    ];
    const calls = [
      () => ["XADD", key, "IDMP", ...message(), "*", "a", "v"],
      () => ["XADD", key, "IDMPAUTO", "p0", policy(), "MAXLEN", "5", "*", "a", `v${random.below(4)}`],
      () => ["XIDMPRECORD", key, ...message(), id()],
      () => ["XCFGSET", key, "IDMP-DURATION", "1", "IDMP-MAXSIZE", pick(random, ["1", "3", "3", "3"])],
      () => ["XGROUP", "CREATE", key, group(), "0"],
      () => ["XNACK", key, group(), pick(random, ["SILENT", "FAIL", "FATAL"]), ...ids(), "FORCE"],
      () => ["XNACK", key, group(), "FAIL", ...ids(), "RETRYCOUNT", pick(random, counters)],
      () => ["XREADGROUP", "GROUP", group(), "e", ...claim(), "STREAMS", key, ">"],
      () => ["XREADGROUP", "GROUP", group(), "e", ...claim(), "STREAMS", key, ">"],
      () => ["XDELEX", key, policy(), ...ids()],
      () => ["XACKDEL", key, group(), policy(), ...ids()],
      () => ["XTRIM", key, "MINID", pick(random, ["~", "="]), id(), policy()],
      () => [
        "RAFT.STREAMSETTINGS",
        pick(random, ["0", "2", "100"]),
        "4096",
        pick(random, ["1", "100"]),
        "100",
      ],
      // Automatic IDs are far above those of the other calls.
      () => ["DEL", key],
    ];
    return pick(random, calls)();
  }

  /** Deletes the newest entry, at times trims all others too, and sets the last ID back behind it. Null without an entry. */
  #takeBack(key) {
    const stream = this.#database().peek(key, true)?.value;
    const [newest, before] = stream instanceof StreamValue ? stream.entriesBackwards().take(2) : [];
    if (newest === undefined) return null;
    const isEmptied = before === undefined || chance(this.#random, 40);
    if (isEmptied) this.#queued.push(["XTRIM", key, "MINID", idText(newest)]);
    this.#queued.push(["XSETID", key, idText(stream.lastId), "MAXDELETEDID", "0-1"]);
    this.#queued.push(["XSETID", key, isEmptied ? "0-1" : idText(before)]);
    return ["XDEL", key, idText(newest)];
  }

  /** What the key holds, or a value in one of Redis' own forms, with a few changes and a checksum that fits. */
  #payload(key) {
    const random = this.#random;
    const held = this.#database().peek(key, true);
    const [form, , bytes] = pick(random, values);
    const isOwn = held !== undefined && chance(random, 75);
    const content = bytesOf(isOwn ? dumpOf(held.value).slice(0, -10) : String.fromCharCode(form) + bytes);
    const timeAt = content.indexOf(upperHalfOfNow, random.below(content.length)) - 4;
    if (timeAt >= 0 && chance(random, 50)) content.writeBigInt64LE(pick(random, words), timeAt);
    for (let changes = random.below(3); changes > 0; changes--) {
      // Counters and times are near the ends.
      const distance = random.below(Math.min(content.length, pick(random, [20, 80, Infinity])));
      const at = chance(random, 50) ? distance : content.length - 1 - distance;
      if (chance(random, 30) && at + 8 <= content.length) content.writeBigInt64LE(pick(random, words), at);
      else content[at] = chance(random, 50) ? random.below(256) : content[at] + pick(random, [-1, 1]);
    }
    const versioned = Buffer.concat([content, Buffer.of(12, 0)]);
    return byteStringOf(Buffer.concat([versioned, checksumOf(versioned)]));
  }
}
