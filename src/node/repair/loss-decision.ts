// Whether a leader may declare keys lost from an entry on, and which commands may have been answered by then.
//
// A member that applies the entry without knowing of the decision has another state, and has to be replaced. That needs a majority of the
// voters without it. So those that are known to have halted before the entry must be such a majority. A witness applies nothing,
// and counts among them.

import { type CommandPosition, isAfter, type LogIndex, type NodeId } from "../../raft/types.ts";
import type { MemberState } from "./halt-recovery.ts";

export interface LossQuestion {
  readonly leaderId: NodeId;
  readonly index: LogIndex;
  /** Of the leader's log. */
  readonly lastIndex: LogIndex;
  /** Other members have had their time to come back, or to supply a good copy. */
  readonly hasWaited: boolean;
}

/** The last command that may have been answered; null if the keys may not be declared lost now. */
export function answeredBeforeLoss(
  { hasWaited, index, lastIndex, leaderId }: LossQuestion,
  states: readonly MemberState[],
): CommandPosition | null {
  const all = { index: lastIndex + 1, position: 0 };
  const halted = states.filter(
    ({ member, state }) =>
      member.id === leaderId ||
      member.isWitness === true ||
      (state !== null && state.haltIndex !== 0 && state.appliedIndex < index),
  );
  if (halted.length < states.length) return hasWaited && isMajority(halted, states) ? all : null;
  const last = halted
    .filter(({ member }) => !member.isWitness)
    .map(({ state }) => ({ index: state!.answeredIndex, position: state!.answeredPosition }))
    .reduce((one, other) => (isAfter(one, other) ? one : other));
  return isAfter(last, all) ? all : last;
}

/** Whether `some` have most of the voters of `all`. */
export function isMajority(some: readonly MemberState[], all: readonly MemberState[]): boolean {
  return 2 * votersIn(some) > votersIn(all);
}

function votersIn(states: readonly MemberState[]): number {
  return states.filter(({ member }) => member.voting).length;
}
