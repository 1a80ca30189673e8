// A slot migration, as the logs of its source and its target record it.
//
//   source:  copying ──FENCE──► fenced ──RELEASE──► released ──END──►        target:  staging ──ACCEPT──► accepted ──FORGET──►
//               └──CANCEL──► cancelled ◄──LIFT──┘  └──END──►                             └──REFUSE──► refused ──FORGET──►
//
// The target's log decides the outcome. The target forgets its decision only after the source has acted on it.

import type { ChangeRecord } from "./change-record.ts";
import type { ShardId } from "./slot-table.ts";
import type { SlotRange } from "./slots.ts";

export type OutgoingStage = "copying" | "fenced" | "released" | "cancelled";
export type IncomingStage = "staging" | "accepted" | "refused";

interface Migration {
  /** Unique; chosen by the source. */
  readonly id: string;
  readonly slots: readonly SlotRange[];
  /** Higher than any earlier epoch of these slots. The target's ACCEPT gives them `epoch + 1`. */
  readonly epoch: number;
  /** When the migration began and when its stage last changed, by the log's clock, in milliseconds since 1970. */
  readonly begunMs: number;
  changedMs: number;
  /** How long no shard served the slots; set when the fence ends. Not replicated. */
  pausedMs?: number;
}

/** The source's state of a migration. */
export interface OutgoingMigration extends Migration {
  readonly target: ShardId;
  stage: OutgoingStage;
  /** Cancellation was requested. Once the slots are fenced the source must ask the target, which may have accepted already. */
  isGivenUp: boolean;
  readonly changes: ChangeRecord;
}

/** The target's state of a migration. */
export interface IncomingMigration extends Migration {
  readonly source: ShardId;
  stage: IncomingStage;
  /** The pieces received so far, each as the texts that the source encoded; empty once the migration is decided. */
  readonly pieces: (readonly string[])[];
  /** Where the source continues after these pieces (progress.ts); "" at the beginning. */
  progress: string;
}

/** A finished migration, kept for status queries. */
export interface PastMigration extends Omit<Migration, "epoch"> {
  readonly source: ShardId;
  readonly target: ShardId;
  readonly isDone: boolean;
}

/** The status of a migration as its target reports it. */
export interface IncomingStatus {
  /** `unready`: the target cannot take the slots now. `gone`: decided, and forgotten because the source has acted on the decision. */
  readonly stage: IncomingStage | "unready" | "gone";
  readonly pieceCount: number;
  readonly progress: string;
}
