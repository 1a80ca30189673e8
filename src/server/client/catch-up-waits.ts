// Holds a command until this node has the newest users and cluster-wide settings, where this node alone decides by them:
//
//   - logins, and commands that show users or such settings (`LocalCommand.readsReplicated`)
//   - on a follower, a command that it would refuse for lack of permission, and the local commands of a user that ACL SETUSER has defined
//
// A change of subscriptions waits in the same way, for the messages that were published before it.
//
// Data commands that a follower permits need none of this: the leader checks those that are passed on, and reads that wait for a read
// index are checked again when the users change.

import { exec } from "../../commands/transactions/session.ts";
import type { LocalCommand } from "../../engine/command.ts";
import { defaultUserName } from "../../engine/permissions/user.ts";
import type { ClusterPort } from "../../engine/ports/cluster-port.ts";
import type { LocalContext } from "../../engine/context.ts";
import type { OtherShards } from "../messaging/messaging.ts";
import type { Client } from "./client.ts";

/** A catch-up that holds up no command of its client. */
export interface CatchUp {
  isDone: boolean;
  /** It counts for the commands in so many bytes of the client's input. */
  readonly receivedBytes: number;
  /** Is called when it is done. */
  onDone: (() => void) | null;
}

interface LocalCall {
  readonly command: LocalCommand;
  readonly args: readonly string[];
}

const noCalls: readonly LocalCall[] = [];

/** The clients of one node that wait for it to catch up. */
export class CatchUpWaits {
  readonly #cluster: Pick<ClusterPort, "catchUp" | "hasNewestState" | "leading">;
  readonly #waiting = new Set<Client>();
  readonly #unsubscribing = new Set<Client>();
  readonly #alongside = new Map<Client, CatchUp>();
  /** The client whose wait has just ended, while its input is processed. */
  #released: Client | null = null;
  #releasedShards: OtherShards | null = null;
  /** The wait counts for the commands in so many bytes of its input, which had arrived when it began. */
  #releasedBytes = 0;

  constructor(cluster: Pick<ClusterPort, "catchUp" | "hasNewestState" | "leading">) {
    this.#cluster = cluster;
  }

  /** Whether a local command has to wait; the client is resumed when it may run. */
  holds(client: Client, command: LocalCommand, args: readonly string[]): boolean {
    if (command.selectedDatabase !== undefined && selectsAtOnce(client)) return false;
    const changes = subscriptionChangesOf(client, command, args);
    if (changes.length === 0)
      return (
        command.changesSubscriptions !== true &&
        needsCatchUp(client.context, command, args) &&
        this.#hold(client)
      );
    if (this.#awaitsGap(client)) return true;
    const isHeld = this.#hold(client, otherShardsOf(client, changes));
    if (isHeld && changes.some((change) => !isSubscribing(change))) this.#unsubscribing.add(client);
    return isHeld;
  }

  /** As `holds`, for a PUBLISH, which must not pass the UNSUBSCRIBE of another client. */
  holdsPublisher(client: Client): boolean {
    return this.#unsubscribing.size > 0 && this.#hold(client);
  }

  /** For a local command that only has to wait with its reply: the catch-up that it needs, or null. The client's queue advances when that is done. */
  alongside(client: Client, command: LocalCommand, args: readonly string[]): CatchUp | null {
    if (!needsCatchUp(client.context, command, args)) return null;
    if (this.#isReleased(client)) return null;
    const { connection } = client;
    const newest = this.#alongside.get(client);
    if (newest !== undefined && connection.usedBytes <= newest.receivedBytes) return newest;
    const catchUp: CatchUp = { isDone: false, receivedBytes: connection.receivedBytes, onDone: null };
    const isWaiting = this.#cluster.catchUp(() => {
      catchUp.isDone = true;
      if (this.#alongside.get(client) === catchUp) this.#alongside.delete(client);
      client.queue.advance();
      catchUp.onDone?.();
    });
    if (isWaiting) this.#alongside.set(client, catchUp);
    return isWaiting ? catchUp : null;
  }

  /** As `holds`, for a command that is about to be refused for lack of permission. */
  holdsRefusal(client: Client): boolean {
    return client.access.awaitsConfirmation || (!this.#cluster.hasNewestState && this.#hold(client));
  }

  /** A new subscriber would get older messages or none, and one that leaves would miss its last ones. */
  #awaitsGap(client: Client): boolean {
    if (this.#waiting.has(client)) return true;
    const isWaiting = client.inbox.afterGap(() => {
      this.#waiting.delete(client);
      client.connection.resume();
    });
    if (isWaiting) this.#waiting.add(client);
    return isWaiting;
  }

  /** With `shards` the client waits for messages, which a leader usually has; otherwise for the users. */
  #hold(client: Client, shards: OtherShards | null = null): boolean {
    if (this.#isReleased(client) && this.#hasWaitedFor(shards)) return false;
    if (this.#waiting.has(client)) return true;
    const { receivedBytes } = client.connection;
    const release = (hasCaughtUp: boolean): void => {
      this.#waiting.delete(client);
      this.#unsubscribing.delete(client);
      this.#released = client;
      this.#releasedShards = shards;
      this.#releasedBytes = receivedBytes;
      client.access.newestUsersBytes = hasCaughtUp ? receivedBytes : -1;
      client.connection.resume();
      client.access.newestUsersBytes = -1;
      this.#released = null;
    };
    const isWaiting =
      shards === null ? this.#cluster.catchUp(release) : client.inbox.afterCommitted(shards, release);
    if (isWaiting) this.#waiting.add(client);
    return isWaiting;
  }

  #isReleased(client: Client): boolean {
    return client === this.#released && client.connection.usedBytes <= this.#releasedBytes;
  }

  /** Whether the wait that has just ended has included that of `#hold` for `wanted`. A leader that waits for messages does not catch up. */
  #hasWaitedFor(wanted: OtherShards | null): boolean {
    const awaited = this.#releasedShards;
    if (wanted === null) return awaited === null || !this.#cluster.leading;
    if (awaited === "all") return true;
    return wanted !== "all" && wanted.values().every((shardId) => awaited?.has(shardId) === true);
  }
}

/** The calls that change the client's subscriptions if the command runs: the command itself, or those that EXEC runs. */
function subscriptionChangesOf(
  client: Client,
  command: LocalCommand,
  args: readonly string[],
): readonly LocalCall[] {
  if (command !== exec && command.changesSubscriptions === undefined) return noCalls;
  const calls: readonly LocalCall[] =
    command === exec ? client.transaction.localCommands() : [{ command, args }];
  const { isActive } = client.inbox.subscriber;
  return calls.filter(
    (call) => call.command.changesSubscriptions !== undefined && (isActive || isSubscribing(call)),
  );
}

function isSubscribing({ command }: LocalCall): boolean {
  return command.channels !== undefined;
}

function otherShardsOf({ inbox }: Client, changes: readonly LocalCall[]): OtherShards {
  const all = new Set<string>();
  for (const { command, args } of changes) {
    const names = command.changesSubscriptions === true ? args.slice(1) : [];
    const shards = inbox.otherShardsOf(command.keySpecs.length > 0, names);
    if (shards === "all") return shards;
    for (const shardId of shards) all.add(shardId);
  }
  return all;
}

/** Whether this node has to catch up with the leader before it runs a local command. */
export function needsCatchUp(context: LocalContext, command: LocalCommand, args: readonly string[]): boolean {
  if (command.readsReplicated?.(context, args) === true) return true;
  const { client, cluster, server } = context;
  // The commands of a transaction are checked when they run, but nobody else checks the keys of WATCH.
  const isCheckedLater = command.group === "transactions" && command.keySpecs.length === 0;
  // Nodes and operators need RAFT.* in every state.
  const isExempt = isCheckedLater || command.group === "raft" || command.flags.includes("no_auth");
  return !isExempt && !cluster.hasNewestState && server.access.isDefined(client.user);
}

/**
 * Within a pipeline, a gateway treats SELECT of `default` as a follower does. It cannot tell whether ACL SETUSER has defined that user, so it
 * goes by the permissions. The leader checks the database of each request.
 */
function selectsAtOnce({ access, connection, context, user }: Client): boolean {
  const isOpen = access.isUnrestricted && user === defaultUserName;
  return isOpen && !connection.hasSentAll && context.config.get("role") === "gateway";
}
