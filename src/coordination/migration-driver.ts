// Drives one slot migration while this node leads the source shard: reads the state of both shards, takes the next step, and repeats. All
// essential state is in the logs; this class only caches it.

import { assert } from "../base/assert.ts";
import { Backoff } from "../base/backoff.ts";
import { rulesAt } from "../base/level-rules.ts";
import { migratingFeeds } from "../shard-entries/migrating-feeds.ts";
import { encodeAccept } from "../shard-entries/accept-codec.ts";
import {
  migrationEntryCommand,
  parseStatus,
  type SourceWord,
  type TargetWord,
} from "../shard-entries/migration-entries.ts";
import { partsOfPiece } from "../shard-entries/piece-parts.ts";
import { namesInSlots, SlotWalk, type WalkPlace, walkStart } from "../engine/slots/slot-keys.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import type { IncomingStatus, OutgoingMigration } from "../shard-state/migration.ts";
import { nextStep, type Step } from "../shard-state/next-step.ts";
import { slotOfKey } from "../shard-state/pins.ts";
import { formatProgress, parseProgress, type Progress, stepwise } from "../shard-state/progress.ts";
import { levelOfShard } from "../shard-state/remote-levels.ts";
import type { Shard } from "../shard-state/shard.ts";
import { formatSlots } from "../shard-state/slots.ts";
import { digestOfSlots, firstProgress, leftToCopy, nextPiece } from "./outgoing-keys.ts";
import { isLarge, type MigrationLimits, StepwiseCopy } from "./stepwise-copy.ts";
import { CorruptValueError, orCorrupt } from "../base/corrupt-value.ts";

/** What the driver needs of the node. */
export interface DriverOptions {
  readonly keyspace: () => Keyspace;
  /** Above this many recorded changes, the driver logs from time to time which of them the target has. */
  readonly changesMax: number;
  readonly limits: MigrationLimits;
  /** As in `StepwiseCopy.nextPiece`. */
  readonly pieceFactor?: () => number;
  /** Whether the target has yet to receive a change of indexes. There is no further change while slots are fenced. */
  readonly lacksDefinitions?: (outgoing: OutgoingMigration) => boolean;
  /** Writes an entry; `done` is called once it has been applied, or has failed. */
  readonly write: (args: readonly string[], done: () => void) => void;
  /** Has the target write an entry; `done` gets its answer, or null if none came. */
  readonly tell: (
    outgoing: OutgoingMigration,
    args: readonly string[],
    done: (answer: string | null) => void,
  ) => void;
  /** Holds new commands on the slots, and calls `done` when the admitted ones have been answered. */
  readonly holdSlots: (outgoing: OutgoingMigration, done: () => void) => void;
  /** Calls back when background work may run: copying keys while their clients are served, or freeing keys. */
  readonly awaitTurn: (work: MigrationWork, callback: () => void) => void;
  /** The migration is being cancelled, because a key cannot be read. */
  readonly cancelled?: (error: CorruptValueError) => void;
  /** Calls back later, unless the driver has been dropped. */
  readonly after: (delayMs: number, callback: () => void) => void;
}

/** A piece that is sent in several parts. Only the last part advances the progress. */
interface SplitPiece {
  readonly parts: readonly (readonly string[])[];
  /** How many pieces the target had before the first part. */
  readonly pieceCount: number;
  readonly before: Progress;
  readonly after: Progress;
}

const freeingMs = 2;
/** Each missed answer takes as long as connecting to all of the target's nodes. */
const missedAnswersMax = 20;

/** One for each outgoing migration, while this node leads. */
export class MigrationDriver {
  readonly #backoff = new Backoff("awaited");
  readonly id: string;
  /** The target cannot take the slots yet. */
  isHeldUp = false;
  readonly #options: DriverOptions;
  /** The target's last answer; null when it may be outdated. */
  #targetStatus: IncomingStatus | null = null;
  #progress: Progress | null = null;
  /** The walk over the keys as they were when this leader began to copy them, or later. */
  #copying: SlotWalk | null = null;
  #split: SplitPiece | null = null;
  /** Null unless the target has agreed to a stepwise migration, which replaces the three fields above. */
  #stepwise: StepwiseCopy | null = null;
  #isLarge: boolean | undefined;
  #freeing: SlotWalk | null = null;
  #freePlace: WalkPlace | null = walkStart;
  #isBusy = false;
  /** The one to which the walks and the copy belong. */
  #keyspace: Keyspace | null = null;
  /** The pause before background work is over. */
  #hasTurn = false;
  /** Consecutive calls without an answer. */
  #missedAnswers = 0;
  /** After this many pieces, the target may get another piece than the one sent last: an earlier leader's, or one whose answer was lost. */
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
    // A repair replaces the keyspace of a leader too.
    if (this.#keyspace !== this.#options.keyspace()) this.#forgetKeys();
    this.#keyspace = this.#options.keyspace();
    this.#followStepwise(outgoing);
    const left = this.#stepwise?.left ?? leftToCopy(outgoing, this.#progress);
    const work = {
      left,
      isFreed: this.#freePlace === null,
      isTargetSilent: this.#missedAnswers >= missedAnswersMax,
    };
    const step = nextStep(outgoing, this.#targetStatus, work);
    const isCopying = step.kind === "tell" && step.word === "piece" && left === "all";
    if ((isCopying || step.kind === "free") && !this.#hasTurn)
      this.#options.awaitTurn(isCopying ? "copying" : "freeing", this.#takeTurn);
    else this.#do(step, shard, outgoing);
  }

  /** Continues as a new leader would. */
  #forgetKeys(): void {
    this.close();
    this.#targetStatus = this.#progress = this.#copying = this.#split = this.#freeing = null;
  }

  #cancel(error: CorruptValueError): void {
    this.#options.cancelled?.(this.#options.keyspace().tier?.corruptKeys.name(error) ?? error);
    this.#forgetKeys();
    this.#write(["cancel", this.id]);
  }

  #followStepwise(outgoing: OutgoingMigration): void {
    const targetStatus = this.#targetStatus;
    if (outgoing.stage !== "copying" && outgoing.stage !== "fenced") return this.close();
    if (targetStatus?.stage !== "staging" || !targetStatus.progress.startsWith(stepwise)) return;
    this.#stepwise ??= new StepwiseCopy(this.#options.keyspace(), outgoing, this.#options.limits);
    this.#stepwise.receive(targetStatus);
  }

  /** Chooses the step again, because the state may have changed during the pause. */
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
        this.#assertDecided(step.word);
        if (step.word !== "fence") return this.#write([step.word, this.id]);
        return this.#options.holdSlots(outgoing, () => this.#write([step.word, this.id]));
      case "tell":
        return this.#tell(step.word, shard, outgoing);
      case "free":
        return this.#free(shard, outgoing);
      case "wait":
        this.#targetStatus = null;
        return this.#retry();
    }
  }

  #assertDecided(word: SourceWord): void {
    const stage = this.#targetStatus?.stage;
    assert(
      word !== "release" || stage === "accepted",
      "slots to be released only after the target has accepted them",
    );
    assert(word !== "lift" || stage === "refused", "a fence to be lifted only after the target has refused");
  }

  readonly #next = (): void => {
    this.#isBusy = false;
    this.go();
  };

  #retry(): void {
    this.#options.after(this.#backoff.failed(), this.#next);
  }

  #write(args: readonly [SourceWord, ...string[]]): void {
    this.#backoff.reset();
    this.#options.write([migrationEntryCommand.name, ...args], this.#next);
  }

  #tell(word: TargetWord, shard: Shard, outgoing: OutgoingMigration): void {
    // Until expired keys are freed, they exist for some operations and not for others.
    if (word === "accept" && this.#options.keyspace().isBehind)
      return this.#options.after(freeingMs, this.#next);
    if (word === "accept" && this.#options.lacksDefinitions?.(outgoing) === true) return this.#retry();
    const args = orCorrupt(() => this.#argsOf(word, shard, outgoing));
    if (args instanceof CorruptValueError) return this.#cancel(args);
    if (args === null) return this.#options.after(0, this.#next);
    const accept = word === "piece" ? this.#acceptWithPiece(outgoing) : null;
    let open = accept === null ? 1 : 2;
    const answered = (answer: string | null): void => {
      this.#receive(answer);
      if (--open > 0) return;
      if (this.#targetStatus === null) this.#retry();
      else this.#next();
    };
    this.#options.tell(outgoing, [migrationEntryCommand.name, word, this.id, ...args], answered);
    if (accept !== null)
      this.#options.tell(outgoing, [migrationEntryCommand.name, "accept", this.id, ...accept], answered);
  }

  #receive(answer: string | null): void {
    const targetStatus = answer === null ? null : parseStatus(answer);
    // Two answers may arrive in reverse order.
    if (targetStatus?.stage === "staging" && isBeyond(this.#targetStatus, targetStatus)) return;
    if (this.#targetStatus === null && targetStatus !== null) this.#doubtfulCount = targetStatus.pieceCount;
    this.#targetStatus = targetStatus;
    this.#missedAnswers = answer === null ? this.#missedAnswers + 1 : 0;
    this.#progress = parseProgress(this.#targetStatus?.progress ?? "");
  }

  /**
   * Clients wait while the slots are fenced, and keys that keep expiring would need piece after piece. So ACCEPT is sent together with the
   * last piece. If the piece arrives later, the target has nothing to accept yet. If another piece arrived in its place, the target would
   * have to refuse.
   */
  #acceptWithPiece(outgoing: OutgoingMigration): readonly string[] | null {
    const targetLevel = levelOfShard(this.#options.keyspace(), outgoing.target);
    if (outgoing.stage !== "fenced" || (this.#stepwise !== null && !rulesAt(targetLevel).acceptsWithSteps))
      return null;
    const pieceCount = this.#targetStatus?.pieceCount ?? 0;
    const isLast = this.#stepwise?.isLastPiece ?? leftToCopy(outgoing, this.#progress) === "nothing";
    if (!isLast || pieceCount <= this.#doubtfulCount || this.#options.keyspace().isBehind) return null;
    if (this.#options.lacksDefinitions?.(outgoing) === true) return null;
    return this.#acceptArgs(outgoing, pieceCount + 1);
  }

  #acceptArgs(outgoing: OutgoingMigration, pieceCount: number): readonly string[] {
    assert(outgoing.stage === "fenced", "only a node that has applied FENCE to send ACCEPT");
    const keyspace = this.#options.keyspace();
    const { clockMs, pins } = keyspace;
    const digest = this.#stepwise?.digest ?? digestOfSlots(keyspace, outgoing);
    return encodeAccept({
      pieceCount,
      digest,
      clockMs,
      pins,
      feeds: migratingFeeds(keyspace, outgoing.slots),
      notifications: keyspace.heldNotifications.sentWithAccept(outgoing),
    });
  }

  /** The arguments after the migration's id; null when there is more local work to do first. */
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
        return this.#acceptArgs(outgoing, this.#targetStatus?.pieceCount ?? -1);
    }
  }

  #pieceArgs(keyspace: Keyspace, outgoing: OutgoingMigration): readonly string[] | null {
    const { changes } = outgoing;
    // Only the progress that the target has confirmed is certain: a lost piece may still arrive in place of the next one.
    const known = parseProgress(this.#targetStatus?.progress ?? "");
    if (known !== null && changes.size > this.#options.changesMax) {
      const revision = String(known.revision);
      this.#options.write([migrationEntryCommand.name, "copied", this.id, revision], () => undefined);
    }
    if (this.#stepwise !== null) return this.#stepwise.nextPiece(this.#options.pieceFactor?.());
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
    const pieceCount = this.#targetStatus?.pieceCount ?? 0;
    const parts = partsOfPiece(piece.texts);
    if (parts.length === 1) return [String(pieceCount), formatProgress(piece.progress), ...piece.texts];
    this.#split = { parts, pieceCount, before, after: piece.progress };
    return this.#partArgs();
  }

  /** The part that the target lacks next; null when no split piece is under way. */
  #partArgs(): readonly string[] | null {
    const split = this.#split;
    const pieceCount = this.#targetStatus?.pieceCount ?? 0;
    const part = split?.parts[pieceCount - split.pieceCount];
    if (split === null || part === undefined) {
      this.#split = null;
      return null;
    }
    this.#progress = part === split.parts.at(-1) ? split.after : split.before;
    return [String(pieceCount), formatProgress(this.#progress), ...part];
  }

  /**
   * Removes some keys of the slots. No client can add keys, but a transaction that gathers a key stores it again, and the walk then misses
   * it.
   */
  #free(shard: Shard, { slots, stage }: OutgoingMigration): void {
    assert(stage === "released", "keys to be freed only after the target owns their slots");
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

// How long a shard's slot migrations pause after working on some keys. Clients lose about twice the share of time that copying takes on this
// node, because the target has its part to do and both shards have entries to sync.

/** Copying runs while the keys' clients are served. Freeing is not urgent. */
export type MigrationWork = "copying" | "freeing";

/** A pause is this many times as long as the work before it. */
const pauseFactors = { min: 4, max: 9 } as const;
/**
 * With clients, one piece in this interval is fast enough: a million small keys in about 20 s. A fast machine's spare time goes to the
 * clients.
 */
const pieceEveryMs = 18;

/** Milliseconds to pause after `work` that took `tookMs`. `hasClients`: keys were read or written since the previous work. */
export function pauseMsAfter(work: MigrationWork, tookMs: number, hasClients: boolean): number {
  const minMs = pauseFactors.min * tookMs;
  const maxMs = pauseFactors.max * tookMs;
  if (work === "freeing") return maxMs;
  return hasClients ? Math.max(minMs, Math.min(maxMs, pieceEveryMs - tookMs)) : minMs;
}
