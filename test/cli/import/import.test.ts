import { expect, test } from "bun:test";
import { subcommandFlags } from "../../../src/cli/flags.ts";
import { redisAddress, shownAddress } from "../../../src/cli/import/redis-address.ts";
import { ConfigError } from "../../../src/config/config-error.ts";

const plain = { address: { host: "h", port: 6379 }, login: null, database: null, isEncrypted: false };

test.each([
  ["redis://h", plain],
  ["redis://h/", plain],
  ["rediss://h", { ...plain, isEncrypted: true }],
  ["redis://h:7/3", { ...plain, address: { host: "h", port: 7 }, database: 3 }],
  ["redis://h:7?db=3", { ...plain, address: { host: "h", port: 7 }, database: 3 }],
  ["redis://[::1]:7", { ...plain, address: { host: "::1", port: 7 } }],
  ["redis://:p%40ss@h", { ...plain, login: { user: "default", password: "p@ss" } }],
  ["redis://word@h", { ...plain, login: { user: "default", password: "word" } }],
  ["redis://bob:%C3%BC@h", { ...plain, login: { user: "bob", password: "\xc3\xbc" } }],
])("redisAddress() reads %s", (text, expected) => {
  expect(redisAddress(text)).toEqual(expected);
});

test.each([
  ["http://h", "http://"],
  ["redis://", "not a valid Redis URL"],
  ["redis://h/16", "from 0 to 15"],
  ["redis://h/x", "from 0 to 15"],
  ["redis://h?db=16", "from 0 to 15"],
  ["redis://bob:100%@h", "%25"],
  ["redis://b%ffb:word@h", "%25"],
])("redisAddress() refuses %s", (text, said) => {
  expect(() => redisAddress(text)).toThrow(ConfigError);
  expect(() => redisAddress(text)).toThrow(said);
});

test("nobody is shown a password", () => {
  const source = "redis://bob:secret@h:7/3";
  expect(shownAddress(redisAddress(source))).toBe("redis://h:7/3");
  expect(() => subcommandFlags("import", ["x", source], [], 1)).toThrow(
    "unexpected argument 'redis://h:7/3'",
  );
});
