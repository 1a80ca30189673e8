// Invariant 21, in one life of a witness: it has no keys, and it keeps the entries that a data voter lacks, unless its log has reached
// `witness-log-size` or its disk is short of space. A log that is replaced by the leader's snapshot is not checked: the witness lacked
// that snapshot's last entry, so a majority of data nodes has it.

import type { LogIndex, Member } from "../../../src/raft/types.ts";
import { Violation } from "./violation.ts";
import type { WatchedNode } from "./watched-node.ts";

/** A node measures its disk only periodically. */
const shortageLastsMs = 5000;

export class WitnessWatch {
  readonly #node: WatchedNode;
  readonly #limitBytes: number;
  readonly #entryBytes = new Map<LogIndex, number>();
  #shortUntilMs = -Infinity;

  constructor(node: WatchedNode, limitBytes: number) {
    this.#node = node;
    this.#limitBytes = limitBytes;
  }

  /** To be called at each look. */
  look(): void {
    const { clockMs, disk, member, name } = this.#node;
    if (disk.freeBytes < 2 ** 40 || disk.capacityBytes < Infinity)
      this.#shortUntilMs = clockMs + shortageLastsMs;
    if (member.replica.stateMachine.keyspace.databases.some(({ size }) => size > 0))
      throw new Violation(21, `${name} is a witness and has keys`);
  }

  appended(index: LogIndex): void {
    const { log } = this.#node.member.replica;
    this.#entryBytes.set(index, log.sizeBytesAfter(index - 1) - log.sizeBytesAfter(index));
  }

  /** A compaction has dropped the entries up to `index`. */
  dropped(index: LogIndex): void {
    const { clockMs, cluster, member, name } = this.#node;
    const { log } = member.replica;
    const neededBytes = log.sizeBytesAfter(index) + this.#entryBytes.get(index)!;
    if (neededBytes > this.#limitBytes || clockMs < this.#shortUntilMs) return;
    // A witness that is behind still lists a node that has been removed, and has put its files aside.
    const newer = [...cluster.nodes.values()]
      .map((node) => node.member.raft)
      .filter(
        ({ commitIndex, membershipIndex }) =>
          membershipIndex > member.raft.membershipIndex && membershipIndex <= commitIndex,
      );
    const members = member.members.filter(({ id }) =>
      newer.every(({ membership }) => membership.members.some((each) => each.id === id)),
    );
    const lacking = members.find(
      ({ id, isWitness, voting }) => voting && !isWitness && !cluster.isOnDisk(id, index, log.termAt(index)),
    );
    if (lacking === undefined) return;
    throw new Violation(
      21,
      `${name} drops entry ${index}, which node ${lacking.id} lacks, with ${neededBytes} of ${this.#limitBytes} bytes in its log`,
    );
  }
}

/** For every configuration in the log of the node on `name`. */
export function checkWitnessCount(members: readonly Member[], name: string): void {
  const voters = members.filter(({ voting }) => voting);
  const witnesses = voters.filter(({ isWitness }) => isWitness);
  if (witnesses.length * 2 <= voters.length) return;
  throw new Violation(21, `${name} has ${witnesses.length} witnesses among ${voters.length} voters`);
}
