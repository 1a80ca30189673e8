// While this node leads, sends changed users and function libraries to the other shards until they have them. A shard that has received a
// change passes it on too, so all shards converge even if the shard where the change was made is gone. A shard without slots also
// gets the cluster-wide options, once.

import { Backoff } from "../base/backoff.ts";
import { ruleLevels } from "../base/level-rules.ts";
import { inheritArgs } from "../commands/server/settings.ts";
import { type CallOutcome } from "../engine/slots/call-outcome.ts";
import { errorReply } from "../engine/slots/encoded-replies.ts";
import { isSearchKind } from "../keyspace/definitions.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import { errors } from "../resp/errors.ts";
import {
  changesAfter,
  defineCommand,
  definitionWords,
  isTooNewFor,
} from "../shard-entries/definition-entries.ts";
import type { ShardId } from "../shard-state/slot-table.ts";
import { askAs, type LeadingMember, ownClientOf } from "../engine/requests/own-call.ts";
import type { ShardEnvironment, ShardMember } from "./member.ts";
import type { ShardCalls } from "./shard-calls.ts";

export interface DefinitionGossipOptions extends Pick<ShardEnvironment, "clock" | "commands" | "logger"> {
  readonly calls: ShardCalls;
  readonly member: LeadingMember & Pick<ShardMember, "level" | "rules" | "raft" | "replica">;
  /** A remote shard has received changes. */
  readonly synced: () => void;
}

/** What a remote shard has received in this term. */
interface SyncState {
  /** The shard has all changes up to this revision of this node. */
  revision: number;
  /** The shard has got the options, or needs none from this one. */
  hasOptions: boolean;
  isBusy: boolean;
  /** At the last attempt, the shard's build did not support shared definitions. */
  isOlder: boolean;
  /** Since when the shard has been behind, on the monotonic clock; null until an attempt has failed. */
  behindMs: number | null;
  hasWarned: boolean;
  readonly backoff: Backoff;
}
/** Before a shard of an older build is asked again. */
const olderRetryMs = 10_000;
/** A warning is logged when a shard has had outdated users for this long. */
const warningMs = 10_000;

/** One for each member. */
export class DefinitionGossip {
  readonly #beginBackoff = new Backoff("call");
  readonly #options: DefinitionGossipOptions;
  readonly #syncs = new Map<ShardId, SyncState>();
  #term = 0;
  #isBeginning = false;

  constructor(options: DefinitionGossipOptions) {
    this.#options = options;
  }

  /** To be called after entries have been applied, and periodically. Cheap while all shards are up to date. */
  tick(): void {
    const { member } = this.#options;
    const { shard, editions } = member.replica.stateMachine.keyspace;
    if (shard === null || !member.rules.sharesDefinitions) return;
    if (member.disposition !== "serve" || member.raft.currentTerm !== this.#term) this.#syncs.clear();
    this.#term = member.raft.currentTerm;
    if (member.disposition !== "serve") return;
    if (editions === null) return this.#begin();
    for (const id of shard.remoteShards.keys()) {
      const sync = this.#syncStateOf(id);
      const options = sync.isBusy ? null : this.#optionsFor(id, sync);
      if (options !== null) this.#sendOptions(id, sync, options);
      else if (sync.revision !== editions.revision && !sync.isBusy) this.#send(id, sync);
    }
  }

  /** Whether a shard that is to get its first slots knows the users, functions and options for them. */
  isInformed(id: ShardId): boolean {
    const { member } = this.#options;
    const { editions } = member.replica.stateMachine.keyspace;
    if (!member.rules.sharesDefinitions) return true;
    const sync = this.#syncs.get(id);
    if (sync === undefined || this.#optionsFor(id, sync) !== null) return false;
    return sync.isOlder || sync.revision === editions?.revision;
  }

  /** Whether a change of an index or alias has yet to reach a shard that can take it. */
  lacksIndexChange(id: ShardId): boolean {
    const { editions } = this.#options.member.replica.stateMachine.keyspace;
    const sync = this.#syncs.get(id);
    if (editions === null || sync?.isOlder === true) return false;
    return editions.after(sync?.revision ?? 0).some(({ kind }) => isSearchKind(kind));
  }

  /** Whether the changes up to that `DefinitionVersions.revision` have yet to reach the shard. */
  lacksChanges(id: ShardId, revision: number): boolean {
    const { editions } = this.#options.member.replica.stateMachine.keyspace;
    // Revisions start over when a snapshot is installed.
    return (this.#syncs.get(id)?.revision ?? 0) < Math.min(revision, editions?.revision ?? 0);
  }

  /** How many shards are behind; null on a node that does not send definitions. */
  get outdatedCount(): number | null {
    const { member } = this.#options;
    const { shard, editions } = member.replica.stateMachine.keyspace;
    if (shard === null || editions === null || member.disposition !== "serve") return null;
    return [...shard.remoteShards.keys()].filter((id) => this.#syncStateOf(id).revision !== editions.revision)
      .length;
  }

  #syncStateOf(id: ShardId): SyncState {
    let sync = this.#syncs.get(id);
    if (sync === undefined) {
      sync = {
        revision: 0,
        hasOptions: false,
        isBusy: false,
        backoff: new Backoff("call"),
        isOlder: false,
        behindMs: null,
        hasWarned: false,
      };
      this.#syncs.set(id, sync);
    }
    return sync;
  }

  /** Appends the entry from which all nodes of the shard record versions of definitions. */
  #begin(): void {
    if (this.#isBeginning) return;
    const { clock, commands, member } = this.#options;
    this.#isBeginning = true;
    askAs(ownClientOf(member), commands, { args: [defineCommand.name, "begin"], dbIndex: 0 }, () => {
      clock.after(this.#beginBackoff.failed(), () => (this.#isBeginning = false));
      clock.endOfTurn(() => this.tick());
    });
  }

  /** The write that gives the shard the options which it still needs; null if there is none. */
  #optionsFor(id: ShardId, sync: SyncState): readonly string[] | null {
    const { rules, settings, shard } = this.#options.member.replica.stateMachine.keyspace;
    if (sync.hasOptions || shard === null || !rules.inheritsOptions) return null;
    sync.hasOptions = shard.table.ownsSlots(id);
    return sync.hasOptions || !shard.table.ownsSlots(shard.id) ? null : inheritArgs(settings);
  }

  #sendOptions(id: ShardId, sync: SyncState, args: readonly string[]): void {
    const { calls, clock, synced } = this.#options;
    sync.isBusy = true;
    calls.relay({ shardId: id, args, isUrgent: true }, (answer, failures) => {
      sync.hasOptions ||= answer !== null || failures.some(isOfOlderBuild);
      clock.after(sync.backoff.pauseAfter(sync.hasOptions), () => {
        sync.isBusy = false;
        this.tick();
        synced();
      });
    });
  }

  #send(id: ShardId, sync: SyncState): void {
    const { clock, member } = this.#options;
    const { keyspace } = member.replica.stateMachine;
    const { words, revision } = changesAfter(keyspace, sync.revision);
    const args = [defineCommand.name, "hear", ...words];
    sync.isBusy = true;
    if (isTooNewFor(keyspace, id, words)) return this.#holdBack(id, sync);
    // Messages for that shard wait for this call.
    this.#options.calls.relay({ shardId: id, args, isUrgent: true }, (answer, failures) => {
      const isOlder = failures.some(isOfOlderBuild);
      sync.isOlder = isOlder && answer === null;
      if (answer !== null) Object.assign(sync, { revision, behindMs: null, hasWarned: false });
      else this.#warn(id, sync);
      if (answer !== null || isOlder) this.#options.synced();
      clock.after(sync.isOlder ? olderRetryMs : sync.backoff.pauseAfter(answer !== null), () => {
        sync.isBusy = false;
        this.tick();
      });
    });
  }

  /** The shard stays behind, and so gets no first slots, until its feature level has risen or is known. */
  #holdBack(id: ShardId, sync: SyncState): void {
    sync.isOlder = false;
    this.#warn(
      id,
      sync,
      `some users are restricted to databases, which needs feature level ${ruleLevels.restrictsDatabases}; upgrade it`,
    );
    this.#options.clock.after(sync.backoff.failed(), () => {
      sync.isBusy = false;
      this.tick();
    });
  }

  #warn(id: ShardId, sync: SyncState, cause?: string): void {
    const { clock, logger } = this.#options;
    sync.behindMs ??= clock.monotonicMs();
    if (sync.hasWarned || clock.monotonicMs() - sync.behindMs < warningMs) return;
    sync.hasWarned = true;
    const reason = sync.isOlder
      ? "it runs an older vlot; upgrade it"
      : "none of its nodes has accepted the update; check them with vlot doctor";
    logger.warning(`Shard ${id} still has outdated ACL users and functions: ${cause ?? reason}`);
  }
}

interface DefinitionPushOptions extends Pick<ShardEnvironment, "clock" | "config"> {
  readonly calls: ShardCalls;
}

const pushRetryMs = 250;

/**
 * Sends changed users to all other shards before the client that changed them gets its reply. The leader's gossip sends them too; a change
 * that arrives twice has no effect. `done` is told whether all shards have committed them within `leader-wait-timeout`. False, without a
 * call, if there is nothing to send.
 */
export function pushUsers(
  { calls, clock, config }: DefinitionPushOptions,
  keyspace: Keyspace,
  names: readonly string[],
  done: (isEverywhere: boolean) => void,
): boolean {
  const { shard } = keyspace;
  const words = names.flatMap((name) => definitionWords(keyspace, "user", name));
  if (shard === null || shard.remoteShards.size === 0 || words.length === 0) return false;
  const args = [defineCommand.name, "hear", ...words];
  const open = new Set(shard.remoteShards.keys());
  const timer = clock.after(
    Math.max(config.get("leader-wait-timeout"), config.get("election-timeout")),
    () => {
      open.clear();
      done(false);
    },
  );
  // A node that hangs must not use up the time, so each round begins with another node and does not wait for the round before.
  const send = (round: number): void => {
    for (const id of open) {
      if (isTooNewFor(keyspace, id, words)) continue;
      const nodes = shard.remoteShards.get(id)?.nodes ?? [];
      const first = round % Math.max(1, nodes.length);
      const call = { shardId: id, nodes: [...nodes.slice(first), ...nodes.slice(0, first)], args };
      calls.relay(call, (answer) => {
        if ((answer === null && shard.remoteShards.has(id)) || !open.delete(id) || open.size > 0) return;
        timer.cancel();
        done(true);
      });
    }
    if (open.size > 0) clock.after(pushRetryMs, () => send(round + 1));
  };
  send(0);
  return true;
}

/** A node answers so if its build does not know what is relayed to it. */
function isOfOlderBuild({ reply }: CallOutcome): boolean {
  return reply === errorReply(errors.syntax);
}
