// One value of each form that Redis 1 to 7.4 writes, by the number of the form.

import type { ValueContent } from "../support/value-content.ts";
import { intset, listpack, ziplist, zipmap } from "./packed-bytes.ts";
import { string } from "./rdb-bytes.ts";

const eight = "12345678";
const packed = string("packed".repeat(20));
/** The id of module `TSDB-TYPE`, version 99. */
const moduleId = "\x81\x4d\x20\xc1\xf9\x36\x0f\x10\x63";

/** Two entries, 5-0 and 5-1, each with a field `f`; one of them is pending. */
function stream(version: 1 | 2 | 3 | 4 | 5): string {
  const first = `${"\0".repeat(7)}\x05${"\0".repeat(8)}`;
  const node = listpack("2", "0", "1", "f", "0", "2", "0", "0", "v", "4", "2", "0", "1", "w", "4");
  const counters = version === 1 ? "" : "\x05\x00\x04\x81\xff\xff\xff\xff\xff\xff\xff\xff\x07";
  const read = version === 1 ? "" : "\x81\xff\xff\xff\xff\xff\xff\xff\xff";
  const time = "\x40\x42\x0f\0\0\0\0\0";
  const consumer = `${string("alice")}${time}${version >= 3 ? "\xff".repeat(8) : ""}\x01${first}`;
  // Of version 5 the second entry is pending too, with nobody.
  const second = `${first.slice(0, -1)}\x01`;
  const pending = version < 5 ? "\x01" : "\x02";
  const released = version < 5 ? "" : `${second}${"\0".repeat(8)}\x03`;
  const nobody = version < 5 ? "" : `\x01${second}`;
  const group = `${string("g")}\x05\x00${read}${pending}${first}${time}\x42\x01${released}\x01${consumer}${nobody}`;
  const producers = version < 4 ? "" : `\x0a\x40\x64\x01${string("p")}\x01${string("id")}\x05\x00\x02\x01`;
  return `\x01${string(first)}${string(node)}\x02\x05\x41\x00${counters}\x01${group}${producers}`;
}

function streamContent(version: 1 | 2): ValueContent {
  const counters = version === 1 ? ["5-256", "0-0", "2"] : ["5-256", "4-18446744073709551615", "7"];
  const group = ["group", "g", "5-0", "null"];
  const pending = ["5-0", "alice", "1000000", "513"];
  return [
    "stream",
    counters,
    ["5-0", "f", "v"],
    ["5-1", "f", "w"],
    group,
    ["consumer", "alice", "1000000"],
    pending,
  ];
}

/** Chars of all lengths that have a form of their own, and integers of all widths. */
const texts = ["a", "", "0", "12", "13", "-1", "300", "70000", "-3000000000", "9223372036854775807"].concat([
  "b".repeat(100),
  "c".repeat(300),
]);
const elements: ValueContent = ["list", ...texts.map((text) => [text])];
const integers = [-5_000_000_000n, 7n, 2n ** 53n + 1n];

const volatileHash: ValueContent = ["hash", ["f", "v"], ["g", "w", 9]];

type FormValue = readonly [form: number, type: string, bytes: string, content: ValueContent | null];

/** `type` is what TYPE tells; of a module its name. */
export const values: readonly FormValue[] = [
  [0, "string", string("text"), "text"],
  [1, "list", "\x03\x01a\xc0\x05\xc1\x00\x01", ["list", ["a"], ["5"], ["256"]]],
  [2, "set", "\x02\x01a\xc2\x00\x00\x01\x00", ["set", ["65536"], ["a"]]],
  [
    3,
    "zset",
    "\x04\x01a\x033.5\x01c\xfe\x01d\xff\x01e\x061e-300",
    ["zset", ["d", -Infinity], ["e", 1e-300], ["a", 3.5], ["c", Infinity]],
  ],
  [4, "hash", "\x02\x01f\x01v\x01g\xc3\x02\x01\x00x", ["hash", ["f", "v"], ["g", "x"]]],
  [5, "zset", `\x02\x01b\0\0\0\0\0\0\xf0\x7f\x01a\0\0\0\0\0\0\xf0\x3f`, ["zset", ["a", 1], ["b", Infinity]]],
  [
    7,
    "TSDB-TYPE (unknown format version 99)",
    `${moduleId}\x01\x40\xff\x02\x05\x03\x00\x00\x00\x00\x04${eight}\x05${packed}\x00`,
    null,
  ],
  [
    9,
    "hash",
    string(zipmap(["f", "", "g".repeat(300), "12"], 3)),
    ["hash", ["f", ""], ["g".repeat(300), "12"]],
  ],
  [10, "list", string(ziplist(...texts)), elements],
  [11, "set", string(intset(8, ...integers)), ["set", ...integers.map((integer) => [String(integer)])]],
  [
    12,
    "zset",
    string(ziplist("a", "-1", "b", "1.5", "c", "inf")),
    ["zset", ["a", -1], ["b", 1.5], ["c", Infinity]],
  ],
  [13, "hash", string(ziplist("f", "v", "g", "1")), ["hash", ["f", "v"], ["g", "1"]]],
  [14, "list", `\x02${string(ziplist(...texts))}${string(ziplist("z"))}`, [...elements, ["z"]]],
  [15, "stream", stream(1), streamContent(1)],
  [16, "hash", string(listpack("f", "v", "g", "1")), ["hash", ["f", "v"], ["g", "1"]]],
  [17, "zset", string(listpack("a", "-1", "b", "1.5")), ["zset", ["a", -1], ["b", 1.5]]],
  [18, "list", `\x02\x02${string(listpack(...texts))}\x01${string("long")}`, [...elements, ["long"]]],
  [19, "stream", stream(2), streamContent(2)],
  [20, "set", string(listpack("b", "a")), ["set", ["a"], ["b"]]],
  [21, "stream", stream(3), streamContent(2)],
  [22, "hash", "\x02\x00\x01f\x01v\x09\x01g\x01w", volatileHash],
  [23, "hash", string(listpack("f", "v", "0", "g", "w", "9")), volatileHash],
  [24, "hash", `\x09${"\0".repeat(7)}\x02\x00\x01f\x01v\x01\x01g\x01w`, volatileHash],
  [25, "hash", eight + string(listpack("f", "v", "0", "g", "w", "9")), volatileHash],
];

const streamWithReleased: ValueContent = [
  "stream",
  ...(streamContent(2).slice(1, -1) as string[][]),
  ["5-0", "alice", "1000000", "513"],
  ["5-1", "", "0", "3"],
];

/** What only files have, by the format's version. */
export const laterValues: readonly (readonly [version: number, ...FormValue])[] = [
  [13, 26, "stream", stream(4), streamContent(2)],
  [14, 28, "array", `\x03\x01\x09\x00\x03\x01x\x07\x01${eight}\x40\x64\x02${eight}`, null],
  [14, 27, "stream", stream(5), streamWithReleased],
  [80, 22, "hash", `\x02\x01f\x01v${"\xff".repeat(8)}\x01g\x01w\x09${"\0".repeat(7)}`, volatileHash],
];
