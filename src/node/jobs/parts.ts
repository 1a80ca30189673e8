// The events of a cluster member, and how they reach its parts. member/part-table.ts lists the parts.

import type { LogIndex } from "../../raft/types.ts";

/** A part has a method for each event that concerns it. Work that fails is retried by base/backoff.ts. */
export interface Part {
  /** Time has passed (ticks.ts). It is also called while the part's feature is not in use, so that the part can clean up. */
  tick?(): void;
  /** Entries up to `index` have been applied. Every write waits for this, so a part that is not in use has to return at once. */
  applied?(index: LogIndex, tookMs: number): void;
  /** Another node's snapshot, or a rebuilt state, has replaced the data. */
  restored?(): void;
  /** The role, the leader, the membership or the settings may have changed. */
  changed?(): void;
  /** The member ends. The part sends, writes and answers nothing any more. */
  stop?(): void;
}

type Event = keyof Part;

/** Passes each event to the parts that have a method for it, in their order. */
export class Parts implements Required<Part> {
  readonly #ticked: readonly Part[];
  readonly #afterEntries: readonly Part[];
  readonly #afterChanges: readonly Part[];
  readonly #all: readonly Part[];
  #isStopped = false;

  constructor(parts: readonly (Part | null)[]) {
    this.#all = parts.filter((part) => part !== null);
    const having = (event: Event): readonly Part[] => this.#all.filter((part) => part[event] !== undefined);
    this.#ticked = having("tick");
    this.#afterEntries = having("applied");
    this.#afterChanges = having("changed");
  }

  /** A part may stop the member. */
  tick(): void {
    for (const part of this.#ticked) if (!this.#isStopped) part.tick!();
  }

  applied(index: LogIndex, tookMs: number): void {
    const parts = this.#afterEntries;
    for (let at = 0; at < parts.length; at++) parts[at]!.applied!(index, tookMs);
  }

  restored(): void {
    for (const part of this.#all) part.restored?.();
  }

  changed(): void {
    const parts = this.#afterChanges;
    for (let at = 0; at < parts.length; at++) parts[at]!.changed!();
  }

  stop(): void {
    this.#isStopped = true;
    for (const part of this.#all) part.stop?.();
  }
}
