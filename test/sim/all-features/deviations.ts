// The ways in which a client can tell the cluster from one Redis that never fails. Each is accepted only if the run had its cause at that time.
// A new row weakens the product, so it needs a reason why no server could do better.

import { isEndless } from "./call-source.ts";
import { type Connection, errorOf, type Operation, signaturesOf, timeoutMsOf } from "./operation.ts";

/**
 *   leading       the node leads the only shard
 *   cluster mode  the nodes treat their clients as those of Redis Cluster
 *   lossy         the network loses packets, or is slow
 *   server        a node is faulty, or its links are
 *   loss          the process has died or hangs
 *   memory        the process, or a node, is short of memory
 *   disk          a node is short of disk space
 *   full log      the node takes no entries until its snapshot is written
 *   no commit     the leader has had entries for an election timeout without committing one, as behind a large entry on a slow line
 *   restart       all nodes of a shard restart, without waiting for gateways to catch up
 *   snapshot      the node has installed a snapshot in the place of entries that it has not applied
 *   successor     one of several shards has a new leader that had just done so
 *   migration     a slot or a prefix is changing its owner
 *   old level     the cluster runs at the previous feature level
 *   clock         the wall clock of a node jumps
 *   maxmemory     `maxmemory` is set, and no key may be evicted
 *   eviction      `maxmemory` is set with a policy that evicts
 *   no cluster    the node has lost its disk, and has not joined again
 *   removed       the node has learned that it is no member any more
 *   revocation    the clients' user is deleted
 *   pause         CLIENT PAUSE is in force on the process
 *   client limit  `maxclients` or a limit for the buffers of clients is low on the process
 *   unblock, kill an operator sends CLIENT UNBLOCK or CLIENT KILL for the connection
 */
export type CauseKind =
  | "leading"
  | "cluster mode"
  | "lossy"
  | "server"
  | "loss"
  | "memory"
  | "disk"
  | "full log"
  | "no commit"
  | "restart"
  | "snapshot"
  | "successor"
  | "migration"
  | "old level"
  | "clock"
  | "maxmemory"
  | "eviction"
  | "no cluster"
  | "removed"
  | "revocation"
  | "pause"
  | "client limit"
  | "unblock"
  | "kill";

export interface Cause {
  readonly kind: CauseKind;
  /** The process or connection, if it concerns one. */
  readonly host: string;
  readonly fromMs: number;
  /** Infinity while it lasts. */
  toMs: number;
  /** For a loss without other faults: how long the nodes take to notice it. */
  noticeMs?: number;
  /** For a loss: the process has only hung, and has continued by the end. */
  hasContinued?: boolean;
  /** For a loss: when the next process was started. The clients of that one have not lost theirs. */
  restartedMs?: number;
}

/** What a client has seen and the specification does not give, in the words of guarantees.md. */
export const deviations = {
  error: "an error that Redis does not give",
  "closed connection": "a closed connection",
  "failed EXEC": "a failed `EXEC` without a change",
  "lost element": "no element, although its blocked pop has taken one",
  message: "a message from before its `SUBSCRIBE`, or not the last ones before its `UNSUBSCRIBE`",
  "overtaken message": "a message after a later one, or after a later change of subscriptions",
  "overtaken notification": "a keyspace notification after a later one for the same key",
  "message out of place": "a message before or after its place among the replies",
  "missed message": "no message, although it has subscribed",
} as const;

export type Deviation = keyof typeof deviations | "early timeout";

interface Scene {
  readonly operation: Operation | null;
  readonly connection: Connection;
  readonly error: string;
  readonly isOnGateway: boolean;
  readonly isPatient: boolean;
  /** Whether there was such a cause during the deviation, or shortly before. */
  had(kind: CauseKind, host?: string): boolean;
  /** Whether the connection's process has been gone so briefly that no node can know it yet, or went afterwards. */
  readonly isLossUnnoticed: boolean;
  /** Whether that process was gone at any time during the operation. */
  readonly isTargetLost: boolean;
  /** Whether the operation has taken as long as a process waits to catch up with the leader. */
  readonly hasWaited: boolean;
  /** A command has run with the key on another shard than the key's own. */
  readonly hasTransferred: boolean;
  /** Since the connection has logged in. */
  readonly wasUserDeleted: boolean;
  /** The same, but only up to the time of the deviation. */
  readonly isUserDeleted: boolean;
}

interface Row {
  readonly deviation: Deviation;
  readonly cause: string;
  readonly holds: (scene: Scene) => boolean;
}

const outOfMemory = /^(EXECABORT .*)?OOM /;
const outOfSpace = /^(EXECABORT .*)?MISCONF /;
const outage = /^(EXECABORT .*)?(CLUSTERDOWN|LOADING|TIMEOUT|TRYAGAIN) /;
const afterFailure = /an earlier command of its pipeline has failed$/;
const notLoggedIn = /^(EXECABORT .*)?(NOPERM|NOAUTH|WRONGPASS) /;
const noCluster = /^(EXECABORT .*)?NOCLUSTER /;
const redirection = /^(EXECABORT .*)?(MOVED|ASK|CROSSSLOT) /;
const givenUpRead = /^ERR Two leaders were lost/;
const lostRead = /^LOADING no reply from leader for read$/;
const unblocked = /^UNBLOCKED /;
const stoppedScript = /^(EXECABORT .*)?ERR (Script stopped after \d+ steps|This script was stopped at)/;

export const acceptedDeviations: readonly Row[] = [
  {
    deviation: "error",
    cause: "A node, or the client's gateway, is short of memory.",
    holds: ({ error, had }) => outOfMemory.test(error) && had("memory"),
  },
  {
    deviation: "error",
    cause: "Nodes are short of disk space.",
    holds: ({ error, had }) => outOfSpace.test(error) && had("disk"),
  },
  {
    deviation: "error",
    cause: "A script exceeds `script-max-steps`.",
    holds: ({ error, operation }) => stoppedScript.test(error) && operation.calls.some(isEndless),
  },
  {
    deviation: "error",
    cause: "The client is connected to a node, and a node or a link has failed.",
    holds: ({ error, had, isOnGateway }) => outage.test(error) && !isOnGateway && had("server"),
  },
  {
    deviation: "error",
    cause:
      "A failure, a migration, a lost packet or a shortage of memory outlasts `leader-wait-timeout` or `proxy-response-timeout`.",
    holds: ({ error, had, isPatient }) =>
      outage.test(error) &&
      !isPatient &&
      ["server", "migration", "memory", "lossy"].some((kind) => had(kind)),
  },
  {
    // Otherwise the write would take effect without the earlier one.
    deviation: "error",
    cause: "An earlier command of the pipeline has failed for one of these causes.",
    holds: ({ error, operation }) => afterFailure.test(error) && followsFailure(operation),
  },
  {
    deviation: "closed connection",
    cause:
      "A failure or a lost packet outlasts `leader-wait-timeout` or `proxy-response-timeout`, and the outcome of a write is unknown. Or the client has subscribed, and its gateway has missed messages or does not have the current ACL users.",
    holds: ({ connection, had, isPatient }) =>
      !isPatient && (had("server") || had("lossy")) && mayMissSomething(connection),
  },
  {
    deviation: "error",
    cause:
      "Two leaders, or the links to them, are lost during one read. The read may have crashed them, so it is not sent again.",
    holds: ({ error, had }) => givenUpRead.test(error) && had("server"),
  },
  {
    deviation: "error",
    cause: "All nodes of a shard have restarted, so that none has the reply to a read that preceded a write.",
    holds: ({ error, had }) => lostRead.test(error) && had("restart"),
  },
  {
    deviation: "error",
    cause:
      "The client's node has lost its disk, so it knows no user and no cluster until it has joined again.",
    holds: ({ connection, error, had }) =>
      (notLoggedIn.test(error) || noCluster.test(error)) && had("no cluster", connection.target),
  },
  {
    deviation: "error",
    cause: "The client's gateway hangs.",
    holds: ({ connection, error, had }) => outage.test(error) && had("loss", connection.target),
  },
  {
    deviation: "closed connection",
    cause: "The client's node or gateway dies or hangs.",
    holds: ({ connection, had }) => had("loss", connection.target),
  },
  {
    deviation: "closed connection",
    cause:
      "The client is connected to a node, which cannot learn the outcome of a write or has missed a message or a change of the client's channels.",
    holds: ({ connection, had, isOnGateway }) =>
      !isOnGateway && had("server") && mayMissSomething(connection),
  },
  {
    deviation: "closed connection",
    cause: "The client's node or gateway is short of memory.",
    holds: ({ connection, had }) => had("memory", connection.target),
  },
  {
    deviation: "closed connection",
    cause:
      "All nodes of a shard have restarted, so that none has an outcome or a message that the client lacks.",
    holds: ({ had }) => had("restart"),
  },
  {
    deviation: "closed connection",
    cause:
      "The client has subscribed, and the new leader of another shard lacks messages that it has to relay, because it has just loaded a snapshot.",
    holds: ({ connection, had }) =>
      had("successor") && connection.operations.some(({ kind }) => kind === "subscribe"),
  },
  {
    deviation: "failed EXEC",
    cause: "A slot has begun to migrate, or a pin has changed, since `WATCH`.",
    holds: ({ had }) => had("migration"),
  },
  {
    deviation: "failed EXEC",
    cause: "A node still runs version 0.19, for which an `XREADGROUP` that finds nothing is a change.",
    holds: ({ had }) => had("old level"),
  },
  {
    deviation: "message",
    cause:
      "At that command, its node or gateway has no leader, or cannot catch up with it within half of `election-timeout`. Or no node of another shard sends its keyspace notifications within that time.",
    holds: ({ connection, had, hasWaited, operation }) =>
      (hasWaited && had("full log", connection.target)) ||
      ((hasWaited || operation.lacksLeader) &&
        ["server", "loss", "lossy", "memory"].some((kind) => had(kind))),
  },
  {
    deviation: "overtaken message",
    cause:
      "The subscriber's shard has not answered for an `election-timeout`, so that `PUBLISH` on another shard did not wait for it.",
    holds: ({ had }) => had("server") || had("lossy") || had("no commit"),
  },
  {
    deviation: "overtaken notification",
    cause:
      "They come from different shards, because the key has migrated, or a command has transferred its value.",
    holds: ({ had, hasTransferred }) => had("migration") || hasTransferred,
  },
  {
    deviation: "message out of place",
    cause:
      "The client is not connected to the leader of the only shard, so its messages and replies take different paths.",
    holds: ({ connection, had }) => !had("leading", connection.target) || had("server"),
  },
  {
    deviation: "missed message",
    cause: "The client's node has lost its disk, and has not joined again.",
    holds: ({ connection, had }) => had("no cluster", connection.target),
  },
  {
    deviation: "lost element",
    cause: "The client, its node or its gateway has gone while the reply was on its way, or just before.",
    // A pop that was logged before its node died may be committed only after an outage, when no process knows its client.
    holds: ({ connection, had, isLossUnnoticed }) =>
      isLossUnnoticed || (had("restart") && had("loss", connection.target)),
  },
  {
    deviation: "lost element",
    cause: "All nodes of a shard have restarted before the reply has reached the client's node or gateway.",
    holds: ({ had }) => had("restart"),
  },
  {
    deviation: "lost element",
    cause:
      "The client's node has lost the leader's reply, and the client has gone or was told that the outcome is unknown. The node then either gets that entry only in a snapshot, or loses its link to its own leader again while it puts the element back.",
    holds: ({ connection, had, isTargetLost, operation }) =>
      hasUnknownOutcome(operation) && had("snapshot", connection.target) && !isTargetLost,
  },
  {
    // A gateway may write only what its clients' users may, or one that is broken into could add elements to any key.
    deviation: "lost element",
    cause:
      "Before the reply has reached the client's gateway, the client's user was deleted or disabled, or has lost its password or the permission for that pop. The gateway logs a warning.",
    holds: ({ had, isOnGateway, operation }) =>
      isOnGateway && hasUnknownOutcome(operation) && had("revocation"),
  },
];

/** Redis does these things too, but the specification does not. The manual's table does not list them. */
const asInRedis: readonly Row[] = [
  { deviation: "early timeout", cause: "A clock jumps ahead, or is fast.", holds: ({ had }) => had("clock") },
  {
    deviation: "early timeout",
    cause: "CLIENT UNBLOCK.",
    holds: ({ connection, had }) => had("unblock", connection.name),
  },
  {
    deviation: "early timeout",
    cause: "WAIT does not wait on a node that neither leads nor forwards commands.",
    holds: ({ connection, had, isOnGateway, operation }) =>
      operation.calls[0][0] === "WAIT" &&
      !isOnGateway &&
      (had("no cluster", connection.target) ||
        had("removed", connection.target) ||
        (had("cluster mode") && had("server"))),
  },
  {
    deviation: "early timeout",
    cause:
      "A shard refuses the WAIT of a deleted user, whose gateway has yet to close the connection. The count is still true.",
    holds: ({ had, isOnGateway, operation }) =>
      operation.calls[0][0] === "WAIT" && isOnGateway && had("revocation"),
  },
  {
    deviation: "error",
    cause: "CLIENT UNBLOCK with ERROR.",
    holds: ({ connection, error, had }) => unblocked.test(error) && had("unblock", connection.name),
  },
  {
    deviation: "closed connection",
    cause: "CLIENT KILL.",
    holds: ({ connection, had }) => had("kill", connection.name),
  },
  {
    deviation: "closed connection",
    cause: "The client exceeds `maxclients`, `maxmemory-clients` or the limit of one of its buffers.",
    holds: ({ connection, had }) => had("client limit", connection.target),
  },
  {
    deviation: "error",
    cause: "As in Redis Cluster, the node does not serve the slot, or not now.",
    holds: ({ error, had, isOnGateway }) =>
      had("cluster mode") &&
      !isOnGateway &&
      (redirection.test(error) || (/TRYAGAIN /.test(error) && had("migration"))),
  },
  {
    deviation: "overtaken message",
    cause: "As in Redis Cluster, PUBLISH does not wait for the other shards.",
    holds: ({ had, isOnGateway }) => had("cluster mode") && !isOnGateway,
  },
  {
    deviation: "error",
    cause: "The data exceed `maxmemory`, and no key may be evicted.",
    holds: ({ error, had }) => outOfMemory.test(error) && (had("maxmemory") || had("eviction")),
  },
  {
    deviation: "error",
    cause: "The client's user is deleted. A process that is cut off learns that late.",
    holds: ({ error, isUserDeleted }) => notLoggedIn.test(error) && isUserDeleted,
  },
  {
    deviation: "closed connection",
    cause: "The client's user is deleted, which a process that is cut off learns late.",
    holds: ({ wasUserDeleted }) => wasUserDeleted,
  },
  {
    deviation: "closed connection",
    cause: "The client has ended its input while CLIENT PAUSE held its command.",
    holds: ({ connection, had }) => connection.hasEndedInput === true && had("pause", connection.target),
  },
];

/** Whether it is an error that the specification never gives. */
export function isDeviating(error: string | null): boolean {
  return (
    error !== null &&
    [
      outOfMemory,
      outOfSpace,
      outage,
      stoppedScript,
      givenUpRead,
      notLoggedIn,
      noCluster,
      redirection,
      unblocked,
    ].some((pattern) => pattern.test(error))
  );
}

/** Whether it is one of those errors, and comes from the state of the cluster and not from the command. */
export function isRefusal(error: string): boolean {
  return isDeviating(error) && !stoppedScript.test(error);
}

/** Such a write may take effect at any later time. */
export function hasUnknownOutcome(operation: Operation): boolean {
  return operation.reply === null || errorOf(operation)?.startsWith("TIMEOUT") === true;
}

/** CLIENT UNBLOCK also ends a command that is still on its way, so its nil says nothing about the data. */
export function isUnblocked(operation: Operation, causes: Causes): boolean {
  const { answeredMs, connection, reply, sentMs } = operation;
  const mayBe = reply?.kind === "nil" && timeoutMsOf(operation) !== null;
  return mayBe && causes.had("unblock", [sentMs, answeredMs], connection.name);
}

export interface CauseTimes {
  /** How long a fault may still have effects after it has ended. */
  readonly aftermathMs: number;
  /** How long a process waits at most to catch up with the leader. */
  readonly catchUpMs: number;
  /** `leader-wait-timeout` and `proxy-response-timeout` are longer than any fault. */
  readonly isPatient: boolean;
}

/** What has happened in a run. */
export class Causes {
  /** How often each deviation was accepted. */
  readonly accepted: Record<string, number> = {};
  readonly #all: Cause[] = [];
  readonly #times: CauseTimes;

  constructor(times: CauseTimes) {
    this.#times = times;
  }

  get aftermathMs(): number {
    return this.#times.aftermathMs;
  }

  begin(kind: CauseKind, host: string, nowMs: number): Cause {
    const cause = { kind, host, fromMs: nowMs, toMs: Infinity };
    this.#all.push(cause);
    return cause;
  }

  /** Whether there was such a cause within `[fromMs, toMs]`, or shortly before. */
  had(kind: CauseKind, [fromMs, toMs]: readonly number[], host?: string): boolean {
    const isThen = (cause: Cause): boolean => cause.fromMs <= toMs && cause.toMs + this.aftermathMs >= fromMs;
    return this.#all.some((cause) => isOf(cause, kind, host) && isThen(cause));
  }

  /** Whether a row accepts a deviation of the connection within `[fromMs, toMs]`. */
  explain(
    deviation: Deviation,
    of: Operation | Connection,
    [fromMs, toMs]: readonly number[],
    hasTransferred = false,
  ): boolean {
    const operation = "connection" in of ? of : null;
    const connection = operation?.connection ?? of;
    const { aftermathMs } = this.#times;
    const openedMs = connection.operations[0]?.sentMs ?? fromMs;
    const losses = this.#all.filter(
      (cause) =>
        isOf(cause, "loss", connection.target) &&
        cause.toMs >= fromMs &&
        (cause.restartedMs ?? Infinity) > openedMs,
    );
    // A process that continues after a hang learns only then that a client has left. A real one also asks its kernel before it replies.
    const hang = losses.find(
      (cause) => cause.hasContinued === true && connection.hasLeft && cause.fromMs <= connection.endedMs,
    );
    const noticedMs =
      hang?.toMs ??
      Math.min(
        connection.endedMs + aftermathMs,
        ...losses.map((cause) => cause.fromMs + (cause.noticeMs ?? aftermathMs)),
      );
    const untilEnd = [openedMs, connection.endedMs];
    const wasUserDeleted = this.had("revocation", untilEnd);
    const isClosedAsInRedis =
      wasUserDeleted ||
      this.had("kill", untilEnd, connection.name) ||
      this.had("client limit", [fromMs, toMs], connection.target);
    // A node or gateway that closes a connection for a reason of its own knows what it has not sent.
    const isSpared =
      operation?.reply === null && !connection.hasLeft && losses.length === 0 && !isClosedAsInRedis;
    // A client that has got TIMEOUT has not gone, so its element is put back unless its process dies.
    const isStillThere = operation?.reply != null && losses.length === 0;
    // A node or gateway that has sent nothing to a client that has gone knows that, and puts the element back.
    const isUnsent = connection.hasLeft && connection.socket?.hasReadAll === true && losses.length === 0;
    const scene: Scene = {
      operation,
      connection,
      error: (operation && errorOf(operation)) ?? "",
      isOnGateway: connection.target.startsWith("g"),
      had: (kind, host) => this.had(kind, [fromMs, toMs], host),
      isPatient: this.#times.isPatient,
      isLossUnnoticed: fromMs <= noticedMs && !isStillThere && !isUnsent && !isSpared,
      isTargetLost: losses.some((cause) => cause.fromMs <= toMs),
      wasUserDeleted,
      isUserDeleted: this.had("revocation", [untilEnd[0], toMs]),
      hasTransferred,
      hasWaited: toMs - fromMs >= this.#times.catchUpMs,
    };
    const row = [...acceptedDeviations, ...asInRedis].find(
      (each) => each.deviation === deviation && each.holds(scene),
    );
    if (row !== undefined) this.accepted[deviation] = (this.accepted[deviation] ?? 0) + 1;
    return row !== undefined;
  }
}

/** It was sent before the error of an earlier operation had arrived. */
function followsFailure(operation: Operation): boolean {
  const { operations } = operation.connection;
  return operations
    .slice(0, operations.indexOf(operation))
    .some(
      (earlier) =>
        earlier.answeredMs >= operation.sentMs &&
        isDeviating(errorOf(earlier)) &&
        !afterFailure.test(errorOf(earlier)),
    );
}

/** It has subscribed, or its oldest open operation is a write. */
function mayMissSomething({ operations }: Connection): boolean {
  const open = operations.find(({ reply }) => reply === null);
  return (
    operations.some(({ kind }) => kind === "subscribe") ||
    (open !== undefined && signaturesOf(open).length > 0)
  );
}

function isOf(cause: Cause, kind: CauseKind, host = cause.host): boolean {
  return cause.kind === kind && cause.host === host;
}
