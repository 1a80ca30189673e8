// The places of one blocked command among the blocked clients of its keys, one on each shard. A place lasts until its shard signals, so a
// command keeps it while it checks the other shards. Commands that take nothing, and all below feature level 16, only ask for a signal.

import type { Timer } from "../../base/clock.ts";
import { randomHex } from "../../base/random.ts";
import { callback, type Task } from "../../base/task.ts";
import { awaitArgs, type Awaited } from "../../commands/waiting/await.ts";
import { releaseArgs, reserveArgs } from "../../commands/waiting/reservations.ts";
import { integerReply } from "../../engine/slots/encoded-replies.ts";
import type { NamedKey } from "../../engine/slots/text-lists.ts";
import { blockedGuard, type WatchedKey } from "../../engine/transactions/watch-tokens.ts";
import type { ShardId } from "../../shard-state/slot-table.ts";
import { reservationId } from "../../shard-state/transactions.ts";
import { idDigits } from "./rounds.ts";
import { rulesOfAllShards, type Session } from "./session.ts";

/** How the client's side sees a command that waits. */
export interface Blocking {
  /** The command has found nothing for the first time. */
  began(): void;
  /** Set while the command waits; ends it with a timeout or an error. */
  interrupt: ((how: "timeout" | "error") => void) | null;
}

export type Signal = "ready" | "failed" | "time" | "timeout" | "error";

interface Place {
  /** Null if nothing is reserved. */
  readonly id: string | null;
  readonly keys: readonly NamedKey[];
  readonly cancel: () => void;
  signal: Signal | null;
}

/** For one command, until `leave`. */
export class BlockedPlaces {
  /** How often a shard has said that it has an element. */
  readyCount = 0;
  readonly #session: Session;
  readonly #places = new Map<ShardId, Place>();
  /** Set during `wait`. */
  #signalled: ((signal: Signal) => void) | null = null;
  /** Of the places that `wait` has reported: the command has had its try. */
  #used: readonly ShardId[] = [];

  constructor(session: Session) {
    this.#session = session;
  }

  /** The id under which the key may be reserved for the command; "" if there is none. */
  idOf(key: NamedKey): string {
    return this.#places.get(this.#session.layout().shardOf(key))?.id ?? "";
  }

  /** What the command's transactions watch, so that they do not wait for the command's own reservations. `key` is one of their keys. */
  guardFor(key: NamedKey): readonly WatchedKey[] {
    return this.#places.values().some(({ id }) => id !== null) ? [blockedGuard(key)] : [];
  }

  /** Takes the places that the command lacks, and waits for a signal from any. */
  *wait(awaited: Awaited, waitMs: number, blocking: Blocking): Task<Signal> {
    const { clock } = this.#session;
    const layout = this.#session.layout();
    const byShard = Map.groupBy(awaited.keys.keys(), (at) => layout.shardOf(awaited.keys[at]!));
    for (const [shardId, { id, keys, signal }] of this.#places) {
      const hasFailed = signal === "failed" && this.#used.includes(shardId);
      if (id === null || hasFailed || keys.length !== byShard.get(shardId)?.length) this.#leave(shardId);
    }
    for (const [shardId, positions] of byShard) {
      const keys = positions.map((at) => awaited.keys[at]!);
      if (!this.#places.has(shardId) || this.#used.includes(shardId))
        this.#take(shardId, { ...awaited, keys, ids: positions.flatMap((at) => awaited.ids[at] ?? []) });
    }
    const early = this.#places.values().find((place) => place.signal !== null)?.signal;
    const signal =
      early ??
      (yield* callback<Signal>((done) => {
        const timer: Timer = clock.after(Math.max(0, waitMs), () => end("time"));
        const end = (how: Signal): void => {
          this.#signalled = blocking.interrupt = null;
          timer.cancel();
          done(how);
        };
        this.#signalled = blocking.interrupt = end;
      }));
    this.#used = [...this.#places].filter(([, place]) => place.signal !== null).map(([shardId]) => shardId);
    return signal;
  }

  /** Gives up all places. */
  leave(): void {
    for (const shardId of this.#places.keys()) this.#leave(shardId);
  }

  /** A reservation in which the command has found nothing is replaced, so that the command keeps its place. */
  #take(shardId: ShardId, awaited: Awaited): void {
    const { calls, clock, random, requester, time } = this.#session;
    const { group, keys, type } = awaited;
    const reserves =
      (type !== "stream" || group !== null) && rulesOfAllShards(this.#session).reservesElements;
    const id = reserves
      ? reservationId(Math.floor(clock.wallMs() + time.offsetMs), randomHex(random, idDigits))
      : null;
    const args =
      id === null ? awaitArgs(awaited) : reserveArgs(id, this.#places.get(shardId)?.id ?? "", awaited);
    const call = { shardId, args, dbIndex: keys[0]!.dbIndex, untilMs: Infinity, user: requester.userId };
    const cancel = calls.ask(call, ({ reply }) => {
      place.signal = reply === integerReply(1) ? "ready" : "failed";
      if (place.signal === "ready") this.readyCount++;
      if (this.#places.get(shardId) === place) this.#signalled?.(place.signal);
    });
    const place: Place = { id, keys, cancel, signal: null };
    this.#places.set(shardId, place);
  }

  /** The release ends the waiting too, which saves the entry that cancelling it would take. */
  #leave(shardId: ShardId): void {
    const { cancel, id, keys } = this.#places.get(shardId)!;
    const { dbIndex, key } = keys[0]!;
    this.#places.delete(shardId);
    if (id === null) return cancel();
    this.#session.calls.ask({ shardId, args: releaseArgs(id, key), dbIndex, isRepeatable: true }, cancel);
  }
}
