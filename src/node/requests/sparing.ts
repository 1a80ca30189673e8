// Whom a leader has write a small entry first. Members that share a machine share its disk and its processors, and there each further one
// keeps the others waiting: so an entry goes to as many as make a majority with the leader, and to the rest a moment later, several
// together. With up to 20 clients a tenth to a quarter more SETs are served so. On machines of their own the
// quickest of all followers answers sooner than a chosen one, and all get each entry at once.

import type { Clock } from "../../base/clock.ts";
import type { Raft } from "../../raft/raft.ts";
import type { LogIndex, Membership } from "../../raft/types.ts";

/** The rest wait so long at most. Each of their syncs delays two entries: with 2 ms a lone client waited a sixth longer in the median. */
const sparedMs = 10;
/** They wait no more once nothing has been committed for so long: either nobody writes, or they are needed. */
const lateMs = 2;
/** After so many in a row that take longer, all get their entries at once for a while: whoever was asked may have stopped. */
const lateMax = 3;
/** The while is twice as many entries each time, until one is in time again: most often the follower had only lacked a processor. */
const pauseEntriesMin = 16;
const pauseEntriesMax = 1024;
/** Larger entries come from many clients at once, or keep disks busy whoever begins. */
const bytesMax = 4096;

export interface SparingOptions {
  readonly clock: Clock;
  readonly raft: Pick<Raft, "membership" | "spareFollowers" | "sendSpared">;
  /** Whether there are members to be spared, as all are on one machine; by their addresses if it is left out. */
  readonly areTogether?: ((membership: Membership) => boolean) | undefined;
  /** Asks for a turn, in which messages leave. */
  readonly wake: () => void;
}

export class Sparing {
  readonly #options: SparingOptions;
  #membership: Membership | null = null;
  #areTogether = false;
  #proposedIndex: LogIndex = 0;
  /** Infinity while none is under way that others are spared. */
  #proposedMs = Infinity;
  #lateCount = 0;
  #pause = 0;
  #nextPause = pauseEntriesMin;
  /** When those who were spared get their entries at the latest; null while there are none, and no timer runs for them. */
  #restDueMs: number | null = null;
  #answeredMs = 0;

  constructor(options: SparingOptions) {
    this.#options = options;
  }

  /** An entry is about to be sent. */
  proposed(index: LogIndex, sizeBytes: number): void {
    const { clock, raft } = this.#options;
    if (this.#pause > 0) this.#pause--;
    const isSparing = sizeBytes <= bytesMax && this.#pause === 0 && this.#isForOneMachine;
    raft.spareFollowers(isSparing);
    if (!isSparing) return;
    this.#proposedIndex = index;
    this.#proposedMs = clock.monotonicMs();
    if (this.#restDueMs !== null) return;
    this.#restDueMs = this.#proposedMs + sparedMs;
    clock.after(lateMs, this.#sendRestWhenDue);
  }

  /** All up to `index` is committed, and who waited for it is answered. */
  answered(index: LogIndex): void {
    if (index < this.#proposedIndex || this.#proposedMs === Infinity) return;
    this.#answeredMs = this.#options.clock.monotonicMs();
    const isLate = this.#answeredMs - this.#proposedMs >= lateMs;
    this.#proposedMs = Infinity;
    this.#lateCount = isLate ? this.#lateCount + 1 : 0;
    if (!isLate) this.#nextPause = pauseEntriesMin;
    if (this.#lateCount < lateMax) return;
    this.#lateCount = 0;
    this.#pause = this.#nextPause;
    this.#nextPause = Math.min(this.#pause * 2, pauseEntriesMax);
  }

  readonly #sendRestWhenDue = (): void => {
    const { clock, raft, wake } = this.#options;
    const leftMs = Math.min(this.#restDueMs ?? 0, this.#answeredMs + lateMs) - clock.monotonicMs();
    if (leftMs > 0) return void clock.after(Math.ceil(leftMs), this.#sendRestWhenDue);
    this.#restDueMs = null;
    raft.sendSpared();
    wake();
  };

  get #isForOneMachine(): boolean {
    const { areTogether = haveOneHost, raft } = this.#options;
    const { membership } = raft;
    if (membership !== this.#membership) {
      this.#membership = membership;
      this.#areTogether = areTogether(membership);
    }
    return this.#areTogether;
  }
}

function haveOneHost({ members }: Membership): boolean {
  return members.length > 2 && members.every(({ host }) => host === members[0]?.host);
}
