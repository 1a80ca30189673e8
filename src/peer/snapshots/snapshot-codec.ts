// The two frames that carry a snapshot, and how they are read.
//
//   chunk      leader → follower   [term, run, index, term there, size, checksum, offset]   body: the file's bytes from `offset` on
//   progress   follower → leader   [term, run, state, offset]                               the follower has all before `offset`
//
// Every chunk is answered with progress. One without bytes is a question: where are you? The leader asks it at the
// beginning, on a new link, and when it has heard nothing for too long; what is sent from the answer on is a new *run*.
// An answer repeats the run of its question, so that those to lost or late chunks of an older run are not mistaken.

import { FieldReader } from "../header-codec.ts";
import type { HeaderField } from "../header-codec.ts";
import { snapshotBytesMax } from "./snapshot-file.ts";
import type { SnapshotId } from "./snapshot-file.ts";
import type { Term } from "../../raft/types.ts";

/** Most bytes in one chunk: a node does nothing else while it writes them. */
export const chunkBytesMax = 16 * 1024 * 1024;

/** The head of a chunk; its bytes are the frame's body. */
export interface SnapshotChunk {
  /** Of the leader that sends it. */
  readonly term: Term;
  readonly run: number;
  readonly id: SnapshotId;
  readonly offset: number;
}

const states = [
  /** Send what comes from `offset` on. */
  "receiving",
  /** Send nothing and ask again later: a snapshot, this one or another, is whole here and is being loaded. */
  "waiting",
  /** The snapshot has taken the place of the log here. */
  "installed",
  /** It is of no use here, or comes from a leader of the past. */
  "refused",
  /** It could not be stored, or was found damaged: nothing is left of it, and it had better not come again soon. */
  "failed",
] as const;

export type ProgressState = (typeof states)[number];

export interface SnapshotProgress {
  /** Those of the chunk that is answered. */
  readonly term: Term;
  readonly run: number;
  readonly state: ProgressState;
  readonly offset: number;
}

/** The header of a chunk. */
export function encodeChunk({ term, run, id, offset }: SnapshotChunk): HeaderField[] {
  return [term, run, id.index, id.term, id.sizeBytes, id.checksum, offset];
}

/** The chunk whose frame has `bodyBytes` bytes of the file, or what is wrong with it. */
export function decodeChunk(fields: readonly HeaderField[], bodyBytes: number): SnapshotChunk | string {
  const reader = new FieldReader(fields);
  const chunk: SnapshotChunk = {
    term: reader.count("term", 1),
    run: reader.count("run", 1),
    id: {
      index: reader.count("index", 1),
      term: reader.count("term of the snapshot", 1),
      sizeBytes: reader.integer("size", 1, snapshotBytesMax),
      checksum: reader.integer("checksum", 0, 0xffff_ffff),
    },
    offset: reader.integer("offset", 0, snapshotBytesMax),
  };
  reader.end();
  const { term, id, offset } = chunk;
  if (id.term > term) reader.fail("the snapshot's term is after the leader's");
  if (bodyBytes > chunkBytesMax) reader.fail(`${bodyBytes} bytes are too many`);
  if (offset + bodyBytes > id.sizeBytes) reader.fail(`bytes beyond the end at ${id.sizeBytes}`);
  return reader.error ?? chunk;
}

/** The header of a progress frame, which has no body. */
export function encodeProgress({ term, run, state, offset }: SnapshotProgress): HeaderField[] {
  return [term, run, states.indexOf(state), offset];
}

/** The progress in a frame, or what is wrong with it. */
export function decodeProgress(fields: readonly HeaderField[], bodyBytes: number): SnapshotProgress | string {
  const reader = new FieldReader(fields);
  const progress: SnapshotProgress = {
    term: reader.count("term", 1),
    run: reader.count("run", 1),
    state: states[reader.integer("state", 0, states.length - 1)]!,
    offset: reader.integer("offset", 0, snapshotBytesMax),
  };
  return reader.result(progress, bodyBytes);
}
