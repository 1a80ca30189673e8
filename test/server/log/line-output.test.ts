import { afterAll, expect, test } from "bun:test";
import { dlopen } from "bun:ffi";
import {
  closeSync,
  constants,
  mkdtempSync,
  openSync,
  readFileSync,
  readSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fromSystemLibrary } from "../../../src/platform/system-library.ts";
import { LineOutput } from "../../../src/server/log/line-output.ts";

const folder = mkdtempSync(join(tmpdir(), "vlot-output-"));
afterAll(() => rmSync(folder, { recursive: true }));

const { symbols: system } = fromSystemLibrary((name) =>
  dlopen(name, {
    socketpair: { args: ["i32", "i32", "i32", "buffer"], returns: "i32" },
    unlockpt: { args: ["i32"], returns: "i32" },
    ptsname: { args: ["i32"], returns: "cstring" },
    fcntl: { args: ["i32", "i32", "i32"], returns: "i32" },
  }),
);
const localSockets = 1;
const streams = 1;
const getFlags = 3;

function newPipe(name) {
  const path = join(folder, name);
  expect(Bun.spawnSync(["mkfifo", path]).success).toBe(true);
  return path;
}

/** Writes lines of 50 characters until one is not taken; gives the lines taken. */
function fill(output) {
  const lines = [];
  for (;;) {
    const line = `${String(lines.length).padEnd(49, ".")}\n`;
    if (!output.write(line)) return lines;
    lines.push(line);
  }
}

/** Reads all there is, which `output` may have to finish. */
function drain(fd, output) {
  const bytes = Buffer.alloc(1 << 20);
  let length = 0;
  do length += readSync(fd, bytes, length, bytes.length - length, null);
  while (output.isBehind && output.finish() !== null);
  return bytes.toString("latin1", 0, length);
}

function pipeOfOthers() {
  const path = newPipe("shared");
  const fd = openSync(path, constants.O_RDWR);
  return { reader: fd, writer: fd, output: LineOutput.over(fd) };
}

function socket() {
  const ends = new Int32Array(2);
  expect(system.socketpair(localSockets, streams, 0, ends)).toBe(0);
  return { reader: ends[0], writer: ends[1], output: LineOutput.over(ends[1]) };
}

function terminal() {
  const reader = openSync("/dev/ptmx", constants.O_RDWR | constants.O_NOCTTY);
  system.unlockpt(reader);
  const writer = openSync(String(system.ptsname(reader)), constants.O_RDWR | constants.O_NOCTTY);
  return { reader, writer, output: LineOutput.over(writer) };
}

test.each([
  ["a pipe", pipeOfOthers],
  ["a socket", socket],
  ["a terminal", terminal],
])("%s that nobody reads takes whole lines until it is full, and stays as it was for others", (_, open) => {
  const { reader, writer, output } = open();
  const flags = system.fcntl(writer, getFlags, 0);
  const taken = fill(output);
  expect(taken.length).toBeGreaterThan(50);
  expect(output.refusal).toBe("EAGAIN");
  expect(system.fcntl(writer, getFlags, 0)).toBe(flags);

  const read = drain(reader, output).replaceAll("\r", "");
  expect(taken.join("")).toStartWith(read);
  expect(output.write("and again\n")).toBe(true);
});

test("a named pipe needs no reader to be opened, and keeps lines for the next", () => {
  const path = newPipe("named");
  const output = LineOutput.toFile(path);
  expect(output.write("first\n")).toBe(true);
  const reader = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  expect(drain(reader, output)).toBe("first\n");
  closeSync(reader);
  expect(output.write("second\n")).toBe(true);
  output.close();
});

test("a line longer than a pipe is finished before the next", () => {
  const path = newPipe("long");
  const output = LineOutput.toFile(path);
  const long = `${"x".repeat(100_000)}\n`;
  expect(output.write(long)).toBe(true);
  expect(output.write("lost\n")).toBe(false);
  const reader = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  expect(drain(reader, output)).toBe(long);
  expect(output.write("next\n")).toBe(true);
  expect(drain(reader, output)).toBe("next\n");
});

test("a full disk and a reader that has gone are no more than lost lines", () => {
  const full = LineOutput.toFile("/dev/full");
  expect([full.write("x\n"), full.refusal]).toEqual([false, "ENOSPC"]);
  const { reader, output } = socket();
  closeSync(reader);
  expect([output.write("x\n"), output.refusal]).toEqual([false, "EPIPE"]);
});

test("a file is appended to", () => {
  const path = join(folder, "file");
  writeFileSync(path, "old\n");
  const output = LineOutput.toFile(path);
  output.write("new\n");
  output.close();
  expect(readFileSync(path, "utf8")).toBe("old\nnew\n");
});
