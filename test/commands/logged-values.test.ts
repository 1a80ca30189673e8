// The logs of commands keep the start of a large value, and make no string of the whole.

import { expect, test } from "bun:test";
import { ArgumentViews } from "../../src/base/argument-views.ts";
import { ByteRange } from "../../src/base/byte-range.ts";
import { allCommands } from "../../src/commands/all-commands.ts";
import { serveTests } from "./serving-each.ts";

const { ask, serving } = serveTests({ config: ["slowlog-log-slower-than", "1000000"] });
const logged = async (log) => (await ask("COMMANDLOG", "GET", "-1", log)).map((entry) => entry[3][2]);

test("a slow and large SET is logged without a copy of its value", async () => {
  const value = Buffer.alloc(2_000_000, "x");
  const call = {
    command: allCommands.find(({ name }) => name === "set"),
    views: ArgumentViews.of(["SET", "k", new ByteRange().set(value, 0, value.length)]),
    tookMs: 2000,
    get args() {
      throw new Error("the arguments have become strings");
    },
  };
  const caller = { address: "", name: "" };
  const { statistics } = serving.server;
  statistics.called(caller, call, call.tookMs);
  statistics.noteSlow(caller, call);
  const wait = { totalMs: 60_000, diskMs: 60_000, networkMs: 0, processorMs: 0, nodeId: 0 };
  statistics.slowCommands.recordWait(caller, call, wait);
  statistics.traffic.record(caller, call, value.length, 5);
  const shown = `${"x".repeat(128)}... (1999872 more bytes)`;
  expect(await logged("slow")).toEqual([shown, shown, shown]);
  expect(await logged("large-request")).toEqual([shown]);
});
