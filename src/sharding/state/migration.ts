// A move of slots from one shard to another, as each of the two has it in its log.
//
//   source:  copying ──FENCE──► fenced ──RELEASE──► released ──END──►        target:  staging ──ACCEPT──► accepted ──FORGET──►
//               └──CANCEL──► cancelled ◄──LIFT──┘  └──END──►                             └──REFUSE──► refused ──FORGET──►
//
// Whatever the target's log says last is the decision. It forgets that only when the source has acted on it.

import type { ChangeRecord } from "./change-record.ts";
import type { ShardId } from "./slot-table.ts";
import type { SlotRange } from "./slots.ts";

export type OutgoingStage = "copying" | "fenced" | "released" | "cancelled";
export type IncomingStage = "staging" | "accepted" | "refused";

interface Migration {
  /** Given by the source; no other has it. */
  readonly id: string;
  readonly slots: readonly SlotRange[];
  /** Higher than any that these slots had before. With the target's ACCEPT they get the next one. */
  readonly epoch: number;
  /** When it began, and when its stage changed last, by the clock of the log; milliseconds since 1970. */
  readonly begunMs: number;
  changedMs: number;
  /** How long the slots were answered for by nobody, once that is over; of this node alone. */
  pausedMs?: number;
}

/** A move as its source has it. */
export interface OutgoingMigration extends Migration {
  readonly target: ShardId;
  stage: OutgoingStage;
  /** Somebody wants it to end. Once the slots are fenced the target has to be asked, which may have accepted. */
  isGivenUp: boolean;
  readonly changes: ChangeRecord;
}

/** A move as its target has it. */
export interface IncomingMigration extends Migration {
  readonly source: ShardId;
  stage: IncomingStage;
  /** What has come so far, each piece as the texts of which the source has made it; none once the move is decided. */
  readonly pieces: (readonly string[])[];
  /** In the source's words, from where on it has to go on behind these pieces; "" at the beginning. */
  progress: string;
}

/** A move that is over, as long as somebody may ask for it. */
export interface PastMigration extends Omit<Migration, "epoch"> {
  readonly source: ShardId;
  readonly target: ShardId;
  readonly isDone: boolean;
}

/** What the target says of a move. */
export interface IncomingStatus {
  /** `unready`: the slots cannot come now. `gone`: decided, and forgotten since the source had acted on it. */
  readonly stage: IncomingStage | "unready" | "gone";
  readonly pieceCount: number;
  readonly progress: string;
}
