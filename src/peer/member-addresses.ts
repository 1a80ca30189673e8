// Where a member is recorded, where it says that it is, and whether the recorded address still answers.

import type { Member } from "../raft/types.ts";
import { isSameAddress, type PeerAddress } from "./hello.ts";
import type { LinkEnvironment } from "./transport-options.ts";

/** Shared by the links to one member. */
export class MemberAddresses {
  /** As the membership has it. */
  listed: Member;
  /** As the node itself says; null when it has not said so. */
  claimed: PeerAddress | null = null;
  /** A link has been opened to that address, and no attempt has failed there since. */
  isClaimedAnswering = false;

  readonly #environment: LinkEnvironment;
  /** When the member was last heard at the recorded address, on the monotonic clock. */
  #heardMs: number;
  /** An attempt to reach it there has failed since. */
  #hasFailed = false;

  constructor(environment: LinkEnvironment, listed: Member) {
    this.#environment = environment;
    this.listed = listed;
    this.#heardMs = environment.process?.startedMs ?? 0;
  }

  /** Whether the member may be taken to be at another address. Builds below feature level 17 do not wait. */
  get isListedSilent(): boolean {
    const { clock, options, process } = this.#environment;
    if (process === undefined) return true;
    return this.#hasFailed && clock.monotonicMs() - this.#heardMs >= options.claimDelayMs;
  }

  /** Takes a new entry of the membership; true if it has another address. */
  list(member: Member): boolean {
    const hasMoved = !isSameAddress(member, this.listed);
    this.listed = member;
    // An older membership, which a node that catches up passes through, must not hide the address at which the member is.
    if (hasMoved && isSameAddress(member, this.claimed ?? member))
      this.answered(this.#environment.clock.monotonicMs());
    return hasMoved;
  }

  /** The member was at the recorded address at `heardMs`. */
  answered(heardMs: number): void {
    this.#heardMs = Math.max(this.#heardMs, heardMs);
    this.#hasFailed = false;
  }

  /** An attempt to open a link to the recorded address has failed. */
  failed(): void {
    this.#hasFailed = true;
  }
}
