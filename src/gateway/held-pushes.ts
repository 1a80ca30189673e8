// A gateway has its users from its home. What another shard pushes must not reach a client whose user was changed before, so it waits
// while that shard has other users than the gateway, until the gateway has caught up with its home.

import type { Clock } from "../base/clock.ts";
import type { Config } from "../config/config.ts";

export interface HeldPushesOptions {
  readonly clock: Clock;
  readonly config: Config;
  /** Whether the shard has other versions of the users than the gateway is known to have. */
  readonly usersDiffer: () => boolean;
  /** Calls `done` later, with whether the gateway has the changes of users that were decided before. */
  readonly catchUp: (done: (hasCaughtUp: boolean) => void) => void;
  /** Pushes have been dropped. */
  readonly dropped: () => void;
}

interface HeldPush {
  readonly deliver: () => void;
  readonly sizeBytes: number;
  /** On the monotonic clock. */
  readonly heldMs: number;
}

const heldBytesMax = 32 * 1024 * 1024;

/** One for each stream. Pushes are dropped after `leader-wait-timeout`, or beyond `heldBytesMax`. */
export class HeldPushes {
  readonly #options: HeldPushesOptions;
  /** Oldest first. */
  readonly #held: HeldPush[] = [];
  #heldBytes = 0;
  /** Each is called when its push has been delivered or dropped. */
  readonly #waiting = new Map<HeldPush, (() => void)[]>();
  #isCatchingUp = false;

  constructor(options: HeldPushesOptions) {
    this.#options = options;
  }

  /** Calls `deliver` now, later or never, in the order of the calls. */
  pass(texts: readonly string[], deliver: () => void): void {
    if (this.#held.length === 0 && !this.#options.usersDiffer()) return deliver();
    const sizeBytes = texts.reduce((sum, { length }) => sum + length, 0);
    this.#held.push({ deliver, sizeBytes, heldMs: this.#options.clock.monotonicMs() });
    this.#heldBytes += sizeBytes;
    this.update();
  }

  /** Calls `done` once the pushes so far have been delivered or dropped. */
  after(done: () => void): void {
    const newest = this.#held.at(-1);
    if (newest === undefined) done();
    else this.#waiting.getOrInsert(newest, []).push(done);
  }

  /** To be called periodically, and after a view. */
  update(): void {
    const { catchUp, clock, config, usersDiffer } = this.#options;
    const [oldest, newest] = [this.#held[0], this.#held.at(-1)];
    if (oldest === undefined || newest === undefined) return;
    if (!usersDiffer()) return this.#deliverUpTo(newest);
    const waitMs = Math.max(config.get("leader-wait-timeout"), config.get("election-timeout"));
    const isLate = clock.monotonicMs() - oldest.heldMs >= waitMs;
    if (isLate || this.#heldBytes - newest.sizeBytes > heldBytesMax) return this.drop();
    if (this.#isCatchingUp) return;
    this.#isCatchingUp = true;
    catchUp((hasCaughtUp) => {
      this.#isCatchingUp = false;
      if (hasCaughtUp) this.#deliverUpTo(newest);
      this.update();
    });
  }

  drop(): void {
    if (this.#held.length === 0) return;
    this.#options.dropped();
    for (const push of this.#held.splice(0)) this.#end(push);
  }

  #deliverUpTo(last: HeldPush): void {
    for (const push of this.#held.splice(0, this.#held.indexOf(last) + 1)) {
      push.deliver();
      this.#end(push);
    }
  }

  #end(push: HeldPush): void {
    this.#heldBytes -= push.sizeBytes;
    for (const done of this.#waiting.get(push) ?? []) done();
    this.#waiting.delete(push);
  }
}
