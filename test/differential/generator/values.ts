// What the generator puts into arguments: ordinary values, and those at which implementations differ.

import type { CommandGroup } from "../../../src/engine/command.ts";
import type { ArgumentSpec } from "../../../src/engine/syntax-line.ts";
import { bytesOf, byteStringOf } from "../../../src/base/byte-strings.ts";
import type { SeededRandom } from "../../../src/base/random.ts";
import { laterValueFor } from "./later-calls.ts";
import { moduleValueFor } from "./module-values.ts";
import { scriptingValueFor } from "./script-texts.ts";
import { streamValueFor } from "./stream-values.ts";
import { checksumOf } from "../../rdb/rdb-bytes.ts";

/** Few keys, so that commands meet on them; some are awkward themselves. */
const stringKeys = [
  "a",
  "b",
  "c",
  "n",
  "m",
  "x",
  "y",
  "k:1",
  "k:2",
  "{t}1",
  "",
  "\0",
  "\xff\xfe",
  "A",
  "a b\r\n",
];

/** Keys of positions, and of what searches store. */
export const placeKeys: readonly string[] = ["g1", "g2", "g3", "g4"];

/** Families that keep a type of their own have keys of their own, or they would mostly answer WRONGTYPE. */
const ownKeys: Readonly<Partial<Record<CommandGroup, readonly string[]>>> = {
  hash: ["h1", "h2", "h3", "h4"],
  set: ["s1", "s2", "s3", "s4"],
  "sorted-set": ["z1", "z2", "z3", "z4"],
  list: ["l1", "l2", "l3", "l4"],
  geo: placeKeys,
  bitmap: ["bits1", "bits2", "bits3", "a", "n"],
  hyperloglog: ["hll1", "hll2", "hll3"],
  stream: ["x1", "x2", "x3"],
};

const keys = [...stringKeys, ...Object.values(ownKeys).flat()];

/** Fields and members: few, so that commands meet on them, but enough for every encoding. */
const commonNames = ["a", "b", "c", "1", "2", "-3", "10", "field", "x".repeat(64), "y".repeat(65), "", "\0"];

const longElements = [1500, 3000, 4085, 8185, 8193, 20_000].map((length) => "z".repeat(length));

const integers = [
  "0",
  "1",
  "-1",
  "2",
  "3",
  "-3",
  "7",
  "10",
  "-10",
  "100",
  "9999",
  "10000",
  "9007199254740991",
  "9007199254740992",
  "-9007199254740993",
  "1000000000000000000",
  "9223372036854775806",
  "9223372036854775807",
  "-9223372036854775807",
  "-9223372036854775808",
];

/** Spellings of numbers that are none, or not to everybody. */
const oddNumbers = [
  "",
  "-",
  "+1",
  " 1",
  "1 ",
  "01",
  "-0",
  "00",
  "1.0",
  "1e2",
  "0x10",
  "0x1.8p1",
  "1\0",
  "9223372036854775808",
  "-9223372036854775809",
  "18446744073709551615",
  "99999999999999999999999",
  "inf",
  "-Infinity",
  "nan",
  "abc",
];

const floats = [
  "0",
  "0.1",
  "-0.1",
  "3.0e3",
  "5.0e-1",
  ".5",
  "5.",
  "1e-17",
  "-1e-18",
  "1.00000000000000000001",
  "123456789.123456789",
  "1e20",
  "-1e30",
];

/** Ends of ranges of a sorted set, by rank, by score and by text. */
const rangeEnds = [
  ...["0", "1", "3", "10", "-1", "-2", "-10", "100", "(0", "(1", "(-3", "(10", "1.5", "-inf", "+inf", "(inf"],
  ...[
    " 1",
    "( 1",
    "(",
    "[",
    "-",
    "+",
    "-\0a",
    "[a",
    "(a",
    "[b",
    "(c",
    "[field",
    "(m",
    "[m2",
    "[1",
    "(2",
    "++",
  ],
];

const texts = [
  "",
  "a",
  "abc",
  "ohmytext",
  "mynewtext",
  "hello world",
  "\0",
  "a\0b",
  "\xff\x80\xfe",
  "line\r\nline",
  "x".repeat(44),
  "y".repeat(45),
  "\xe9".repeat(300),
];

/** One of each type, then what RESTORE refuses. */
const payloads = [
  ...[
    "\x00\x04text",
    "\x01\x02\x01a\xc0\x07",
    "\x02\x02\x01a\x01b",
    "\x04\x01\x01f\x01v",
    `\x05\x01\x01m${"\0".repeat(8)}`,
  ],
  ...["", "\x02\x02\x01a\x01a", "\x04\x00", "\x63"],
].map(payloadOf);

/** What DUMP answers for a form and a value. */
function payloadOf(bytes: string): string {
  const content = bytesOf(`${bytes}\x09\0`);
  return byteStringOf(Buffer.concat([content, checksumOf(content)]));
}

const patterns = [
  "*",
  "a*",
  "?",
  "k:*",
  "[a-c]",
  "[^a]",
  "\\*",
  "",
  "*\xff*",
  "{t}[12]",
  "[a",
  "h[ae]llo*",
  "h*->a",
];

/** One more would overflow 64 bits as milliseconds; the time that has passed since 1970 does it as well. */
const farthestSeconds = "9223372036854775";
/** Relative expiries that Redis refuses. Small ones would race with the clock. */
const refusedExpiries = ["0", "-1", "-100", "9223372036854775807", farthestSeconds, "-9223372036854775808"];

/** Relative expiries of less than this many seconds or milliseconds come about while the run goes on. */
export const longExpiryMin = 1_000_000;

/** Strings that SETRANGE makes may be this long; above it, only lengths that are refused anyhow. */
export const builtLengthMax = 10_000;
export const refusedLengthMin = 536_870_912;

/** The same for the offsets of bits. */
export const builtBitsMax = 800_000;
export const refusedBitsMin = 4_294_967_296;

const offsets = [
  "0",
  "1",
  "2",
  "5",
  "40",
  "100",
  "-1",
  "536870912",
  "9223372036854775807",
  "-9223372036854775808",
];

export function pick<Item>(random: SeededRandom, items: readonly Item[]): Item {
  const item = items[random.below(items.length)];
  if (item === undefined) throw new Error("nothing to pick from");
  return item;
}

export function chance(random: SeededRandom, percent: number): boolean {
  return random.below(100) < percent;
}

const rangeEndNames = ["start", "stop", "min", "max"];
/** The edges of the world, of the halves that it is cut into, and what is beyond them; the same for both directions. */
const edgeDegrees = [
  "0",
  "45",
  "-90",
  "85.05112878",
  "-85.05112878",
  "85.0511288",
  "180",
  "-180",
  "180.1",
  "1e-7",
];

/** From nothing to more than the earth has. */
const lengths = [
  "0",
  "0.3",
  "50",
  "1000",
  "70000",
  "400000",
  "2.5e6",
  "5100000",
  "1.1e7",
  "3e7",
  "inf",
  "-1",
];

/** In percent. */
const foreignKeyChance = 6;

/** A value for the argument of a command of that group, right for its type in most cases. */
export function valueFor(spec: ArgumentSpec, group: CommandGroup, random: SeededRandom): string {
  const ofStream = group === "stream" ? streamValueFor(spec, random) : null;
  if (ofStream !== null && chance(random, 97)) return ofStream;
  if (spec.type !== "key" && chance(random, 6)) return anyValue(random);
  const ofModule = moduleValueFor(group, spec.name, random);
  if (ofModule !== null) return ofModule;
  const ofLater = group === "string" ? laterValueFor(spec.name, random) : null;
  if (ofLater !== null) return ofLater;
  const ofScripting = group === "scripting" ? scriptingValueFor(spec.name, random) : null;
  if (ofScripting !== null) return ofScripting;
  if (group === "sorted-set" && rangeEndNames.includes(spec.name)) return pick(random, rangeEnds);
  const bitValue = group === "bitmap" ? bitValueFor(spec.name, random) : null;
  if (bitValue !== null) return bitValue;
  if (group === "hyperloglog" && spec.name === "element") return `${random.below(20_000)}`;
  if (group === "hyperloglog" && spec.name === "subcommand")
    return pick(random, ["getreg", "DECODE", "encoding", "todense", "simd"]);
  switch (spec.type) {
    case "key":
      return keyFor(group, random);
    case "integer":
      return integerFor(spec.name, random);
    case "unix-time":
      return unixTime(spec.name, random);
    case "double":
      if (group === "geo" && chance(random, 95)) return geoNumber(spec.name, random);
      return chance(random, 60) ? randomFloat(random) : pick(random, [...floats, ...integers, ...oddNumbers]);
    case "pattern":
      return pick(random, patterns);
    default:
      if (spec.name === "serialized-value") return pick(random, payloads);
      return spec.name === "type"
        ? pick(random, ["string", "STRING", "list", "hash", "nonsense"])
        : spec.name === "field" || spec.name.startsWith("member")
          ? nameValue(random)
          : spec.name === "element" || spec.name === "pivot"
            ? elementValue(random)
            : stringValue(random);
  }
}

function keyFor(group: CommandGroup, random: SeededRandom): string {
  if (group === "generic" || chance(random, foreignKeyChance)) return pick(random, keys);
  return pick(random, ownKeys[group] ?? stringKeys);
}

/** For the arguments that mean something else to bitmaps than elsewhere; null for others. */
function bitValueFor(name: string, random: SeededRandom): string | null {
  switch (name) {
    case "bit":
    case "value":
      return chance(random, 70) ? `${random.below(2)}` : pick(random, integers);
    case "encoding":
      return chance(random, 95)
        ? pick(random, ["i", "u"]) + pick(random, fieldWidths)
        : pick(random, ["u64", "i65", "i0", "u01", "I8", "8", "", "i", "i8\0x", "i-1", "u8 "]);
    case "offset":
      if (chance(random, 15)) return pick(random, refusedBitOffsets);
      return (chance(random, 20) ? "#" : "") + random.below(chance(random, 95) ? 300 : 80_000);
    default:
      return null;
  }
}

const fieldWidths = [
  "1",
  "2",
  "3",
  "7",
  "8",
  "9",
  "16",
  "31",
  "32",
  "33",
  "52",
  "53",
  "54",
  "62",
  "63",
  "64",
];

const refusedBitOffsets = [
  "4294967296",
  "-1",
  "9223372036854775807",
  "#4294967296",
  "#-1",
  "#",
  "##1",
  "",
  "1.5",
];

function nameValue(random: SeededRandom): string {
  return chance(random, 80) ? pick(random, commonNames) : `m${random.below(400)}`;
}

/** Some are so long that a list soon has several nodes, some too long for a node. */
function elementValue(random: SeededRandom): string {
  return chance(random, 10) ? pick(random, longElements) : nameValue(random);
}

/** A value without regard to what is expected. */
export function anyValue(random: SeededRandom): string {
  return pick(random, [...integers, ...oddNumbers, ...floats, ...texts, ...keys]);
}

/** A decimal number with a random count of digits and mostly modest exponents. */
export function randomFloat(random: SeededRandom): string {
  const sign = chance(random, 40) ? "-" : "";
  const fraction = chance(random, 80) ? "." + digits(random, 1 + random.below(20)) : "";
  const exponent = chance(random, 25) ? `e${random.below(60) - 30}` : "";
  return sign + digits(random, 1 + random.below(12)) + fraction + exponent;
}

function stringValue(random: SeededRandom): string {
  const kind = random.below(10);
  if (kind < 3) return pick(random, integers);
  if (kind < 4) return randomFloat(random);
  if (kind < 5) return pick(random, oddNumbers);
  if (kind < 7) return randomWord(random);
  return pick(random, texts);
}

/** From a small alphabet, so that LCS finds something. */
function randomWord(random: SeededRandom): string {
  let word = "";
  for (let length = random.below(40); length > 0; length--) word += "abcd"[random.below(4)] ?? "";
  return word;
}

function integerFor(name: string, random: SeededRandom): string {
  if (name === "ttl" && chance(random, 50)) return "0";
  if (name === "seconds" || name === "milliseconds" || name === "ttl") {
    // Spread wide: two deadlines that lie close together would make GT and LT depend on the milliseconds between two calls.
    if (chance(random, 75)) return `${longExpiryMin + random.below(4_000_000_000)}`;
    const refused = pick(random, refusedExpiries);
    // As milliseconds this one is taken.
    return refused === farthestSeconds && name === "milliseconds"
      ? `${Number(refused) - random.below(2 ** 50)}`
      : refused;
  }
  if (name === "offset") return pick(random, offsets);
  if (name === "cursor") return chance(random, 80) ? "0" : pick(random, [...integers, ...oddNumbers]);
  if (name === "count") return pick(random, ["1", "10", "100", "1000", "1000", "0", "-1", ...oddNumbers]);
  if (name.endsWith("db") || name.startsWith("index"))
    return pick(random, ["0", "1", "0", "1", "2", "15", "16", "-1", "x"]);
  if (chance(random, 40)) return `${random.below(41) - 20}`;
  return pick(random, integers);
}

/** Long past, far ahead, or refused; never near the present. */
function unixTime(name: string, random: SeededRandom): string {
  const perSecond = name.endsWith("milliseconds") ? 1000 : 1;
  const kind = random.below(10);
  if (kind < 7)
    return `${(2_000_000_000 + random.below(4_000_000_000)) * perSecond + random.below(perSecond)}`;
  if (kind < 9) return pick(random, ["1", "1000", "1500000000", "0", "-1", "-9223372036854775808"]);
  return pick(random, ["9223372036854775807", "9223372036854775808", "9223372036854775", "9007199254740993"]);
}

/** A coordinate, mostly among a few cities or anywhere, or a length. */
function geoNumber(name: string, random: SeededRandom): string {
  if (name !== "longitude" && name !== "latitude")
    return chance(random, 60) ? pick(random, lengths) : `${random.below(2000) / 4}e${random.below(5)}`;
  if (chance(random, 8)) return pick(random, edgeDegrees);
  const range = name === "longitude" ? 360 : 170;
  const place = chance(random, 60)
    ? 0.51 + random.below(100_000) / 5_000_000
    : random.below(1_000_000) / 1_000_000;
  return String((place - 0.5) * range);
}

function digits(random: SeededRandom, count: number): string {
  let text = "";
  for (let left = count; left > 0; left--) text += String(random.below(10));
  return text;
}
