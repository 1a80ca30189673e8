// Clients that wait until their writes are on the disks of more nodes than acknowledged them (WAIT). Only the leader knows how far
// each node has come; any other knows that a majority has what it was told is committed.

import type { Clock } from "../../base/clock.ts";
import { type LogIndex, witnessCountOf } from "../../raft/types.ts";
import type { Raft } from "../../raft/raft.ts";
import { certainCopies } from "../../shard-state/witnesses.ts";

export interface WantedCopies {
  readonly wanted: number;
  readonly timeoutMs: number;
  /** This node is a follower with data, and knows the commit index that covers the client's writes. */
  readonly countsSelf?: boolean;
}

interface CopyWait {
  /** Who waits: at most once at a time. */
  readonly who: object;
  readonly wanted: number;
  /** This follower's own disk counts once it has the entry. */
  readonly countsSelf: boolean;
  /** What is to be on their disks. */
  readonly index: LogIndex;
  readonly untilMs: number;
  readonly done: (count: number) => void;
}

export class CopyWaits {
  readonly #raft: Raft;
  readonly #clock: Clock;
  #waits: CopyWait[] = [];

  constructor(raft: Raft, clock: Clock) {
    this.#raft = raft;
    this.#clock = clock;
  }

  /** Clients that wait. */
  get count(): number {
    return this.#waits.length;
  }

  /** As `certainCopies`. */
  get certainCount(): number {
    const { members } = this.#raft.membership;
    const dataCount = members.filter(({ isWitness, voting }) => voting && !isWitness).length;
    return certainCopies(dataCount, witnessCountOf(members));
  }

  /**
   * Tells `done` on how many other nodes everything is that is committed now, as soon as there are `wanted`, and after
   * `timeoutMs` (0: never) at the latest. A node that does not lead would never know of more: it answers at once.
   */
  add(
    who: object,
    { wanted, timeoutMs, countsSelf = false }: WantedCopies,
    done: (count: number) => void,
  ): void {
    const untilMs = timeoutMs === 0 ? Infinity : this.#clock.monotonicMs() + timeoutMs;
    this.#waits.push({ who, wanted, countsSelf, index: this.#raft.commitIndex, untilMs, done });
    this.tick();
  }

  /** Answers those for whom there are enough copies, or no time is left. To be called when another node was heard, and now and then. */
  tick(): void {
    if (this.#waits.length === 0) return;
    const nowMs = this.#clock.monotonicMs();
    const isLeading = this.#raft.role === "leader";
    const copiesOf = this.#copyCounter();
    const mayRise = ({ countsSelf, index }: CopyWait): boolean =>
      isLeading || (countsSelf && this.#raft.stableIndex < index);
    this.#end((wait) => !mayRise(wait) || copiesOf(wait) >= wait.wanted || wait.untilMs <= nowMs);
  }

  /** Answers `who` at once; false when it does not wait here. */
  unblock(who: object): boolean {
    return this.#end((wait) => wait.who === who);
  }

  #end(isOver: (wait: CopyWait) => boolean): boolean {
    const over = this.#waits.filter(isOver);
    if (over.length === 0) return false;
    this.#waits = this.#waits.filter((wait) => !isOver(wait));
    const copiesOf = this.#copyCounter();
    for (const wait of over) wait.done(copiesOf(wait));
    return true;
  }

  /** Tells on how many other nodes an entry is at least, as things stand now. */
  #copyCounter(): (wait: CopyWait) => number {
    const { commitIndex, role, stableIndex } = this.#raft;
    const certain = this.certainCount;
    const peers = role === "leader" ? this.#raft.peers() : [];
    return ({ countsSelf, index }) => {
      let known = Number(countsSelf && role !== "leader" && stableIndex >= index);
      for (const { isWitness, matchIndex } of peers) if (matchIndex >= index && !isWitness) known++;
      return Math.max(index <= commitIndex ? certain : 0, known);
    };
  }
}
