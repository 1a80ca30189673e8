import { expect, spyOn, test } from "bun:test";
import { skip } from "../../src/cli/skip.ts";
import { errors } from "../../src/resp/errors.ts";
import { FakeNode } from "./fake-node.ts";

/** Runs `vlot skip` on a halted node whose role is each of `roles` in turn, and which answers RAFT.SKIP with each of `replies`. */
async function skipped(roles, replies) {
  const node = new FakeNode(([command]) => {
    if (command === "RAFT.SKIP") return `${replies.shift()}\r\n`;
    if (command !== "INFO") return "+OK\r\n";
    const role = roles.length > 1 ? roles.shift() : roles[0];
    const halt = "raft_halted:yes\r\nraft_halted_index:7\r\nraft_halted_position:1";
    const text = `# raft_general\r\nraft_state:up\r\nraft_role:${role}\r\n${halt}\r\n`;
    return `$${text.length}\r\n${text}\r\n`;
  });
  const output = [spyOn(console, "log"), spyOn(console, "error")].map((spy) =>
    spy.mockReturnValue(undefined),
  );
  try {
    const status = await skip([`127.0.0.1:${node.address.port}`, "--yes"], {});
    return { status, attempts: node.asked.filter((line) => line.startsWith("RAFT.SKIP")).length };
  } finally {
    for (const spy of output) spy.mockRestore();
    node.stop();
  }
}

test("skip() retries while the leader hands over", async () => {
  const replies = [`-${errors.transferInProgress}`, `-${errors.notLeader}`, "+OK"];
  expect(await skipped(["leader"], replies)).toEqual({ status: 0, attempts: 3 });
});

test("skip() waits for the election of a leader", async () => {
  expect(await skipped(["candidate", "leader"], ["+OK"])).toEqual({ status: 0, attempts: 1 });
});

test("skip() does not repeat a command whose outcome is unknown", async () => {
  expect(await skipped(["leader"], [`-${errors.timeoutNoReply}`, "+OK"])).toEqual({ status: 1, attempts: 1 });
});
