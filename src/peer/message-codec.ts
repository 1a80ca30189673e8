// Raft messages as frames: which frame type each kind has, which fields its header holds, and the proof that what comes
// in is one. It knows ranges, not Raft's rules; the entries of AppendEntries are opaque bytes in the frame's body.

import { unreachable } from "../base/assert.ts";
import type {
  AppendEntries,
  AppendEntriesResponse,
  Entry,
  InstallSnapshot,
  Message,
  RequestVote,
  RequestVoteResponse,
  TimeoutNow,
} from "../raft/types.ts";
import { nodeIdMax } from "../raft/types.ts";
import { frameType } from "./frame.ts";
import type { FrameType } from "./frame.ts";
import { FieldReader } from "./header-codec.ts";
import type { HeaderField } from "./header-codec.ts";

/** A log record is longer than this, so a body of n bytes holds fewer than n / recordBytesMin entries. */
const recordBytesMin = 16;
const noEntries: readonly Entry[] = [];

/** What travels as one frame: every message but a snapshot. */
export type FramedMessage = Exclude<Message, InstallSnapshot>;

/** The type of the frame in which `message` travels. */
export function frameTypeOf(message: FramedMessage): FrameType {
  switch (message.kind) {
    case "AppendEntries":
      return frameType.appendEntries;
    case "AppendEntriesResponse":
      return frameType.appendEntriesResponse;
    case "RequestVote":
      return frameType.requestVote;
    case "RequestVoteResponse":
      return frameType.requestVoteResponse;
    case "TimeoutNow":
      return frameType.timeoutNow;
    default:
      return unreachable(message);
  }
}

/** The header of `message`; every kind starts with from, to, term. */
export function encodeMessage(message: FramedMessage): HeaderField[] {
  const { from, to, term } = message;
  switch (message.kind) {
    case "AppendEntries": {
      const { prevLogIndex, prevLogTerm, lastEntryIndex, leaderCommit, round, promiseMs, leaseEndMs } =
        message;
      const fields = [from, to, term, prevLogIndex, prevLogTerm, lastEntryIndex, leaderCommit, round];
      if (promiseMs !== undefined && leaseEndMs !== undefined) fields.push(promiseMs, leaseEndMs);
      return fields;
    }
    case "AppendEntriesResponse": {
      const { success, matchIndex, rejectedIndex, hintIndex, hintTerm, round, full, leaseEndMs, diskMs } =
        message;
      // A header has no space for another field, and a response with a capacity is a success, which has no hint.
      const index = message.capacityBytes ?? hintIndex;
      const hinted = message.unusedTierBytes ?? hintTerm;
      const fields = [from, to, term, success, matchIndex, rejectedIndex, index, hinted, round, full];
      if (message.memoryBytes !== undefined) {
        const { growthBytes = noGrowthLimit, loading, memoryBytes } = message;
        return [...fields, leaseEndMs ?? 0, diskMs ?? 0, loading === true, growthBytes, memoryBytes];
      }
      if (message.growthBytes !== undefined)
        return [...fields, leaseEndMs ?? 0, diskMs ?? 0, message.loading === true, message.growthBytes];
      if (message.loading === true) return [...fields, leaseEndMs ?? 0, diskMs ?? 0, true];
      return diskMs === undefined ? withLast(fields, leaseEndMs) : [...fields, leaseEndMs ?? 0, diskMs];
    }
    case "RequestVote":
      return withLast(
        [
          from,
          to,
          term,
          message.preVote,
          message.lastLogIndex,
          message.lastLogTerm,
          message.leadershipTransfer,
        ],
        message.releasedMs,
      );
    case "RequestVoteResponse":
      return [from, to, term, message.preVote, message.voteGranted];
    case "TimeoutNow":
      return withLast([from, to, term], message.releasedMs);
    default:
      return unreachable(message);
  }
}

/** Fields that older builds do not know stand at the end, and only while there is something to say. */
function withLast(fields: HeaderField[], last: number | undefined): HeaderField[] {
  if (last !== undefined) fields.push(last);
  return fields;
}

/**
 * The message in a frame of one of the message types, or what is wrong with it. AppendEntries comes without its entries:
 * `entries` is empty and the body holds the records of `(prevLogIndex, lastEntryIndex]`, at least one byte of them
 * exactly when that range is not empty.
 */
export function decodeMessage(
  type: number,
  fields: readonly HeaderField[],
  bodyBytes: number,
): FramedMessage | string {
  const reader = new FieldReader(fields);
  const message = readMessage(type, reader, bodyBytes);
  if (message === null) return `frame type ${type} is not a message`;
  reader.end();
  return reader.error ?? message;
}

function readMessage(type: number, reader: FieldReader, bodyBytes: number): FramedMessage | null {
  if (type !== frameType.appendEntries && bodyBytes > 0) reader.fail("unexpected frame body");
  switch (type) {
    case frameType.appendEntries:
      return readAppendEntries(reader, bodyBytes);
    case frameType.appendEntriesResponse:
      return readAppendEntriesResponse(reader);
    case frameType.requestVote:
      return readRequestVote(reader);
    case frameType.requestVoteResponse:
      return readRequestVoteResponse(reader);
    case frameType.timeoutNow:
      return readTimeoutNow(reader);
    default:
      return null;
  }
}

// Object literals evaluate their properties in order, so the order below is the order on the wire.

function readAppendEntries(reader: FieldReader, bodyBytes: number): AppendEntries {
  const message: AppendEntries = {
    kind: "AppendEntries",
    from: readNodeId(reader, "from"),
    to: readNodeId(reader, "to"),
    term: reader.count("term", 1),
    prevLogIndex: reader.count("prevLogIndex"),
    prevLogTerm: reader.count("prevLogTerm"),
    lastEntryIndex: reader.count("lastEntryIndex"),
    entries: noEntries,
    leaderCommit: reader.count("leaderCommit"),
    round: reader.count("round"),
  };
  const entryCount = message.lastEntryIndex - message.prevLogIndex;
  if (entryCount < 0) reader.fail("lastEntryIndex is before prevLogIndex");
  else if (entryCount * recordBytesMin > bodyBytes) {
    reader.fail(`${bodyBytes} bytes cannot hold ${entryCount} entries`);
  } else if (entryCount === 0 && bodyBytes > 0) reader.fail("records in a heartbeat");
  if (message.prevLogTerm > message.term) reader.fail("prevLogTerm is after term");
  if (!reader.hasMore) return message;
  const promiseMs = reader.count("promiseMs");
  return { ...message, promiseMs, leaseEndMs: reader.count("leaseEndMs") };
}

/** Takes the place of `growthBytes` in a message that has only the field after it. */
const noGrowthLimit = Number.MAX_SAFE_INTEGER;

function readAppendEntriesResponse(reader: FieldReader): AppendEntriesResponse {
  const message: AppendEntriesResponse = {
    kind: "AppendEntriesResponse",
    from: readNodeId(reader, "from"),
    to: readNodeId(reader, "to"),
    term: reader.count("term"),
    success: reader.boolean("success"),
    matchIndex: reader.count("matchIndex"),
    rejectedIndex: reader.count("rejectedIndex"),
    hintIndex: reader.count("hintIndex"),
    hintTerm: reader.count("hintTerm"),
    round: reader.count("round"),
    full: reader.boolean("full"),
  };
  if (!reader.hasMore) return message;
  const leaseEndMs = reader.count("leaseEndMs");
  if (!reader.hasMore) return { ...message, leaseEndMs };
  const diskMs = reader.count("diskMs");
  const isLoading = reader.hasMore && reader.boolean("loading");
  const growthBytes = reader.hasMore ? reader.count("growthBytes") : noGrowthLimit;
  const growth = growthBytes === noGrowthLimit ? null : { growthBytes };
  const memory = reader.hasMore ? { memoryBytes: reader.count("memoryBytes") } : null;
  const hasCapacity = memory !== null && message.success && message.hintIndex > 0;
  const capacity = hasCapacity ? { hintIndex: 0, capacityBytes: message.hintIndex } : null;
  const tier =
    hasCapacity && message.hintTerm > 0 ? { hintTerm: 0, unusedTierBytes: message.hintTerm } : null;
  const loading = isLoading ? ({ loading: true } as const) : null;
  return { ...message, leaseEndMs, diskMs, ...loading, ...growth, ...memory, ...capacity, ...tier };
}

function readRequestVote(reader: FieldReader): RequestVote {
  return {
    kind: "RequestVote",
    from: readNodeId(reader, "from"),
    to: readNodeId(reader, "to"),
    term: reader.count("term", 1),
    preVote: reader.boolean("preVote"),
    lastLogIndex: reader.count("lastLogIndex"),
    lastLogTerm: reader.count("lastLogTerm"),
    leadershipTransfer: reader.boolean("leadershipTransfer"),
    ...(reader.hasMore ? { releasedMs: reader.count("releasedMs") } : null),
  };
}

function readRequestVoteResponse(reader: FieldReader): RequestVoteResponse {
  return {
    kind: "RequestVoteResponse",
    from: readNodeId(reader, "from"),
    to: readNodeId(reader, "to"),
    term: reader.count("term"),
    preVote: reader.boolean("preVote"),
    voteGranted: reader.boolean("voteGranted"),
  };
}

function readTimeoutNow(reader: FieldReader): TimeoutNow {
  return {
    kind: "TimeoutNow",
    from: readNodeId(reader, "from"),
    to: readNodeId(reader, "to"),
    term: reader.count("term", 1),
    ...(reader.hasMore ? { releasedMs: reader.count("releasedMs") } : null),
  };
}

function readNodeId(reader: FieldReader, name: string): number {
  return reader.integer(name, 1, nodeIdMax);
}
