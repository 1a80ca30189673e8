// The stream of commands that Redis replicas read. Its position is replicated state: every node encodes the same bytes at the same
// offsets, so a Redis replica can continue at any node. How many of those bytes a node keeps is its own matter.
//
// One replication id names one history. After a change that the stream cannot describe, `Keyspace.replicationStream` is set to null.
// The next PSYNC then starts a stream with a new id, and all Redis replicas need a full sync.

import {
  more,
  type PartReader,
  type PartSteps,
  type PartWriter,
} from "../../values/collections/collection.ts";
import { databaseCount } from "../database-count.ts";
import type { Keyspace } from "../keyspace.ts";
import { Backlog } from "./backlog.ts";

/** The Redis replicas of one node, as the stream sees them. */
export interface StreamReaders {
  /** The oldest offset that is still to be sent; Infinity for none. */
  readonly neededOffset: number;
  /** Bytes were appended. Called while an entry is applied, so it must be cheap. */
  appended(): void;
}

/** One history: it lasts from its first RAFT.STREAM entry until it ends, and is never started again. */
export class ReplicationStream {
  /** 40 hex digits. */
  readonly id: string;
  readonly backlog: Backlog;
  /** The database of the last SELECT; -1 before the first. */
  dbIndex = -1;
  /** By the replicated clock: when the stream ends unless it is renewed, and when its last PING was written. */
  keptUntilMs = 0;
  pingedAtMs = 0;
  /** Not replicated. */
  readers: StreamReaders | null = null;

  constructor(id: string, offset = 0, checksum = 0) {
    this.id = id;
    this.backlog = new Backlog(offset, checksum);
  }

  /** How many bytes the stream has had. */
  get offset(): number {
    return this.backlog.endOffset;
  }

  /** Appends a command, after a SELECT if it needs one. */
  append(dbIndex: number, args: readonly string[]): void {
    if (dbIndex !== this.dbIndex) {
      this.dbIndex = dbIndex;
      this.backlog.append(["SELECT", String(dbIndex)]);
    }
    this.appendForAnyDatabase(args);
  }

  appendForAnyDatabase(args: readonly string[]): void {
    this.backlog.append(args);
    this.readers?.appended();
  }

  /** Frees what is older than the newest `keptBytes`, unless it is still to be sent. */
  trim(keptBytes: number): void {
    this.backlog.discardBefore(Math.min(this.offset - keptBytes, this.readers?.neededOffset ?? Infinity));
  }
}

/** Writes the stream's position, for a snapshot or a digest. */
export function* writeStreamPosition(
  { replicationStream: stream }: Keyspace,
  writer: PartWriter,
): Generator<void, void, void> {
  if (stream === null) return;
  writer.text(stream.id);
  writer.number(stream.offset);
  writer.number(stream.backlog.checksum);
  writer.number(stream.dbIndex);
  writer.number(stream.keptUntilMs);
  writer.number(stream.pingedAtMs);
  yield;
}

/** Reads what `writeStreamPosition` wrote. The backlog starts empty. */
export function* readStreamPosition(first: PartReader, keyspace: Keyspace): PartSteps<void> {
  const reader = yield* more(first);
  const stream = new ReplicationStream(
    reader.text(),
    reader.integer("replication offset", 0, Number.MAX_SAFE_INTEGER),
    reader.integer("checksum", 0, 0xffff_ffff),
  );
  stream.dbIndex = reader.integer("database", -1, databaseCount - 1);
  stream.keptUntilMs = reader.integer("time", 0, Number.MAX_SAFE_INTEGER);
  stream.pingedAtMs = reader.integer("time", 0, Number.MAX_SAFE_INTEGER);
  keyspace.replicationStream = stream;
}
