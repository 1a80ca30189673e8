import { expect, test } from "bun:test";
import { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { Defragmentation } from "../../../src/node/replica/defragmentation.ts";

test("memory of a database that was emptied comes back piece by piece, without another tick", () => {
  const keyspace = new Keyspace(1);
  for (let at = 0; at < 50_000; at++) keyspace.db(0).set(`key:${at}`, "x".repeat(at % 1000));
  keyspace.db(0).clear();
  const pending: (() => void)[] = [];
  const clock = {
    after(_delayMs: number, callback: () => void) {
      pending.push(callback);
      return { cancel: () => undefined };
    },
  };
  const defragmentation = new Defragmentation(clock, () => keyspace);
  defragmentation.tick();
  // One more tick changes nothing while it is at work.
  defragmentation.tick();
  let steps = 0;
  for (; pending.length > 0; steps++) {
    expect(pending).toHaveLength(1);
    pending.pop()!();
  }
  expect(steps).toBeGreaterThan(1);
  expect(keyspace.defragment()).toBe(false);
});
