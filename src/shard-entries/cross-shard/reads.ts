// What a coordinator reads from a shard without a log entry. Like any command, each of these waits while its keys are locked.

import type { UsedKeys } from "../../engine/shard-facts.ts";
import { hasChanged } from "../../engine/transactions/watch-tokens.ts";
import { markOf, mayHaveChanged } from "../../keyspace/key-marks.ts";
import { errors } from "../../resp/errors.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { type Pins, slotOfKey } from "../../shard-state/pins.ts";
import type { Shard } from "../../shard-state/shard.ts";
import { type DataCommand, dataCommand } from "../../engine/command.ts";
import { permitsRead } from "./gateway-rules.ts";
import { type Opening, openingWriter, readOpening, readUsedKeys, requestWriter } from "./messages.ts";
import { answerTexts, readFacts, refusalOfOpening, runCalls, usedKeysIn } from "./parts.ts";
import { type NamedKey, TextReader, TextWriter } from "../../engine/slots/text-lists.ts";
import { readPipeline } from "./pipelined-scripts.ts";

/** The reply to the first round of a read. */
export interface ReadResult {
  /** Null if a watched key has changed. Too few if a script of a pipeline cannot run without locks. */
  readonly replies: readonly string[] | null;
  /** The state that was read, for `validateArgs`. */
  readonly position: readonly string[];
}

/** The RAFT.READ of the first round. */
export function readArgs(opening: Opening): readonly string[] {
  return openingWriter(read.name, 0, opening).texts;
}

/** Reads the reply of RAFT.READ. */
export function readResultOf(reader: TextReader): ReadResult {
  const position = reader.textList();
  return { position, replies: reader.flag() ? reader.textList() : null };
}

const read = dataCommand({
  ...readFacts,
  name: "raft.read",
  summary: "Internal: runs one shard's part of a cross-shard read.",
  followsEviction: true,
  runsOthers: true,
  usedKeys: usedKeysIn,
  permitsGateway: permitsRead,
  run(context, args) {
    const { keyspace, reply } = context;
    const { shard, revision } = keyspace;
    const reader = new TextReader(args, 2);
    const opening = readOpening(reader);
    const { keys, watched, calls, isPipeline, protocol } = opening;
    if (shard === null) return reply.error(shardErrors.notOneOfSeveral);
    const refusal = reader.isValid ? refusalOfOpening(context, opening) : errors.syntax;
    if (refusal !== null) return reply.error(refusal);
    const existing = keys.map(({ dbIndex, key }) => (markOf(keyspace, dbIndex, key).exists ? "1" : "0"));
    // Builds before 0.15 have a time in the second place, and take this position for a change.
    const position = [revision, `=${existing.join("")}`, epochSumOf(shard, keyspace.pins, keys)].map(String);
    const writer = new TextWriter().textList(position);
    if (watched.some((key) => hasChanged(keyspace, key))) writer.flag(false);
    else writer.flag(true).textList((isPipeline ? readPipeline : runCalls)(context, calls, protocol));
    answerTexts(reply, writer.texts);
  },
});

/** The reply is 1 if none of the keys has changed since `position`, and else 0. */
export function validateArgs(used: UsedKeys, position: readonly string[]): readonly string[] {
  return [...requestWriter(validate.name, 0, used).texts, ...position];
}

const validate = dataCommand({
  ...readFacts,
  name: "raft.validate",
  summary: "Internal: tells whether keys have changed since they were read.",
  complexity: "O(N) with N keys",
  usedKeys: usedKeysIn,
  permitsGateway: () => true,
  run({ keyspace, reply }, args) {
    const { shard } = keyspace;
    const reader = new TextReader(args, 2);
    const { keys } = readUsedKeys(reader);
    const [revision, existing, epochSum] = [reader.number(), reader.text(), reader.number()];
    const isValid = reader.isValid && shard !== null && epochSumOf(shard, keyspace.pins, keys) === epochSum;
    const isChanged = ({ dbIndex, key }: NamedKey, at: number): boolean =>
      mayHaveChanged(keyspace, dbIndex, key, { revision, exists: existing[at + 1] === "1" });
    reply.integer(isValid && existing.startsWith("=") && !keys.some(isChanged) ? 1 : 0);
  },
});

/** It grows whenever one of the slots migrates, and changes with the pins. */
function epochSumOf({ table }: Shard, pins: Pins, keys: readonly NamedKey[]): number {
  const epochs = keys.map(({ dbIndex, key }) => table.epochOf(slotOfKey(pins, dbIndex, key)) % 2 ** 32);
  return epochs.reduce((sum, epoch) => (sum + epoch) % 2 ** 52, (pins.epoch % 2 ** 12) * 2 ** 40);
}

export const crossShardReadCommands: readonly DataCommand[] = [read, validate];
