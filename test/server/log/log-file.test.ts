import { expect, spyOn, test } from "bun:test";
import { closeSync, constants, mkdtempSync, openSync, readFileSync, readSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LineOutput } from "../../../src/server/log/line-output.ts";
import { LogFile } from "../../../src/server/log/log-file.ts";
import { VirtualClock } from "../../peer/virtual-clock.ts";

test("LogFile says how many lines are missing once there is room again, though nothing else happens", () => {
  const folder = mkdtempSync(join(tmpdir(), "vlot-log-"));
  const path = join(folder, "log");
  expect(Bun.spawnSync(["mkfifo", path]).success).toBe(true);
  const clock = new VirtualClock();
  const calls = [];
  const log = new LogFile({
    path,
    clock,
    lossLine: (count, reason) => `${count} missing: ${reason}\n`,
    standardError: { mute: () => calls.push("mute"), unmute: () => calls.push("unmute") },
  });
  const reader = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  const read = () => {
    const bytes = Buffer.alloc(1 << 20);
    return bytes.toString("latin1", 0, readSync(reader, bytes, 0, bytes.length, null));
  };
  const line = `${"x".repeat(99)}\n`;
  while (log.lostLines < 10) log.write(line);
  clock.advance(5000);
  expect(read().endsWith(line)).toBe(true);
  clock.advance(5000);
  expect(read()).toBe("10 missing: EAGAIN\n");
  expect([calls[0], calls.at(-1)]).toEqual(["mute", "unmute"]);
  log.write(line);
  expect(read()).toBe(line);
  expect(log.lostLines).toBe(10);
  closeSync(reader);
  rmSync(folder, { recursive: true });
});

test.each(["it is there", "two seconds have passed", "they are a thousand", "the process ends"])(
  "LogFile holds lines while the end of its file is fetched, and writes them in their order when %s",
  (end) => {
    const folder = mkdtempSync(join(tmpdir(), "vlot-log-"));
    const path = join(folder, "log");
    const clock = new VirtualClock();
    const log = new LogFile({ path, clock, lossLine: () => "", standardError: { mute() {}, unmute() {} } });
    const fetchEnd = spyOn(LineOutput.prototype, "fetchEnd").mockReturnValue(true);
    try {
      const lines = Array.from({ length: end === "they are a thousand" ? 1000 : 999 }, (_, at) => `${at}\n`);
      for (const line of lines.slice(0, 999)) log.write(line);
      clock.advance(1500);
      expect(readFileSync(path, "latin1")).toBe("");
      if (end === "it is there") fetchEnd.mockReturnValue(false);
      if (end === "they are a thousand") log.write(lines.at(-1));
      else if (end === "the process ends") log.flush();
      else clock.advance(end === "it is there" ? 2 : 600);
      expect([readFileSync(path, "latin1"), log.lostLines]).toEqual([lines.join(""), 0]);
    } finally {
      fetchEnd.mockRestore();
      rmSync(folder, { recursive: true });
    }
  },
);
