// A shard's slot table, remote shards and slot migrations, as numbers and texts for snapshots and digests; see
// shard-state/shard.ts.

import { ChangeRecord } from "../../shard-state/change-record.ts";
import type { IncomingStage, OutgoingStage } from "../../shard-state/migration.ts";
import { formatNodes, type ShardNode } from "../../shard-state/remote-shard.ts";
import { Shard } from "../../shard-state/shard.ts";
import { formatSlots, parseSlots, slotCount, type SlotRange } from "../../shard-state/slots.ts";
import type { PartReader, PartSteps, PartWriter } from "../../values/collections/collection.ts";
import { anyInteger, more } from "../../values/collections/collection.ts";
import type { Keyspace } from "../keyspace.ts";

const { MAX_SAFE_INTEGER } = Number;
/**
 * A shard that has left is written among the remote shards, with the highest possible `asOf`. So is a lost shard, with its
 * successor after its id.
 */
const departedAge = MAX_SAFE_INTEGER;
const nowhere = "0/0/-:0";
const outgoingStages: readonly OutgoingStage[] = ["copying", "fenced", "released", "cancelled"];
const incomingStages: readonly IncomingStage[] = ["staging", "accepted", "refused"];

/** Writes nothing for an unsharded cluster. Pauses after every few texts. */
export function* writeShard({ shard }: Keyspace, writer: PartWriter): Generator<void, void, void> {
  if (shard === null) return;
  writer.text(shard.id);
  writer.text(shard.shardedClusterId);
  const runs = shard.table.runs();
  writer.number(runs.length);
  for (const { last, owner, epoch, settledEpoch } of runs) {
    writer.number(last);
    writer.number(epoch);
    writer.number(settledEpoch);
    writer.text(owner);
    yield;
  }
  writer.number(shard.remoteShards.size + shard.departed.size + shard.lost.size);
  for (const [id, { successor, nodes }] of shard.lost) {
    writer.number(departedAge);
    writer.text(`${id} ${successor}`);
    writer.text(formatNodes(nodes));
    yield;
  }
  for (const id of shard.departed) {
    writer.number(departedAge);
    writer.text(id);
    writer.text(nowhere);
    yield;
  }
  for (const [id, { asOf, nodes }] of shard.remoteShards) {
    writer.number(asOf);
    writer.text(id);
    writer.text(formatNodes(nodes));
    yield;
  }
  yield* writeOutgoing(shard, writer);
  yield* writeIncoming(shard, writer);
}

function* writeOutgoing({ outgoingMigrations }: Shard, writer: PartWriter): Generator<void, void, void> {
  writer.number(outgoingMigrations.size);
  for (const {
    id,
    target,
    slots,
    epoch,
    begunMs,
    changedMs,
    stage,
    isGivenUp,
    changes,
  } of outgoingMigrations.values()) {
    writer.number(epoch);
    writer.number(begunMs);
    writer.number(changedMs);
    writer.number(outgoingStages.indexOf(stage));
    writer.number(isGivenUp ? 1 : 0);
    writer.text(id);
    writer.text(target);
    yield;
    writer.number(changes.size);
    writer.text(formatSlots(slots));
    yield;
    for (const { dbIndex, key, revision } of changes.after(0)) {
      writer.number(dbIndex);
      writer.number(revision);
      writer.number(key === null ? 1 : 0);
      writer.text(key ?? "");
      yield;
    }
  }
}

function* writeIncoming({ incomingMigrations }: Shard, writer: PartWriter): Generator<void, void, void> {
  writer.number(incomingMigrations.size);
  for (const {
    id,
    source,
    slots,
    epoch,
    begunMs,
    changedMs,
    stage,
    pieces,
    progress,
  } of incomingMigrations.values()) {
    writer.number(epoch);
    writer.number(begunMs);
    writer.number(changedMs);
    writer.number(incomingStages.indexOf(stage));
    writer.text(id);
    writer.text(source);
    yield;
    writer.number(pieces.length);
    writer.text(formatSlots(slots));
    writer.text(progress);
    yield;
    for (const texts of pieces) {
      writer.number(texts.length);
      for (const text of texts) {
        writer.text(text);
        yield;
      }
    }
  }
}

/** Reads what `writeShard` wrote into a keyspace without a shard. */
export function* readShard(begin: PartReader, keyspace: Keyspace): PartSteps<void> {
  const shard = new Shard(begin.text(), begin.text());
  let reader = begin;
  let first = 0;
  for (let count = reader.integer("count of slot runs", 1, slotCount); count > 0; count--) {
    reader = yield* more(reader);
    const last = reader.integer("slot", first, slotCount - 1);
    const epoch = anyInteger(reader, "epoch");
    const settledEpoch = anyInteger(reader, "epoch");
    shard.table.setRun({ first, last, owner: reader.text(), epoch, settledEpoch });
    first = last + 1;
  }
  reader = yield* more(reader);
  for (let count = reader.integer("count of shards", 0, MAX_SAFE_INTEGER); count > 0; count--) {
    reader = yield* more(reader);
    const asOf = anyInteger(reader, "age of gossip");
    const id = reader.text();
    const nodes = reader.text();
    const [lostId = "", successor] = id.split(" ");
    const listed = nodes.split(",").map((node) => nodeIn(node, reader));
    if (asOf === departedAge && nodes === nowhere) shard.departed.add(id);
    else if (asOf === departedAge && successor !== undefined)
      shard.lost.set(lostId, { successor, nodes: listed });
    else shard.remoteShards.set(id, { asOf, nodes: listed });
  }
  reader = yield* readOutgoing(yield* more(reader), shard);
  yield* readIncoming(yield* more(reader), shard);
  keyspace.shard = shard;
}

function* readOutgoing(first: PartReader, shard: Shard): PartSteps<PartReader> {
  let reader = first;
  for (let count = reader.integer("count of slot migrations", 0, MAX_SAFE_INTEGER); count > 0; count--) {
    reader = yield* more(reader);
    const epoch = anyInteger(reader, "epoch");
    const begunMs = anyInteger(reader, "time");
    const times = { begunMs, changedMs: anyInteger(reader, "time") };
    const stage = outgoingStages[reader.integer("stage", 0, outgoingStages.length - 1)] ?? "copying";
    const isGivenUp = reader.integer("flag", 0, 1) === 1;
    const id = reader.text();
    const target = reader.text();
    reader = yield* more(reader);
    let changeCount = reader.integer("count of changes", 0, MAX_SAFE_INTEGER);
    const slots = readSlots(reader);
    const changes = new ChangeRecord();
    for (; changeCount > 0; changeCount--) {
      reader = yield* more(reader);
      const dbIndex = reader.integer("database", 0, keyspaceDatabasesMax);
      const revision = anyInteger(reader, "revision");
      const isEmptied = reader.integer("flag", 0, 1) === 1;
      const key = reader.text();
      if (isEmptied) changes.recordEmptied(dbIndex, revision);
      else changes.record(dbIndex, key, revision);
    }
    shard.addOutgoing({ id, target, slots, epoch, ...times, stage, isGivenUp, changes });
  }
  return reader;
}

function* readIncoming(first: PartReader, shard: Shard): PartSteps<void> {
  let reader = first;
  for (let count = reader.integer("count of slot migrations", 0, MAX_SAFE_INTEGER); count > 0; count--) {
    reader = yield* more(reader);
    const epoch = anyInteger(reader, "epoch");
    const begunMs = anyInteger(reader, "time");
    const times = { begunMs, changedMs: anyInteger(reader, "time") };
    const stage = incomingStages[reader.integer("stage", 0, incomingStages.length - 1)] ?? "staging";
    const id = reader.text();
    const source = reader.text();
    reader = yield* more(reader);
    let pieceCount = reader.integer("count of pieces", 0, MAX_SAFE_INTEGER);
    const slots = readSlots(reader);
    const progress = reader.text();
    const pieces: string[][] = [];
    for (; pieceCount > 0; pieceCount--) {
      reader = yield* more(reader);
      const texts: string[] = [];
      for (let left = reader.integer("count of texts", 1, MAX_SAFE_INTEGER); left > 0; left--) {
        reader = yield* more(reader);
        texts.push(reader.text());
      }
      pieces.push(texts);
    }
    shard.incomingMigrations.set(id, { id, source, slots, epoch, ...times, stage, pieces, progress });
  }
}

const keyspaceDatabasesMax = 255;

/** One node as `formatNodes` writes it. `parseNodes` takes only digits, but a number of many digits is written with an exponent. */
function nodeIn(text: string, reader: PartReader): ShardNode {
  const [, id, tlsPort, address] = /^([^/]+)\/([^/]+)\/(.+:\d+)$/.exec(text) ?? [];
  if (address === undefined) throw reader.damage("a shard without nodes");
  return { id: Number(id), tlsPort: Number(tlsPort), address };
}

function readSlots(reader: PartReader): readonly SlotRange[] {
  const slots = parseSlots(reader.text());
  if (slots === null) throw reader.damage("a slot migration without slots");
  return slots;
}
