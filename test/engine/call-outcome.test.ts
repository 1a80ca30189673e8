import { expect, test } from "bun:test";
import { outcomeOf } from "../../src/engine/slots/call-outcome.ts";
import { crossShardErrors } from "../../src/resp/cross-shard-errors.ts";
import { shardErrors } from "../../src/resp/shard-errors.ts";

test.each([
  [shardErrors.slotMoved(7, "[::1]:6379"), { kind: "moved", slot: 7, address: "[::1]:6379" }],
  [shardErrors.slotMigrating(12), { kind: "migrating" }],
  [shardErrors.slotWaits, { kind: "unavailable" }],
  [crossShardErrors.keysLocked, { kind: "locked" }],
  [crossShardErrors.replyLost, { kind: "unknown" }],
  [crossShardErrors.scriptNeedsKey('a"\xff b', 3, null), { keys: [{ dbIndex: 3, key: 'a"\xff b' }] }],
  [crossShardErrors.scriptNeedsShards, { kind: "lacks-keys", keys: [] }],
  [crossShardErrors.reservedScriptError("MOVED 7 a:1"), { kind: "failed" }],
])("outcomeOf() decodes %j", (text, expected) => {
  expect(outcomeOf(`-${text}\r\n`)).toMatchObject({ ...expected, reply: `-${text}\r\n` });
});
