// Random calls of the stream commands and options of Redis 8, all on the key `s`, whose replies do not depend on the clock: its IDs are in
// the future, so that `*` counts up from them and no idempotency record expires, and idle times are 0 or longer than any run.

import type { SeededRandom } from "../../../src/base/random.ts";
import type { Args } from "../targets/target.ts";
import { chance, pick } from "./values.ts";

const futureMs = "9000000000000";
/** With the second, only released entries and those that XCLAIM has dated back are idle. */
const idleTimes = ["0", "0", "1000000000000", "1000000000000", "9223372036854775807"];
const oddWords = [
  "",
  "x",
  "-1",
  "0",
  "1",
  "+",
  "99999999999",
  "9223372036854775808",
  "IDS",
  "ACKED",
  "FORCE",
  "IDMP",
  "LIMIT",
];

/** What gives vlot's command layer the effect of CONFIG SET stream-node-max-entries. */
export function streamSettingsCall(nodeEntriesMax: string): Args {
  return ["RAFT.STREAMSETTINGS", nodeEntriesMax, "4096", "100", "100"];
}

/** The life of one stream. */
export class StreamRound {
  readonly nodeEntriesMax: string;
  readonly #random: SeededRandom;
  /** About how many entries were added. */
  #added = 1;

  constructor(random: SeededRandom) {
    this.#random = random;
    this.nodeEntriesMax = pick(random, ["0", "1", "3", "3", "5", "100"]);
  }

  beginning(): Args[] {
    const lines = [
      "DEL s",
      "SET text v",
      `XADD s ${futureMs}-0 f v`,
      "XGROUP CREATE s g 0",
      "XGROUP CREATE s h 0",
    ];
    return lines.map((line) => line.split(" "));
  }

  next(): Args {
    const random = this.#random;
    const args = pick(random, chance(random, 60) ? this.#newCalls : this.#olderCalls)().split(/ +/);
    return /^(XGROUP|XCLAIM|XAUTOCLAIM|XPENDING|XINFO)$/.test(args[0]!) || !chance(random, 12)
      ? args
      : this.#spoiled(args);
  }

  readonly #newCalls: readonly (() => string)[] = [
    () => this.#add(`${this.#policy()} ${this.#trim()}`),
    () => this.#add(`IDMP ${this.#one("p", "q")} m${this.#random.below(6)}`),
    () => this.#add(`IDMPAUTO ${this.#one("p", "q")}`),
    () => `XTRIM s ${this.#policy()} ${this.#trim()}`,
    () => `XDELEX s ${this.#policy()} ${this.#ids()}`,
    () => `XACKDEL s ${this.#group()} ${this.#policy()} ${this.#ids()}`,
    () => `XACKDEL s ${this.#group()} ${this.#ids()} ACKED`,
    () => `XNACK s ${this.#group()} ${this.#one("SILENT", "FAIL", "FATAL")} ${this.#ids()}`,
    () =>
      `XNACK s ${this.#group()} ${this.#one("SILENT", "fail")} ${this.#one("FORCE", "RETRYCOUNT 7")} ${this.#ids()}`,
    () => this.#read(`CLAIM ${this.#one(...idleTimes)}`, ">"),
    () => this.#read(`CLAIM ${this.#one(...idleTimes)} ${this.#one("", "NOACK")}`, this.#one(">", ">", "0")),
    () => `XIDMPRECORD s p m${this.#random.below(6)} ${this.#id()}`,
    () =>
      `XCFGSET s ${this.#one("IDMP-MAXSIZE 3", "IDMP-MAXSIZE 3", "IDMP-DURATION 100", "IDMP-DURATION 5 IDMP-MAXSIZE 2")}`,
    () => "XREAD STREAMS s +",
  ];

  readonly #olderCalls: readonly (() => string)[] = [
    () => this.#add(""),
    () => this.#add(""),
    () => this.#read("", this.#one(">", ">", "0")),
    () => this.#read("", ">"),
    () => `XACK s ${this.#group()} ${this.#id()} ${this.#id()} ${this.#id()}`,
    () =>
      `${this.#claim("XCLAIM")} ${this.#id()} ${this.#id()} ${this.#one("FORCE", "JUSTID", "TIME 5", "TIME 7")}`,
    () => `${this.#claim("XAUTOCLAIM")} 0 COUNT 2`,
    () => `XPENDING s ${this.#group()}${this.#one("", " - + 20", " IDLE 1000000000000 - + 20", " - + 20 c")}`,
    () => this.#one("XINFO STREAM s", "XINFO STREAM s FULL", "XINFO GROUPS s"),
    () => this.#one("XGROUP DELCONSUMER s g d", `XGROUP SETID s h ${this.#id()}`, `XDEL s ${this.#id()}`),
  ];

  /** With one argument dropped, replaced or added, or on another key. */
  #spoiled(args: Args): Args {
    const random = this.#random;
    const at = 1 + random.below(args.length);
    const word = pick(random, oddWords);
    const spoiled = pick(random, [
      args.toSpliced(at, 1),
      args.toSpliced(at, 1, word),
      args.toSpliced(at, 0, word),
      args.map((arg) => (arg === "s" ? pick(random, ["text", "none"]) : arg)),
    ]);
    // A new stream would get IDs from the clock, and so short an idle time passes during a run.
    const followsClock =
      args[0] === "XADD" ? !/^(s|text)$/.test(spoiled[1]!) : / CLAIM 1 /.test(spoiled.join(" "));
    // The error about an unbalanced list is that of Redis 7.2.
    return followsClock || (args[0] === "XREAD" && spoiled.length !== args.length) ? args : spoiled;
  }

  #add(options: string): string {
    this.#added++;
    return `XADD s ${options} * ${this.#one("f v", "f w", "a 1 b 2", "b 2 a 1")}`;
  }

  #read(options: string, id: string): string {
    return `XREADGROUP GROUP ${this.#group()} ${this.#one("c", "d")} COUNT ${this.#one("1", "2", "4", "0")} ${options} STREAMS s ${id}`;
  }

  #claim(name: string): string {
    return `${name} s ${this.#group()} ${this.#one("c", "d")} ${this.#one(...idleTimes)}`;
  }

  #trim(): string {
    const threshold = (operator: string): string =>
      this.#one(`MAXLEN ${operator} ${4 + this.#random.below(20)}`, `MINID ${operator} ${this.#id(8)}`);
    return this.#one(threshold(""), threshold("~"), `${threshold("~")} LIMIT ${this.#random.below(7)}`);
  }

  #ids(): string {
    const count = 1 + this.#random.below(4);
    return `IDS ${count} ${Array.from({ length: count }, () => this.#id()).join(" ")}`;
  }

  /** Mostly of one of the newer entries. */
  #id(behind = 0): string {
    return `${futureMs}-${Math.max(0, Math.floor(this.#added * 0.8) - behind - this.#random.below(12))}`;
  }

  #policy(): string {
    return this.#one("", "KEEPREF", "DELREF", "delref", "ACKED", "ACKED");
  }

  #group(): string {
    return chance(this.#random, 97) ? this.#one("g", "g", "h") : "none";
  }

  #one(...words: readonly string[]): string {
    return pick(this.#random, words);
  }
}
