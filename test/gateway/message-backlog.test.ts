import { expect, test } from "bun:test";
import { MessageBacklog } from "../../src/gateway/service/message-backlog.ts";

function backlogOf(...messages) {
  const backlog = new MessageBacklog();
  for (const [index, kind, text] of messages) backlog.add({ index, kind, channel: "c", text });
  return backlog;
}

const textsAfter = (backlog, index) => Array.from(backlog.after(index), ({ text }) => text).join("");

test("after() begins behind all messages of an entry", () => {
  const backlog = backlogOf([3, "channel", "a"], [3, "event", "b"], [5, "shard", "c"]);
  expect([0, 3, 4, 5].map((index) => textsAfter(backlog, index))).toEqual(["abc", "c", "c", ""]);
});

test("an entry that has lost only some of its messages counts as missing, for those who want that kind", () => {
  const backlog = backlogOf([3, "channel", "a"], [3, "event", "b"], [5, "shard", "c"]);
  backlog.trim(5, 250);
  expect(textsAfter(backlog, 0)).toBe("bc");
  expect([backlog.isCompleteAfter(2, "all"), backlog.isCompleteAfter(3, "all")]).toEqual([false, true]);
  expect(backlog.isCompleteAfter(0, "local")).toBe(true);
});

test("trim() keeps the messages of an entry that is still being applied", () => {
  const backlog = backlogOf([3, "event", "a"], [4, "event", "b"], [5, "event", "c"]);
  backlog.trim(4, 0);
  expect([textsAfter(backlog, 0), backlog.isCompleteAfter(3, "local")]).toEqual(["c", false]);
});
