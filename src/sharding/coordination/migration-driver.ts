// Drives one slot migration while this node leads the source shard: reads the state of both shards, takes the next step, and repeats. All
// essential state is in the logs; this class only caches it.

import { assert } from "../../base/assert.ts";
import { migratingFeeds } from "../entries/migrating-feeds.ts";
import { encodeAccept } from "../entries/accept-codec.ts";
import {
  migrationEntryCommand,
  parseStatus,
  type SourceWord,
  type TargetWord,
} from "../entries/migration-entries.ts";
import { partsOfPiece } from "../entries/piece-parts.ts";
import { namesInSlots, SlotWalk, type WalkPlace, walkStart } from "../../engine/slots/slot-keys.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { IncomingStatus, OutgoingMigration } from "../state/migration.ts";
import { nextStep, type Step } from "../state/next-step.ts";
import { slotOfKey } from "../state/pins.ts";
import { formatProgress, parseProgress, type Progress, stepwise } from "../state/progress.ts";
import type { Shard } from "../state/shard.ts";
import { formatSlots } from "../state/slots.ts";
import { digestOfSlots, firstProgress, leftToCopy, nextPiece } from "./outgoing-keys.ts";
import type { MoveWork } from "./move-pace.ts";
import { isLarge, type MigrationLimits, StepwiseCopy } from "./stepwise-copy.ts";

/** What the driver needs of the node. */
export interface DriverOptions {
  readonly keyspace: () => Keyspace;
  /** With more changes the log is told from time to time which of them the target knows. */
  readonly changesMax: number;
  readonly limits: MigrationLimits;
  /** Whether the target has yet to hear of a change of indexes. There is no further change while slots are fenced. */
  readonly lacksDefinitions?: (outgoing: OutgoingMigration) => boolean;
  /** Writes an entry; `done` is told once it has been applied, or cannot be. */
  readonly write: (args: readonly string[], done: () => void) => void;
  /** Has the target write one; `done` gets its answer, null without one. */
  readonly tell: (
    outgoing: OutgoingMigration,
    args: readonly string[],
    done: (answer: string | null) => void,
  ) => void;
  /** Lets no more commands on the slots in, and calls `done` when those that are in have been answered. */
  readonly holdSlots: (outgoing: OutgoingMigration, done: () => void) => void;
  /** Calls back when there is time for what can wait: to copy keys while their clients are served, or else to free them. */
  readonly awaitTurn: (work: MoveWork, callback: () => void) => void;
  /** Calls back later, unless the driver has been dropped. */
  readonly after: (delayMs: number, callback: () => void) => void;
}

/** A piece that is sent in several parts. Only the last one moves the progress on. */
interface SplitPiece {
  readonly parts: readonly (readonly string[])[];
  /** How many pieces the target had before the first part. */
  readonly pieceCount: number;
  readonly before: Progress;
  readonly after: Progress;
}

const retryMs = 50;
const freeingMs = 2;
/** Each takes as long as connecting to all of the target's nodes does. */
const silencesMax = 20;

export class MigrationDriver {
  readonly id: string;
  /** The target has no room for the slots yet. */
  isHeldUp = false;
  readonly #options: DriverOptions;
  /** What the target has said last; null when that may be old. */
  #told: IncomingStatus | null = null;
  #progress: Progress | null = null;
  /** Over the keys as they were when this leader began to copy them, or later. */
  #copying: SlotWalk | null = null;
  #split: SplitPiece | null = null;
  /** Null unless the target has agreed to a stepwise migration; it then takes the place of the three above. */
  #stepwise: StepwiseCopy | null = null;
  #isLarge: boolean | undefined;
  #freeing: SlotWalk | null = null;
  #freePlace: WalkPlace | null = walkStart;
  #isBusy = false;
  /** What can wait has waited. */
  #hasTurn = false;
  /** Answers in a row that did not come. */
  #silences = 0;
  /** Behind so many pieces may come another than was sent last: an earlier leader's, or one whose answer was lost. */
  #doubtfulCount = 0;

  constructor(id: string, options: DriverOptions) {
    this.id = id;
    this.#options = options;
  }

  /** To be called when the driver is dropped. */
  close(): void {
    this.#stepwise?.close();
    this.#stepwise = null;
  }

  /** Does the next step, if none is under way. */
  go(): void {
    const { shard } = this.#options.keyspace();
    const outgoing = shard?.outgoingMigrations.get(this.id);
    if (this.#isBusy || shard === null || outgoing === undefined) return;
    this.#isBusy = true;
    this.#followStepwise(outgoing);
    const left = this.#stepwise?.left ?? leftToCopy(outgoing, this.#progress);
    const work = { left, isFreed: this.#freePlace === null, isTargetSilent: this.#silences >= silencesMax };
    const step = nextStep(outgoing, this.#told, work);
    const isCopying = step.kind === "tell" && step.word === "piece" && left === "all";
    if ((isCopying || step.kind === "free") && !this.#hasTurn)
      this.#options.awaitTurn(isCopying ? "copying" : "freeing", this.#takeTurn);
    else this.#do(step, shard, outgoing);
  }

  #followStepwise(outgoing: OutgoingMigration): void {
    const told = this.#told;
    if (outgoing.stage !== "copying" && outgoing.stage !== "fenced") return this.close();
    if (told?.stage !== "staging" || !told.progress.startsWith(stepwise)) return;
    this.#stepwise ??= new StepwiseCopy(this.#options.keyspace(), outgoing, this.#options.limits);
    this.#stepwise.hear(told);
  }

  /** Looks again, as much may have happened meanwhile. */
  readonly #takeTurn = (): void => {
    this.#hasTurn = true;
    this.#next();
    this.#hasTurn = false;
  };

  #do(step: Step, shard: Shard, outgoing: OutgoingMigration): void {
    const isQuestion = step.kind === "tell" && step.word === "prepare";
    if (!isQuestion) this.isHeldUp = step.kind === "wait";
    switch (step.kind) {
      case "log":
        if (step.word !== "fence") return this.#write([step.word, this.id]);
        return this.#options.holdSlots(outgoing, () => this.#write([step.word, this.id]));
      case "tell":
        return this.#tell(step.word, shard, outgoing);
      case "free":
        return this.#free(shard, outgoing);
      case "wait":
        this.#told = null;
        return this.#options.after(retryMs, this.#next);
    }
  }

  readonly #next = (): void => {
    this.#isBusy = false;
    this.go();
  };

  #write(args: readonly [SourceWord, ...string[]]): void {
    this.#options.write([migrationEntryCommand.name, ...args], this.#next);
  }

  #tell(word: TargetWord, shard: Shard, outgoing: OutgoingMigration): void {
    // Keys whose deadline has come are gone for some and there for others until they are freed.
    if (word === "accept" && this.#options.keyspace().isBehind)
      return this.#options.after(freeingMs, this.#next);
    if (word === "accept" && this.#options.lacksDefinitions?.(outgoing) === true)
      return this.#options.after(retryMs, this.#next);
    const args = this.#argsOf(word, shard, outgoing);
    if (args === null) return this.#options.after(0, this.#next);
    const accept = word === "piece" ? this.#acceptWithPiece(outgoing) : null;
    let open = accept === null ? 1 : 2;
    const heard = (answer: string | null): void => {
      this.#hear(answer);
      if (--open > 0) return;
      if (this.#told === null) this.#options.after(retryMs, this.#next);
      else this.#next();
    };
    this.#options.tell(outgoing, [migrationEntryCommand.name, word, this.id, ...args], heard);
    if (accept !== null)
      this.#options.tell(outgoing, [migrationEntryCommand.name, "accept", this.id, ...accept], heard);
  }

  #hear(answer: string | null): void {
    const told = answer === null ? null : parseStatus(answer);
    // Of two answers that which was given first may come last.
    if (told?.stage === "staging" && isBeyond(this.#told, told)) return;
    if (this.#told === null && told !== null) this.#doubtfulCount = told.pieceCount;
    this.#told = told;
    this.#silences = answer === null ? this.#silences + 1 : 0;
    this.#progress = parseProgress(this.#told?.progress ?? "");
  }

  /**
   * Clients wait while the slots are fenced, so the target is asked to accept them together with the last piece. Should that come later it
   * has none to accept yet. Another piece in its place it would have to refuse.
   */
  #acceptWithPiece(outgoing: OutgoingMigration): readonly string[] | null {
    if (this.#stepwise !== null) return null;
    const pieceCount = this.#told?.pieceCount ?? 0;
    const isLast = outgoing.stage === "fenced" && leftToCopy(outgoing, this.#progress) === "nothing";
    if (!isLast || pieceCount <= this.#doubtfulCount || this.#options.keyspace().isBehind) return null;
    if (this.#options.lacksDefinitions?.(outgoing) === true) return null;
    return this.#acceptArgs(outgoing, pieceCount + 1);
  }

  #acceptArgs(outgoing: OutgoingMigration, pieceCount: number): readonly string[] {
    const keyspace = this.#options.keyspace();
    const { clockMs, pins } = keyspace;
    const digest = this.#stepwise?.digest ?? digestOfSlots(keyspace, outgoing);
    return encodeAccept({
      pieceCount,
      digest,
      clockMs,
      pins,
      feeds: migratingFeeds(keyspace, outgoing.slots),
    });
  }

  /** What follows the move's id; null when there is more to do here first. */
  #argsOf(word: TargetWord, shard: Shard, outgoing: OutgoingMigration): readonly string[] | null {
    const { slots, epoch } = outgoing;
    const keyspace = this.#options.keyspace();
    switch (word) {
      case "prepare":
        this.#isLarge ??= isLarge(keyspace, outgoing, this.#options.limits);
        return [shard.id, formatSlots(slots), String(epoch), shard.shardedClusterId].concat(
          this.#isLarge ? stepwise : [],
        );
      case "refuse":
        return [shard.id, formatSlots(slots), String(epoch)];
      case "forget":
        return ["now"];
      case "piece":
        return this.#pieceArgs(keyspace, outgoing);
      case "accept":
        return this.#acceptArgs(outgoing, this.#told?.pieceCount ?? -1);
    }
  }

  #pieceArgs(keyspace: Keyspace, outgoing: OutgoingMigration): readonly string[] | null {
    const { changes } = outgoing;
    // Only what the target's log has said is known there: a piece that was lost may still arrive in the place of the next.
    const known = parseProgress(this.#told?.progress ?? "");
    if (known !== null && changes.size > this.#options.changesMax) {
      const revision = String(known.revision);
      this.#options.write([migrationEntryCommand.name, "copied", this.id, revision], () => undefined);
    }
    if (this.#stepwise !== null) return this.#stepwise.nextPiece();
    const part = this.#partArgs();
    if (part !== null) return part;
    // A walk that has begun earlier would miss keys that were created since.
    if (this.#progress === null) this.#copying = null;
    this.#progress ??= firstProgress(keyspace);
    this.#copying ??= new SlotWalk(outgoing.slots);
    const piece = nextPiece(keyspace, outgoing, this.#progress, this.#copying);
    const before = this.#progress;
    this.#progress = piece.progress;
    if (piece.texts === null) return null;
    const pieceCount = this.#told?.pieceCount ?? 0;
    const parts = partsOfPiece(piece.texts);
    if (parts.length === 1) return [String(pieceCount), formatProgress(piece.progress), ...piece.texts];
    this.#split = { parts, pieceCount, before, after: piece.progress };
    return this.#partArgs();
  }

  /** The part that the target lacks next; null when no split piece is under way. */
  #partArgs(): readonly string[] | null {
    const split = this.#split;
    const pieceCount = this.#told?.pieceCount ?? 0;
    const part = split?.parts[pieceCount - split.pieceCount];
    if (split === null || part === undefined) {
      this.#split = null;
      return null;
    }
    this.#progress = part === split.parts.at(-1) ? split.after : split.before;
    return [String(pieceCount), formatProgress(this.#progress), ...part];
  }

  /** Removes some keys of the slots. Nobody can add any, but a transaction that gathers one stores it again, and the walk misses it then. */
  #free(shard: Shard, { slots }: OutgoingMigration): void {
    const place = this.#freePlace;
    assert(place !== null, "keys that may be left");
    const keyspace = this.#options.keyspace();
    const leftOf = (dbIndex: number, names: readonly string[]): readonly string[] =>
      names.filter((name) => shard.standingOf(slotOfKey(keyspace.pins, dbIndex, name)) === "elsewhere");
    this.#freeing ??= new SlotWalk(slots);
    const { dbIndex, found, next } = this.#freeing.step(keyspace, place);
    const names = leftOf(
      dbIndex,
      found.map(({ key }) => key),
    );
    // The last step is repeated, so that the check below follows its entry.
    this.#freePlace = next ?? (names.length > 0 ? place : null);
    if (names.length > 0) return this.#write(["free", this.id, String(dbIndex), ...names]);
    if (
      next === null &&
      keyspace.databases.some((each) => leftOf(each.index, namesInSlots(each, slots)).length > 0)
    ) {
      this.#freeing = null;
      this.#freePlace = walkStart;
    }
    this.#options.after(0, this.#next);
  }
}

function isBeyond(known: IncomingStatus | null, { pieceCount }: IncomingStatus): boolean {
  return known?.stage === "accepted" || (known?.stage === "staging" && known.pieceCount > pieceCount);
}
