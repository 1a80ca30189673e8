// Makes one cluster of the shards that `processes` starts: beside each node of the first shard, at the ports above its own, runs one of each
// other shard. Whoever leads the first shard looks after them all:
//
//   a sibling by itself                        it is to meet the first shard, which makes both shards of one cluster
//   one that has met it and never had slots    gets an even share of them, for good: who moves slots later means it
//   a machine with more leaders than another   hands one over, when nothing else is going on
//
// What has been done so far is in the logs of the shards, so each leader goes on from there. Done twice, none of it does harm.

import type { Logger } from "../../base/logger.ts";
import type { Timer } from "../../base/clock.ts";
import { type Introduction, introductionIn } from "../../commands/raft/introduction.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { firstShares, type SlotShare } from "../state/first-shares.ts";
import { type Handover, type LedShard, nextHandover } from "../state/leader-places.ts";
import { addressParts } from "../state/remote-shard.ts";
import type { Shard } from "../state/shard.ts";
import type { ShardId } from "../state/slot-table.ts";
import type { ShardEnvironment, Siblings } from "./member.ts";
import { gossipOfMember, type ShardGossipOptions } from "./shard-gossip.ts";
import type { ShardCalls } from "./shard-calls.ts";
import { nameIn } from "../state/views/node-view.ts";

export interface SiblingShardsOptions extends Pick<ShardEnvironment, "clock" | "config"> {
  readonly logger: Logger;
  readonly calls: ShardCalls;
  readonly member: ShardGossipOptions["member"];
  readonly siblings: Siblings | null;
}

/** Between two looks while there is something to do; longer each time, as it may take others who are away. */
const pauseMinMs = 300;
const pauseGrowth = 1.2;

// In election timeouts: whoever has changed that knows how quickly leaders come and go here.

const calmPause = 5;
/** After a shard was handed to a machine it is not handed there again for so long: something may keep it from leading there. */
const handoverPause = 600;
/** The same after that has failed. */
const failurePause = 60;

/** The leaders must have stayed where they are for so many looks before one of them is moved. */
const calmLooksMin = 2;

export class SiblingShards {
  readonly #options: SiblingShardsOptions;
  #timer: Timer | null = null;
  /** The term in which this node leads and looks after the siblings. */
  #term = 0;
  /** In that term all of them were found to have what they need. */
  #isSettled = false;
  #pauseMs = pauseMinMs;
  /** Who was offered slots in that term: it may take a moment until they hear of it. */
  readonly #offered = new Set<ShardId>();
  #lastNotice = "";
  /** The last one that was logged for each address. */
  readonly #tlsFailures = new Map<string, string>();
  /** The leaders at the last look, and how often they have been the same. */
  #leaders = "";
  #calmLooks = 0;
  /** Until when a shard is not handed to an address. */
  readonly #handoversBarredUntilMs = new Map<string, number>();

  constructor(options: SiblingShardsOptions) {
    this.#options = options;
    if (options.siblings !== null) this.#lookIn(pauseMinMs);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  #lookIn(pauseMs: number): void {
    this.#timer = this.#options.clock.after(pauseMs, () => this.#look());
  }

  /** Unless this node has stopped meanwhile. */
  #again(): void {
    if (this.#timer === null) return;
    const calmPauseMs = this.#timeoutMs(calmPause);
    this.#pauseMs = this.#isSettled ? calmPauseMs : Math.min(calmPauseMs, this.#pauseMs * pauseGrowth);
    this.#lookIn(this.#pauseMs);
  }

  #look(): void {
    const { member, siblings } = this.#options;
    const own = member.members.find(({ id }) => id === member.id);
    if (this.#term !== member.raft.currentTerm) {
      this.#term = member.raft.currentTerm;
      this.#isSettled = false;
      this.#pauseMs = pauseMinMs;
      this.#offered.clear();
    }
    if (member.disposition !== "serve" || own === undefined) return this.#again();
    if (this.#isSettled) {
      this.#spreadLeaders();
      return this.#again();
    }
    const addresses = siblings?.running(own) ?? [];
    this.#askAll(
      addresses.map((address) => ({ address, args: ["RAFT.INTRODUCE"] })),
      (answers) => this.#unite(own, addresses, answers.map(introductionIn)),
    );
  }

  /** Has those meet this shard that belong to others, or to none. */
  #unite(own: Address, addresses: readonly Address[], answers: readonly (Introduction | null)[]): void {
    const shardedClusterId = this.#shard?.shardedClusterId ?? "";
    const siblings = answers.filter((sibling) => sibling !== null);
    const united = siblings.filter(
      (sibling) => shardedClusterId !== "" && sibling.shardedClusterId === shardedClusterId,
    );
    const strangers = addresses.filter((address, at) => {
      const sibling = answers[at] ?? null;
      return sibling !== null && !united.includes(sibling) && !this.#isInPlaceOfAnother(address, sibling);
    });
    // The first of them makes this one a shard of several, which it has to be before it meets more.
    const meeting = strangers.slice(0, shardedClusterId === "" ? 1 : strangers.length);
    const args = ["CLUSTER", "MEET", own.host, String(own.port)];
    this.#askAll(
      meeting.map((address) => ({ address, args })),
      (outcomes) => {
        for (const [at, outcome] of outcomes.entries())
          this.#tellFailure(
            `The shard at port ${meeting[at]?.port} could not join the sharded cluster`,
            outcome,
          );
        if (outcomes.some((outcome) => outcome?.kind === "simple")) return this.#again();
        this.#findNewcomers(united);
      },
    );
  }

  /** Whether the address belongs to another known shard: a new cluster there means that its nodes have lost their data. */
  #isInPlaceOfAnother(address: Address, { gossip }: Introduction): boolean {
    const place = formatAddress(address);
    const shard = this.#shard;
    const lost = [...(shard?.lost ?? [])].filter(([, { successor }]) => successor === "");
    const [id] =
      [...(shard?.remoteShards ?? []), ...lost].find(([, { nodes }]) =>
        nodes.some((node) => node.address === place),
      ) ?? [];
    if (id === undefined || id === gossip.id) return false;
    this.#tellFailure(`The new cluster at ${place} is not added as a shard`, {
      kind: "error",
      text: `that address belongs to shard ${id}. If that shard is lost, bring it back with vlot restore --rejoin`,
    });
    return true;
  }

  #findNewcomers(united: readonly Introduction[]): void {
    const siblingCount = this.#options.siblings?.count ?? 0;
    const newcomers = united.filter(({ isNewcomer }) => isNewcomer);
    // Its leader knows best what has come to it.
    const leaders = newcomers.map(({ gossip }) => addressParts(gossip.nodes[0]?.address ?? ""));
    this.#askAll(
      leaders.map((address) => ({ address, args: ["RAFT.INTRODUCE"] })),
      (answers) => {
        const confirmed = answers.flatMap((answer) => {
          const sibling = introductionIn(answer);
          return sibling?.isNewcomer === true ? [sibling.gossip.id] : [];
        });
        // This one has given up its slots if the first sibling had keys, and it had none.
        if (this.#shard?.isNewcomer === true) confirmed.unshift(this.#shard.id);
        if (confirmed.length > 0) return this.#share(confirmed, siblingCount);
        this.#isSettled = newcomers.length === 0 && united.length === siblingCount;
        this.#again();
      },
    );
  }

  /** Has slots moved to shards that never had any. */
  #share(newcomers: readonly ShardId[], siblingCount: number): void {
    const shard = this.#shard;
    const shards = this.#ledShards;
    if (shard === null) return this.#again();
    for (const { target } of shard.outgoingMigrations.values()) this.#offered.add(target);
    const waiting = newcomers.filter(
      (id) => !this.#offered.has(id) && shards.some((known) => known.id === id),
    );
    const shardCount = Math.max(shards.length, siblingCount + 1);
    const shares = firstShares((slot) => ownerAfterMoves(shard, slot), waiting, shardCount);
    const bySource = Map.groupBy(shares, ({ source }) => source);
    const moves = [...bySource].map(([source, given]) => ({
      address: addressParts(leaderOf(shards, source)?.address ?? ""),
      args: ["CLUSTER", "MIGRATESLOTS", ...given.flatMap((share) => moveWords(shards, share))],
    }));
    if (moves.length > 0)
      this.#options.logger.notice(`Migrating initial slots to shards: ${waiting.join(", ")}`);
    this.#askAll(moves, (answers) => {
      for (const answer of answers) this.#tellFailure("Could not distribute slots to the shards", answer);
      if (answers.every((answer) => answer?.kind === "simple"))
        for (const id of waiting) this.#offered.add(id);
      this.#again();
    });
  }

  // ── Leaders ─────────────────────────────────────────────────────────────────────────────────────────────────────

  #spreadLeaders(): void {
    const shards = this.#ledShards;
    const { clock, logger } = this.#options;
    const nowMs = clock.monotonicMs();
    const leaders = shards.map(({ id, nodes }) => `${id} ${nodes[0]?.address}`).join();
    this.#calmLooks = leaders === this.#leaders ? this.#calmLooks + 1 : 0;
    this.#leaders = leaders;
    if (this.#calmLooks < calmLooksMin || (this.#shard?.outgoingMigrations.size ?? 0) > 0) return;
    const handover = nextHandover(
      shards,
      (candidate) => (this.#handoversBarredUntilMs.get(placeOf(candidate)) ?? 0) <= nowMs,
    );
    if (handover === null) return;
    this.#calmLooks = 0;
    this.#handoversBarredUntilMs.set(placeOf(handover), nowMs + this.#timeoutMs(handoverPause));
    const { address } = handover.node;
    logger.notice(`Asking ${address} to lead its shard, to balance leaders across machines`);
    this.#askAll([{ address: addressParts(address), args: ["CLUSTER", "FAILOVER"] }], ([answer]) => {
      if (answer !== null && answer?.kind !== "error") return;
      this.#handoversBarredUntilMs.set(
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

  /** All shards of the cluster, this one first. */
  get #ledShards(): readonly LedShard[] {
    const shard = this.#shard;
    if (shard === null) return [];
    const others = [...shard.remoteShards].map(([id, { nodes }]) => ({ id, nodes }));
    return [gossipOfMember(shard, this.#options.member), ...others];
  }

  /** Asks them all at once; null stands for no answer. */
  #askAll(
    questions: readonly { readonly address: Address; readonly args: readonly string[] }[],
    done: (answers: readonly (ReplyValue | null)[]) => void,
  ): void {
    const answers: (ReplyValue | null)[] = questions.map(() => null);
    let open = questions.length;
    if (open === 0) return done(answers);
    for (const [at, question] of questions.entries())
      this.#options.calls.callNode(question, (answer) => {
        if (answer.kind === "reply") answers[at] = answer.value;
        else this.#tellTlsFailure(question.address, answer.reason);
        if (--open === 0) done(answers);
      });
  }

  /** Other failures to connect are normal while the nodes start. */
  #tellTlsFailure(address: Address, reason: string): void {
    const place = formatAddress(address);
    if (!reason.startsWith("no TLS") || this.#tlsFailures.get(place) === reason) return;
    this.#tlsFailures.set(place, reason);
    this.#options.logger.warning(
      `Cannot connect to the shard at ${place}: ${reason}. Its certificate must be valid for that host; --addr sets the host.`,
    );
  }

  /** Once, however often it is tried. */
  #tellFailure(what: string, answer: ReplyValue | null): void {
    if (answer?.kind !== "error") return;
    const notice = `${what}: ${answer.text}`;
    if (notice !== this.#lastNotice) this.#options.logger.warning(notice);
    this.#lastNotice = notice;
  }
}

/** Whose the slot is, or will be when it has left this shard. */
function ownerAfterMoves(shard: Shard, slot: number): ShardId {
  const outgoing = shard.outgoingMigrationOf(slot);
  return outgoing === undefined || outgoing.stage === "cancelled"
    ? shard.table.ownerOf(slot)
    : outgoing.target;
}

function leaderOf(shards: readonly LedShard[], id: ShardId): LedShard["nodes"][number] | undefined {
  return shards.find((shard) => shard.id === id)?.nodes[0];
}

function moveWords(shards: readonly LedShard[], { slots, target }: SlotShare): readonly string[] {
  const ranges = slots.flatMap(({ first, last }) => [String(first), String(last)]);
  return ["SLOTSRANGE", ...ranges, "NODE", nameIn(target, leaderOf(shards, target)?.id ?? 0)];
}

function placeOf({ shard, node }: Handover): string {
  return `${shard} ${addressParts(node.address).host}`;
}
