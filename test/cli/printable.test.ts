import { expect, test } from "bun:test";
import { LineLogger } from "../../src/base/line-logger.ts";
import { escapeOutputOf, printable } from "../../src/cli/terminal.ts";

const hostile = "a\u001b[2Jb\r\nc\u009b1m é\u202e\u2028\u{e0041}%s";
const escaped = "a\\x1b[2Jb\\x0d\\x0ac\\x9b1m é\\u202e\\u2028\\udb40\\udc41%s";

test("printable() leaves no order to the terminal in a text", () => {
  expect(printable(hostile)).toBe(escaped);
});

test("a line of the server's log has no control characters", () => {
  const logger = new LineLogger({ pid: 1, write: () => undefined, wallMs: () => 0, level: "notice" });
  expect(logger.lineOf("notice", hostile)).toEndWith(` ${escaped}\n`);
});

test("escapeOutputOf() escapes all but line feeds, and JSON keeps its value", () => {
  const lines: string[] = [];
  const output = { log: (line: string) => lines.push(line), error: (line: string) => lines.push(line) };
  escapeOutputOf(output);
  output.log(JSON.stringify({ hostile }, null, 2));
  output.error("a\u001b\nb\u202e");
  expect(lines[0]).toMatch(/^[\n -~é]+$/);
  expect([JSON.parse(lines[0]!), lines[1]]).toEqual([{ hostile }, "a\\u001b\nb\\u202e"]);
});
