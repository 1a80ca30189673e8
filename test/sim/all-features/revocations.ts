// Once the deletion of a user is acknowledged, a connection that had logged in before gets no newer data or messages, none of its later
// writes takes effect, and it is closed.

import { type Causes, hasUnknownOutcome, isUnblocked } from "./deviations.ts";
import type { Published } from "./messages.ts";
import { type Connection, describeOperation, errorOf, isOnData, type Operation } from "./operation.ts";
import type { Write } from "./write-order.ts";

/** An `ACL DELUSER` of the clients' user. */
export interface Revocation {
  readonly sentMs: number;
  readonly answeredMs: number;
  /** When the user began to be created again. */
  restoredMs: number;
}

export interface RevokingRun {
  /** Oldest first. */
  readonly revocations: readonly Revocation[];
  readonly writes: readonly Write[];
  readonly published: readonly Published[];
  readonly causes: Causes;
  readonly endMs: number;
}

/** When the first deletion after the connection's login was acknowledged; Infinity without one. */
export function revokedMsOf({ operations: [login] }: Connection, revocations: readonly Revocation[]): number {
  if (login?.reply?.kind !== "simple") return Infinity;
  return revocations.find(({ sentMs }) => login.answeredMs < sentMs)?.answeredMs ?? Infinity;
}

/** Throws at the first thing that a deleted user has got. */
export function checkRevocations(connection: Connection, run: RevokingRun): void {
  const { endedMs, name, operations, target } = connection;
  const [login] = operations;
  if (login?.reply?.kind !== "simple") return;
  // A node without a leader goes by the users that it has.
  const isStale = ({ answeredMs, restoredMs }): boolean =>
    answeredMs < login.sentMs && login.answeredMs < restoredMs;
  if (target.startsWith("g") && run.revocations.some(isStale))
    throw new Error(`a deleted user has logged in: ${describeOperation(login)}`);
  const revokedMs = revokedMsOf(connection, run.revocations);
  if (revokedMs === Infinity) return;
  const isLate = ({ sentMs }: Operation): boolean => sentMs > revokedMs;
  const isServed = (operation: Operation): boolean => {
    const { calls, kind } = operation;
    if (kind === "message") return isLate(run.published.find(({ text }) => text === calls[0][1]).publisher);
    // A node that is behind forwards an EXEC, which a changed key fails before the permissions of its commands are checked.
    const hasFailed = kind === "transaction" && operation.reply?.kind === "nil" && !target.startsWith("g");
    if (hasFailed || isUnblocked(operation, run.causes)) return false;
    return (
      isOnData(operation) && isLate(operation) && !hasUnknownOutcome(operation) && errorOf(operation) === null
    );
  };
  const served =
    operations.find(isServed) ??
    run.writes.find(({ operation }) => operation?.connection === connection && isLate(operation))?.operation;
  if (served !== undefined)
    throw new Error(`a user that was deleted at ${revokedMs} is served: ${describeOperation(served)}`);
  if (endedMs >= run.endMs) throw new Error(`a user that was deleted at ${revokedMs} keeps ${name}`);
}
