import { expect, test } from "bun:test";
import { ChangeBuffer } from "../../src/server/messaging/change-buffer.ts";

test("a reader is told when more than 16 MB of changes have pushed out those that it had not read", () => {
  let revision = 0;
  const buffer = new ChangeBuffer({
    clock: { after: () => ({ cancel: () => undefined }), endOfTurn: (callback) => callback() },
    runId: "run",
    revision: () => revision,
    filledAfter: () => 0,
    readersChanged: () => undefined,
  });
  const megabyte = "x".repeat(1024 * 1024);
  const isCompleteAfter = (count) => {
    for (; revision < count; buffer.add([megabyte])) revision++;
    let isComplete;
    buffer.read({ bufferId: "run", count: 0, revision: 0 }, (batch) => ({ isComplete } = batch));
    return isComplete;
  };
  expect([isCompleteAfter(15), isCompleteAfter(16)]).toEqual([true, false]);
});
