import { expect, test } from "bun:test";
import { ChangeBuffer } from "../../src/server/messaging/change-buffer.ts";

test("a reader is told when more than 16 MB of changes have pushed out those that it had not read", () => {
  let revision = 0;
  const buffer = new ChangeBuffer({
    clock: { after: () => ({ cancel: () => undefined }), endOfTurn: (callback) => callback() },
    runId: "run",
    revision: () => revision,
    index: () => 0,
    filledAfter: () => ({ revision: 0, index: 0 }),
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

test("a reader that continues at another replica gets each event once, also one that has not moved the revision", () => {
  const clock = { after: () => ({ cancel: () => undefined }), endOfTurn: (callback) => callback() };
  const options = {
    clock,
    revision: () => 7,
    index: () => 3,
    filledAfter: () => ({ revision: 0, index: 0 }),
    readersChanged: () => undefined,
  };
  const [one, other] = ["one", "other"].map((runId) => new ChangeBuffer({ ...options, runId }));
  let cursor = { bufferId: "one", count: 0, revision: 6 };
  const heard = [];
  const readFrom = (buffer) =>
    buffer.read(cursor, (batch) => {
      ({ cursor } = batch);
      heard.push(...batch.changes.flatMap(({ texts }) => texts));
    });
  one.add(["rpush"]);
  one.add(["first ltrim"], "logged");
  readFrom(one);
  other.add(["rpush"]);
  readFrom(other);
  other.add(["first ltrim"], "logged");
  other.add(["second ltrim"], "logged");
  readFrom(other);
  expect(heard).toEqual(["rpush", "first ltrim", "second ltrim"]);
});

test("a replica that has restarted within a revision numbers its events as the others do", () => {
  const clock = { after: () => ({ cancel: () => undefined }), endOfTurn: (callback) => callback() };
  let index = 1;
  const options = { clock, revision: () => 7, index: () => index, readersChanged: () => undefined };
  const restarted = new ChangeBuffer({
    ...options,
    runId: "one",
    filledAfter: () => ({ revision: 7, index: 3 }),
  });
  const other = new ChangeBuffer({
    ...options,
    runId: "other",
    filledAfter: () => ({ revision: 0, index: 0 }),
  });
  for (; index < 4; index++) other.add([`ltrim ${index}`], "logged");
  for (const buffer of [restarted, other]) buffer.add(["ltrim 4"], "logged");
  let cursor;
  restarted.read({ bufferId: "", count: 0, revision: 0 }, (batch) => ({ cursor } = batch));
  index++;
  other.add(["ltrim 5"], "logged");
  let next;
  other.read(cursor, (batch) => (next = batch));
  expect([next.isComplete, next.changes.map(({ texts }) => texts[0])]).toEqual([true, ["ltrim 5"]]);
});
