// Tells the other shards of users and function libraries that have changed, while this node leads, until they have them. Who has heard of a
// change tells it as well: so all come to the same, though the shard where it was made may be gone.

import { changesAfter, defineCommand } from "../entries/definition-entries.ts";
import { isSearchKind } from "../../keyspace/definitions.ts";
import { errors } from "../../resp/errors.ts";
import type { ShardId } from "../state/slot-table.ts";
import { askAs, type LeadingMember, ownClientOf } from "../../node/requests/own-call.ts";
import type { ShardEnvironment, ShardMember } from "./member.ts";
import type { ShardCalls } from "./shard-calls.ts";

export interface DefinitionGossipOptions extends Pick<ShardEnvironment, "clock" | "commands" | "logger"> {
  readonly calls: ShardCalls;
  readonly member: LeadingMember & Pick<ShardMember, "level" | "rules" | "raft" | "replica">;
  /** A shard knows more than before. */
  readonly told: () => void;
}

/** What another shard has been told in this term. */
interface Told {
  /** It knows all changes up to this one, by the count of this node. */
  revision: number;
  isBusy: boolean;
  /** Its build knew nothing of this when it was asked last. */
  isOlder: boolean;
  /** Since when it lacks something; on the monotonic clock. */
  behindMs: number;
  hasWarned: boolean;
}

const retryMs = 500;
/** Before a shard of an older build is asked again. */
const olderRetryMs = 10_000;
/** After so long somebody should know that a shard goes by old users. */
const warningMs = 10_000;

export class DefinitionGossip {
  readonly #options: DefinitionGossipOptions;
  readonly #told = new Map<ShardId, Told>();
  #term = 0;
  #isBeginning = false;

  constructor(options: DefinitionGossipOptions) {
    this.#options = options;
  }

  /** To be called when entries have been applied, and now and then. Costs next to nothing while all have everything. */
  look(): void {
    const { member } = this.#options;
    const { shard, editions } = member.replica.stateMachine.keyspace;
    if (shard === null || !member.rules.sharesDefinitions) return;
    if (member.disposition !== "serve" || member.raft.currentTerm !== this.#term) this.#told.clear();
    this.#term = member.raft.currentTerm;
    if (member.disposition !== "serve") return;
    if (editions === null) return this.#begin();
    for (const id of shard.remoteShards.keys()) {
      const told = this.#toldTo(id);
      if (told.revision !== editions.revision && !told.isBusy) this.#tell(id, told);
    }
  }

  /** Whether a shard that is to get its first slots knows the users and functions for them. */
  isInformed(id: ShardId): boolean {
    const { member } = this.#options;
    const { editions } = member.replica.stateMachine.keyspace;
    if (!member.rules.sharesDefinitions) return true;
    const told = this.#told.get(id);
    return told !== undefined && (told.isOlder || told.revision === editions?.revision);
  }

  /** Whether a change of an index or alias has yet to reach a shard that can take it. */
  lacksIndexChange(id: ShardId): boolean {
    const { editions } = this.#options.member.replica.stateMachine.keyspace;
    const told = this.#told.get(id);
    if (editions === null || told?.isOlder === true) return false;
    return editions.after(told?.revision ?? 0).some(({ kind }) => isSearchKind(kind));
  }

  /** How many shards have yet to get something; null on a node that does not tell them. */
  get outdatedCount(): number | null {
    const { member } = this.#options;
    const { shard, editions } = member.replica.stateMachine.keyspace;
    if (shard === null || editions === null || member.disposition !== "serve") return null;
    return [...shard.remoteShards.keys()].filter((id) => this.#toldTo(id).revision !== editions.revision)
      .length;
  }

  #toldTo(id: ShardId): Told {
    let told = this.#told.get(id);
    if (told === undefined) {
      const behindMs = this.#options.clock.monotonicMs();
      told = { revision: 0, isBusy: false, isOlder: false, behindMs, hasWarned: false };
      this.#told.set(id, told);
    }
    return told;
  }

  /** From the first entry on all nodes of the shard note the same. */
  #begin(): void {
    if (this.#isBeginning) return;
    const { clock, commands, member } = this.#options;
    this.#isBeginning = true;
    askAs(ownClientOf(member), commands, { args: [defineCommand.name, "begin"], dbIndex: 0 }, () => {
      clock.after(retryMs, () => (this.#isBeginning = false));
      clock.endOfTurn(() => this.look());
    });
  }

  #tell(id: ShardId, told: Told): void {
    const { clock, member } = this.#options;
    const { keyspace } = member.replica.stateMachine;
    const { words, revision } = changesAfter(keyspace, told.revision);
    const args = [defineCommand.name, "hear", ...words];
    told.isBusy = true;
    let isOlder = false;
    const refused = (text: string): void => void (isOlder ||= text === errors.syntax);
    this.#options.calls.relay({ shardId: id, args, refused }, (answer) => {
      told.isOlder = isOlder && answer === null;
      if (answer !== null) Object.assign(told, { revision, behindMs: clock.monotonicMs(), hasWarned: false });
      else this.#warn(id, told);
      if (answer !== null || isOlder) this.#options.told();
      const pauseMs = told.isOlder ? olderRetryMs : retryMs;
      clock.after(answer === null ? pauseMs : 0, () => {
        told.isBusy = false;
        this.look();
      });
    });
  }

  #warn(id: ShardId, told: Told): void {
    const { clock, logger } = this.#options;
    if (told.hasWarned || clock.monotonicMs() - told.behindMs < warningMs) return;
    told.hasWarned = true;
    const reason = told.isOlder
      ? "it runs an older vlot; upgrade it"
      : "none of its nodes has accepted the update";
    logger.warning(`Shard ${id} still has outdated ACL users and functions: ${reason}`);
  }
}
