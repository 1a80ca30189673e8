// The notation of a command's arguments, and the facts that are derived from it.

import { expect, test } from "bun:test";
import { containerCommand, localCommand } from "../../src/engine/command.ts";
import { parseSyntax } from "../../src/engine/syntax-line.ts";

const facts = { name: "x", summary: "", since: "1.0.0", group: "server", run() {} } as const;
const text = (name: string) => ({ name, type: "string" });
const token = (word: string, name = word.toLowerCase()) => ({ name, type: "pure-token", token: word });

test.each([
  ["", []],
  ["member pattern", [text("member"), { name: "pattern", type: "pattern" }]],
  ["key:string at:unix-time", [text("key"), { name: "at", type: "unix-time" }]],
  ["NO ONE auto='*'", [token("NO"), token("ONE"), token("*", "auto")]],
  ["all=ALL name", [token("ALL", "all"), text("name")]],
  ["[COUNT n:int]@6.2.0", [{ name: "n", type: "integer", token: "COUNT", optional: true, since: "6.2.0" }]],
  ["[GET a...]", [{ ...text("a"), token: "GET", optional: true, multiple: true }]],
  ["[GET a]...", [{ ...text("a"), token: "GET", optional: true, multiple: true, multipleToken: true }]],
  ["data=<a\n  b>...", [{ name: "data", type: "block", multiple: true, arguments: [text("a"), text("b")] }]],
  ["LIMIT <a>", [{ name: "limit", type: "block", token: "LIMIT", arguments: [text("a")] }]],
  ["if=[NX | XX]", [{ name: "if", type: "oneof", optional: true, arguments: [token("NX"), token("XX")] }]],
  ["key a:key#0 b:key", ["key", "a", "b"].map((name, at) => ({ name, type: "key", keySpecIndex: at >> 1 }))],
] as [string, unknown][])("parseSyntax() reads %j", (line, specs) => {
  expect<unknown>(parseSyntax(line)).toEqual(specs);
});

test.each([
  ["[NX | XX]", 'expected "]", or a name before the "[" at "|"'],
  ["<a b>", 'expected a name before the "<" at "<"'],
  ["data=<a b", 'expected ">" at the end'],
  ["x=<a | b c>", "expected a block around a choice of several arguments"],
  ["count:integer", 'expected a known type at "count:integer"'],
  ["a ] b", 'expected an argument at "]"'],
  ["a@", 'expected an argument at "@"'],
])("parseSyntax() refuses %j", (line, message) => {
  expect(() => parseSyntax(line)).toThrow(`Wrong syntax line "${line}": ${message}`);
});

test.each([
  ["x", "key where=<LEFT | RIGHT>", 3, 1, { kind: "range", lastKey: 0, step: 1 }],
  ["x|y", "key [a]", -3, 2, { kind: "range", lastKey: 0, step: 1 }],
  ["x", "key by=<ALL | ID id>", -3, 1, { kind: "range", lastKey: 0, step: 1 }],
  ["x", "key other:key#0", 3, 1, { kind: "range", lastKey: 1, step: 1 }],
  ["x", "key... timeout", -3, 1, { kind: "range", lastKey: -2, step: 1 }],
  ["x", "data=<key value>...", -3, 1, { kind: "range", lastKey: -1, step: 2 }],
  ["x", "script numkeys:int [key...] [arg...]", -3, 2, { kind: "keynum", firstKey: 1, step: 1 }],
])("%s %s has its arity and key positions derived", (name, syntax, arity, index, findKeys) => {
  expect(localCommand({ ...facts, name, syntax, keys: ["RW insert"] })).toMatchObject({
    arity,
    flags: findKeys.kind === "keynum" ? ["movablekeys"] : [],
    keySpecs: [{ flags: ["RW", "insert"], beginSearch: { kind: "index", index }, findKeys }],
  });
});

test("a declaration is refused if its keys or its name do not fit", () => {
  expect(() => localCommand({ ...facts, syntax: "key" })).toThrow("x to declare each of its keys");
  expect(() => localCommand({ ...facts, syntax: "key", keys: ["RX"] })).toThrow("known key flags");
  expect(() => localCommand({ ...facts, syntax: "[a] key", keys: ["RO"] })).toThrow("positions of key 0");
  expect(() => containerCommand({ ...facts, name: "c", subcommands: [localCommand(facts)] })).toThrow("c|x");
});
