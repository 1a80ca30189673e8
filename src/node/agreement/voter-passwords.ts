// Which `requirepass` most voters have. Each node has that option for itself, but the clients of a gateway must not notice which node leads.
// Members tell each other the hash when a control link opens and when it changes, so a new leader knows it of all who have voted for it.
// The hashes are kept only in memory.

import type { Member, NodeId } from "../../raft/types.ts";

/** Stands for a node without a password. */
export const noPassword = "";

/** One for each member. */
export class VoterPasswords {
  /** What each member has told last. It still counts while that member is down. */
  readonly #hashes = new Map<NodeId, string>();
  #members: readonly Member[] | null = null;
  #agreed: readonly string[] | null = null;

  /** Undefined if that member has not told it. */
  of(id: NodeId): string | undefined {
    return this.#hashes.get(id);
  }

  /** Returns whether the hash is new. */
  record(id: NodeId, hash: string): boolean {
    if (this.#hashes.get(id) === hash) return false;
    this.#hashes.set(id, hash);
    this.#members = null;
    return true;
  }

  /** As `agreedPasswords`; null if no voter's is known. It is the same array until a hash or `members` changes. */
  among(members: readonly Member[]): readonly string[] | null {
    if (members === this.#members) return this.#agreed;
    const hashes = members.filter(({ voting }) => voting).map(({ id }) => this.#hashes.get(id));
    this.#members = members;
    this.#agreed = hashes.some((hash) => hash !== undefined) ? agreedPasswords(hashes) : null;
    return this.#agreed;
  }
}

/**
 * The passwords that are valid, given that of each voter or undefined; none if clients need no password. In a tie, and where the unknown voters
 * could decide, all candidates are valid: each is valid on its own node anyway. No password is needed only if that is certain, or none is known.
 */
export function agreedPasswords(ofVoters: readonly (string | undefined)[]): readonly string[] {
  const countOf = (wanted: string | undefined): number => ofVoters.filter((hash) => hash === wanted).length;
  if (2 * countOf(noPassword) > ofVoters.length) return [];
  const hashes = [
    ...new Set(ofVoters.filter((hash): hash is string => hash !== undefined && hash !== noPassword)),
  ];
  const most = Math.max(...hashes.map(countOf));
  return hashes.filter((hash) => countOf(hash) + countOf(undefined) >= most).toSorted();
}
