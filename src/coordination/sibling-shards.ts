// Merges the shards that `--processes` starts into one cluster. Each node of the first shard has one node of every other shard on the same
// machine, at the ports above its own. The leader of the first shard manages them all:
//
//   a sibling by itself                        is merged with the first shard by CLUSTER MEET
//   a merged sibling that never had slots      gets an even share of the slots, once: later migrations by an operator are not undone
//   a machine with more leaders than another   transfers one leadership, when the leaders are stable and no slot migrates
//
// Progress is in the logs of the shards, so a new leader continues from there. Every step is idempotent. A share may come from several
// shards, of which some are down or refuse, so a setting marks it as pending until all of them have begun to migrate their parts.

import type { Logger } from "../base/logger.ts";
import type { Timer } from "../base/clock.ts";
import { type Introduction, introductionIn } from "../commands/raft/introduction.ts";
import { slotSizesCommand, slotSizesIn } from "../commands/raft/slot-sizes.ts";
import { settingsArgs, settingsCommand } from "../commands/server/settings.ts";
import type { Address } from "../config/option.ts";
import { formatAddress } from "../config/parse-value.ts";
import { askAs, type LeadingMember, ownClientOf } from "../engine/requests/own-call.ts";
import type { NodeCall } from "../calls/node-call.ts";
import type { RemoteAnswer } from "../calls/resp-client.ts";
import type { ReplyValue } from "../resp/reply-parser.ts";
import {
  firstShares,
  pendingShareSettingOf,
  type ShareLimit,
  type SlotShare,
} from "../shard-state/first-shares.ts";
import { type Handover, type LedShard, nextHandover } from "../shard-state/leader-places.ts";
import { addressParts } from "../shard-state/remote-shard.ts";
import type { Shard } from "../shard-state/shard.ts";
import type { ShardId } from "../shard-state/slot-table.ts";
import type { ShardEnvironment, Siblings } from "./member.ts";
import { gossipOfMember, type ShardGossipOptions } from "./shard-gossip.ts";
import type { ShardCalls } from "./shard-calls.ts";
import { nameIn } from "../shard-state/views/node-view.ts";

export interface SiblingShardsOptions extends Pick<ShardEnvironment, "clock" | "commands" | "config"> {
  readonly logger: Logger;
  readonly calls: ShardCalls;
  readonly member: LeadingMember & ShardGossipOptions["member"];
  readonly siblings: Siblings | null;
}

/** The pause between two polls while there is work to do. It grows, because the work may need nodes that are down. */
const pauseMinMs = 300;
const pauseGrowth = 1.2;

// These pauses are in election timeouts, so that they scale with how quickly leaders change in this cluster.

const settledPause = 5;
/** After a shard was handed to a machine it is not handed there again for so long: something may keep it from leading there. */
const handoverPause = 600;
/** The same pause after a failed transfer. */
const failurePause = 60;

/** The leaders must be unchanged for this many polls before a leadership is transferred. */
const stablePollsMin = 2;

/** For a shard to visit all its keys. */
const measureMsMax = 120_000;

export class SiblingShards {
  readonly #options: SiblingShardsOptions;
  #timer: Timer | null = null;
  /** The term in which this node leads and manages the siblings. */
  #term = 0;
  /** In that term, all siblings have joined and got their slots. */
  #isSettled = false;
  #pauseMs = pauseMinMs;
  /** The shards that were offered slots in that term; they may take a moment to learn of it. */
  readonly #offered = new Set<ShardId>();
  #lastNotice = "";
  /** The last failure to connect that was logged for each address. */
  readonly #connectFailures = new Map<string, string>();
  /** The leaders at the last poll, and for how many polls they have been unchanged. */
  #leaders = "";
  #stablePolls = 0;
  /** Until when a shard is not handed to an address. */
  readonly #handoversBlockedUntilMs = new Map<string, number>();

  constructor(options: SiblingShardsOptions) {
    this.#options = options;
    if (options.siblings !== null) this.#schedulePoll(pauseMinMs);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  #schedulePoll(pauseMs: number): void {
    this.#timer = this.#options.clock.after(pauseMs, () => this.#poll());
  }

  /** Schedules the next poll, unless this node has stopped. */
  #again(): void {
    if (this.#timer === null) return;
    const settledPauseMs = this.#timeoutMs(settledPause);
    this.#pauseMs = this.#isSettled ? settledPauseMs : Math.min(settledPauseMs, this.#pauseMs * pauseGrowth);
    this.#schedulePoll(this.#pauseMs);
  }

  #poll(): void {
    const { member, siblings } = this.#options;
    const own = member.members.find(({ id }) => id === member.id);
    if (this.#term !== member.raft.currentTerm) {
      this.#term = member.raft.currentTerm;
      this.#isSettled = false;
      this.#pauseMs = pauseMinMs;
      this.#offered.clear();
    }
    if (member.disposition !== "serve" || own === undefined) return this.#again();
    if (this.#isSettled && this.#pending.length === 0) {
      this.#spreadLeaders();
      return this.#again();
    }
    const addresses = siblings?.running(own) ?? [];
    this.#askAll(
      addresses.map((address) => ({ address, args: ["RAFT.INTRODUCE"] })),
      (answers) => this.#merge(own, addresses, answers.map(introductionIn)),
    );
  }

  /** Sends CLUSTER MEET to the siblings that belong to another sharded cluster, or to none. */
  #merge(own: Address, addresses: readonly Address[], answers: readonly (Introduction | null)[]): void {
    const shardedClusterId = this.#shard?.shardedClusterId ?? "";
    const siblings = answers.filter((sibling) => sibling !== null);
    const merged = siblings.filter(
      (sibling) => shardedClusterId !== "" && sibling.shardedClusterId === shardedClusterId,
    );
    const unmerged = addresses.filter((address, at) => {
      const sibling = answers[at] ?? null;
      return sibling !== null && !merged.includes(sibling) && !this.#hasAddressOfKnownShard(address, sibling);
    });
    // The first MEET creates the sharded cluster, which must exist before more shards join.
    const meeting = unmerged.slice(0, shardedClusterId === "" ? 1 : unmerged.length);
    const args = ["CLUSTER", "MEET", own.host, String(own.port)];
    this.#askAll(
      meeting.map((address) => ({ address, args })),
      (outcomes) => {
        for (const [at, outcome] of outcomes.entries())
          this.#logFailure(
            `The shard at port ${meeting[at]?.port} could not join the sharded cluster`,
            outcome,
          );
        if (outcomes.some((outcome) => outcome?.kind === "simple")) return this.#again();
        this.#findNewcomers(merged);
      },
    );
  }

  /** Whether the address belongs to another known shard: a new cluster there means that its nodes have lost their data. */
  #hasAddressOfKnownShard(address: Address, { gossip }: Introduction): boolean {
    const place = formatAddress(address);
    const shard = this.#shard;
    const lost = [...(shard?.lost ?? [])].filter(([, { successor }]) => successor === "");
    const [id] =
      [...(shard?.remoteShards ?? []), ...lost].find(([, { nodes }]) =>
        nodes.some((node) => node.address === place),
      ) ?? [];
    if (id === undefined || id === gossip.id) return false;
    this.#logFailure(`The new cluster at ${place} is not added as a shard`, {
      kind: "error",
      text: `that address belongs to shard ${id}. If that shard is lost, bring it back with vlot restore --rejoin`,
    });
    return true;
  }

  #findNewcomers(merged: readonly Introduction[]): void {
    const siblingCount = this.#options.siblings?.count ?? 0;
    const newcomers = merged.filter(({ isNewcomer }) => isNewcomer);
    // Only its leader knows for certain whether a shard has received slots.
    const leaders = newcomers.map(({ gossip }) => addressParts(gossip.nodes[0]?.address ?? ""));
    this.#askAll(
      leaders.map((address) => ({ address, args: ["RAFT.INTRODUCE"] })),
      (answers) => {
        const confirmed = answers.flatMap((answer) => {
          const sibling = introductionIn(answer);
          return sibling?.isNewcomer === true ? [sibling.gossip.id] : [];
        });
        // This shard has given up its slots if it had no keys and the first sibling had some.
        if (this.#shard?.isNewcomer === true) confirmed.unshift(this.#shard.id);
        this.#isSettled =
          confirmed.length + newcomers.length + this.#pending.length === 0 && merged.length === siblingCount;
        this.#markPending(confirmed, () => {
          if (this.#pending.length === 0) this.#again();
          else this.#measure((limit) => this.#share(siblingCount, limit));
        });
      },
    );
  }

  /** Marks the shares of the newcomers that have not been offered any slots. */
  #markPending(newcomers: readonly ShardId[], done: () => void): void {
    for (const { target } of this.#shard?.outgoingMigrations.values() ?? []) this.#offered.add(target);
    const pending = this.#pending;
    const unmarked = newcomers.filter(
      (id) =>
        !this.#offered.has(id) && !pending.includes(id) && this.#ledShards.some((known) => known.id === id),
    );
    if (unmarked.length === 0) return done();
    this.#write(settingsArgs(unmarked.flatMap((id) => [pendingShareSettingOf(id), "yes"])), () => {
      this.#options.logger.notice(`Migrating initial slots to shards: ${unmarked.join(", ")}`);
      done();
    });
  }

  /** With maxmemory, asks all shards for the sizes of their slots. The slots of a build that cannot tell count as empty. */
  #measure(done: (limit?: ShareLimit) => void): void {
    const { keyspace } = this.#options.member.replica.stateMachine;
    if (keyspace.limits.memoryBytes === 0) return done();
    // The sizes change while slots migrate.
    if ((this.#shard?.outgoingMigrations.size ?? 0) > 0) return this.#again();
    const leaders = this.#ledShards.map(({ nodes }) => addressParts(nodes[0]?.address ?? ""));
    this.#askAll(
      leaders.map((address) => ({ address, args: [slotSizesCommand.name], timeoutMs: measureMsMax })),
      (answers) => {
        if (answers.some((answer) => answer === null || isLoading(answer))) return this.#again();
        const measured = answers.map(slotSizesIn).filter((sizes) => sizes !== null);
        done({
          bytesMax: keyspace.limits.memoryBytes - (measured[0]?.otherBytes ?? 0),
          bytesOf: (slot) => Math.max(0, ...measured.map(({ slotBytes }) => slotBytes[slot]!)),
        });
      },
    );
  }

  /**
   * Starts the migrations that the pending shares lack. Those that another shard has begun are not known here. It refuses to migrate the
   * same slots again, and its gossip corrects a later attempt.
   */
  #share(siblingCount: number, limit?: ShareLimit): void {
    const shard = this.#shard;
    const shards = this.#ledShards;
    const pending = this.#pending;
    if (shard === null || pending.length === 0) return this.#again();
    const shardCount = Math.max(shards.length, siblingCount + 1);
    const shares = firstShares((slot) => ownerAfterMigrations(shard, slot), pending, shardCount, limit);
    const bySource = Map.groupBy(shares, ({ source }) => source);
    const migrations = [...bySource].map(([source, given]) => ({
      address: addressParts(leaderOf(shards, source)?.address ?? ""),
      args: ["CLUSTER", "MIGRATESLOTS", ...given.flatMap((share) => migrationArgs(shards, share))],
    }));
    this.#askAll(migrations, (answers) => {
      for (const answer of answers) this.#logFailure("Could not distribute slots to the shards", answer);
      if (answers.some((answer) => answer?.kind !== "simple")) return this.#again();
      for (const id of pending) this.#offered.add(id);
      this.#write([settingsCommand.name, "RESET", ...pending.map(pendingShareSettingOf)], () =>
        this.#again(),
      );
    });
  }

  /** Writes to this shard's log. If that fails, the next poll is scheduled in place of `done`. */
  #write(args: readonly string[], done: () => void): void {
    const { clock, commands, member } = this.#options;
    if (this.#timer === null) return;
    askAs(ownClientOf(member), commands, { args, dbIndex: 0 }, (answer) => {
      this.#logFailure("Could not record the shares of new shards", answer);
      clock.endOfTurn(answer.kind === "error" ? () => this.#again() : done);
    });
  }

  // ── Leaders ─────────────────────────────────────────────────────────────────────────────────────────────────────

  #spreadLeaders(): void {
    const shards = this.#ledShards;
    const { clock, logger } = this.#options;
    const nowMs = clock.monotonicMs();
    const leaders = shards.map(({ id, nodes }) => `${id} ${nodes[0]?.address}`).join();
    this.#stablePolls = leaders === this.#leaders ? this.#stablePolls + 1 : 0;
    this.#leaders = leaders;
    if (this.#stablePolls < stablePollsMin || (this.#shard?.outgoingMigrations.size ?? 0) > 0) return;
    const handover = nextHandover(
      shards,
      (candidate) => (this.#handoversBlockedUntilMs.get(placeOf(candidate)) ?? 0) <= nowMs,
    );
    if (handover === null) return;
    this.#stablePolls = 0;
    this.#handoversBlockedUntilMs.set(placeOf(handover), nowMs + this.#timeoutMs(handoverPause));
    const { address } = handover.node;
    logger.notice(`Asking ${address} to lead its shard, to balance leaders across machines`);
    this.#askAll([{ address: addressParts(address), args: ["CLUSTER", "FAILOVER"] }], ([answer]) => {
      if (answer !== null && answer?.kind !== "error") return;
      this.#handoversBlockedUntilMs.set(
        placeOf(handover),
        clock.monotonicMs() + this.#timeoutMs(failurePause),
      );
    });
  }

  // ── What is known and asked ─────────────────────────────────────────────────────────────────────────────────────

  #timeoutMs(count: number): number {
    return count * this.#options.config.get("election-timeout");
  }

  get #shard(): Shard | null {
    return this.#options.member.replica.stateMachine.keyspace.shard;
  }

  /** The shards whose shares are pending. */
  get #pending(): readonly ShardId[] {
    const { settings } = this.#options.member.replica.stateMachine.keyspace;
    return this.#ledShards.map(({ id }) => id).filter((id) => settings.has(pendingShareSettingOf(id)));
  }

  /** All shards of the cluster, this one first. */
  get #ledShards(): readonly LedShard[] {
    const shard = this.#shard;
    if (shard === null) return [];
    const others = [...shard.remoteShards].map(([id, { nodes }]) => ({ id, nodes }));
    return [gossipOfMember(shard, this.#options.member), ...others];
  }

  /** Sends all questions at once; null stands for no answer. */
  #askAll(questions: readonly NodeCall[], done: (answers: readonly (ReplyValue | null)[]) => void): void {
    const answers: (ReplyValue | null)[] = questions.map(() => null);
    let open = questions.length;
    if (open === 0) return done(answers);
    for (const [at, question] of questions.entries())
      this.#options.calls.callNode(question, (answer) => {
        if (answer.kind === "reply") answers[at] = answer.value;
        this.#logConnectFailure(question.address, answer);
        if (--open === 0) done(answers);
      });
  }

  #logConnectFailure(address: Address, answer: RemoteAnswer): void {
    const place = formatAddress(address);
    const failure = lastingFailureIn(answer);
    if (failure === null || this.#connectFailures.get(place) === failure) return;
    this.#connectFailures.set(place, failure);
    this.#options.logger.warning(`Cannot connect to the shard at ${place}: ${failure}`);
  }

  /** Logs a repeated failure only once. */
  #logFailure(what: string, answer: ReplyValue | null): void {
    if (answer?.kind !== "error") return;
    const notice = `${what}: ${answer.text}`;
    if (notice !== this.#lastNotice) this.#options.logger.warning(notice);
    this.#lastNotice = notice;
  }
}

/** The reason and the advice for a failure that an operator has to fix. Null otherwise: other failures are normal while the nodes start. */
function lastingFailureIn(answer: RemoteAnswer): string | null {
  if (answer.kind !== "reply")
    return answer.reason.startsWith("no TLS") && !answer.reason.includes("cluster-token")
      ? `${answer.reason}. Its certificate must be valid for that host; --addr sets the host.`
      : null;
  const error = answer.value.kind === "error" ? answer.value.text : "";
  if (error.startsWith("DENIED ")) return error;
  if (!/^(NOAUTH|WRONGPASS|NOPERM) /.test(error)) return null;
  return (
    `${error.replace(/\.$/, "")}. Nodes log in to each other with cluster-token or cluster-password, not with requirepass. ` +
    "Restart vlot with --cluster-password <password>, or with the output of vlot token in VLOT_CLUSTER_TOKEN, the same on all machines."
  );
}

function isLoading(answer: ReplyValue): boolean {
  return answer.kind === "error" && answer.text.startsWith("LOADING ");
}

/** The owner of the slot, or the target of its outgoing migration. */
function ownerAfterMigrations(shard: Shard, slot: number): ShardId {
  const outgoing = shard.outgoingMigrationOf(slot);
  return outgoing === undefined || outgoing.stage === "cancelled"
    ? shard.table.ownerOf(slot)
    : outgoing.target;
}

function leaderOf(shards: readonly LedShard[], id: ShardId): LedShard["nodes"][number] | undefined {
  return shards.find((shard) => shard.id === id)?.nodes[0];
}

function migrationArgs(shards: readonly LedShard[], { slots, target }: SlotShare): readonly string[] {
  const ranges = slots.flatMap(({ first, last }) => [String(first), String(last)]);
  return ["SLOTSRANGE", ...ranges, "NODE", nameIn(target, leaderOf(shards, target)?.id ?? 0)];
}

function placeOf({ shard, node }: Handover): string {
  return `${shard} ${addressParts(node.address).host}`;
}
