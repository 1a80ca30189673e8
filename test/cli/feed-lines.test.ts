import { expect, test } from "bun:test";
import { lineOf } from "../../src/cli/feed/feed-lines.ts";

function entryLine(fields: Readonly<Record<string, string>>): string {
  return lineOf({
    kind: "entry",
    stream: "f",
    entry: { id: "1-0", fields: new Map(Object.entries(fields)) },
  });
}

test("lineOf() prints control and format characters as JSON escapes", () => {
  const text = "\u001b\u007f\u009b\u202eé";
  const bytes = Buffer.from(text).toString("latin1");
  const line = entryLine({ key: bytes, effect: JSON.stringify([["SET", bytes]]) });
  expect(line).toMatch(/^[ -~é]+\n$/);
  expect(JSON.parse(line)).toMatchObject({ key: text, effect: [["SET", text]] });
});

test("lineOf() prints slots and IDs as texts", () => {
  expect(JSON.parse(entryLine({ slots: "5", order: "1-0" }))).toMatchObject({ slots: "5", order: "1-0" });
});

test("lineOf() prints bytes that are not UTF-8 in Base64, and numbers as numbers", () => {
  expect(entryLine({ seq: "1", db: "0", key: "\xff", effect: '[["DEL","\xff"]]' })).toBe(
    '{"stream":"f","id":"1-0","seq":1,"db":0,"key":{"base64":"/w=="},"effect":[["DEL",{"base64":"/w=="}]]}\n',
  );
});
