// Polls a cluster of one or more shards: each shard as a cluster by itself, and the slot migrations between them.

import type { Address } from "../config/option.ts";
import { formatAddress, parseAddress } from "../config/parse-value.ts";
import {
  formatSlots,
  hasSlot,
  parseSlots,
  rangesOf,
  slotCount,
  type SlotRange,
} from "../shard-state/slots.ts";
import { differentArchives } from "./archive-rules.ts";
import { type ClusterView, ClusterPoller, type ClusterPollerOptions } from "./cluster-poller.ts";
import { recoverAdvice, restoreAdvice } from "./empty-nodes.ts";
import { type Finding, worstFirst } from "./finding.ts";
import { gatewayFindings, gatewayUserFindings, refusedGatewayFindings } from "./gateway-view.ts";
import { InfoSections } from "./info-fields.ts";
import type { NodeView } from "./node-view.ts";
import { differentPasswordNeeds, differentPasswords, differentShardOptions } from "./option-rules.ts";
import { addressesOf } from "./phrases.ts";
import { unpinnedPrefixes } from "./prefix-rules.ts";
import { textOf } from "./reply-values.ts";
import { type AbsentNode, absentNodeFinding, absentNodes, isMemberOf } from "./process-rules.ts";
import {
  contestedSlots,
  missingShards,
  shardWithoutSlots,
  type SlotClaim,
  vacantSlots,
} from "./slot-rules.ts";
import {
  outgoingMigrationsIn,
  isUnderWay,
  type KnownMigration,
  type ShardPlace,
  shardPlacesIn,
} from "./shard-places.ts";
import { tokenFindings } from "./token-rules.ts";

export interface ShardView extends ClusterView {
  readonly id: string;
  /** As `0-99,105`; "" for none. */
  readonly slots: string;
}

/** Slots on their way from one shard to another, which go in several parts when there are many keys. */
export interface MigrationView {
  readonly from: string;
  readonly to: string;
  /** The slots that have not arrived yet. */
  readonly slots: string;
  readonly partsDone: number;
  readonly parts: number;
}

export interface WholeView {
  /** All nodes, and all that is wrong. */
  readonly cluster: ClusterView;
  /** In an order that stays when slots move and leaders change: by their lowest ports. One when there are no others. */
  readonly shards: readonly ShardView[];
  readonly moves: readonly MigrationView[];
}

export class ShardsPoller {
  readonly #options: ClusterPollerOptions;
  /** The poller of the first node's shard, from which the other shards are discovered. */
  readonly #alone: ClusterPoller;
  readonly #watches = new Map<string, ClusterPoller>();
  /** Nodes that have been seen, in case the first one does not answer. */
  #known: readonly Address[] = [];
  /** The nodes that are asked first for the list of shards. */
  #listers: readonly Address[];
  #contestedBefore: ReadonlySet<string> = new Set();

  constructor(options: ClusterPollerOptions) {
    this.#options = options;
    this.#listers = [options.start];
    this.#alone = new ClusterPoller(options);
  }

  /** As `ClusterPoller.poll`, for all shards. */
  async poll(): Promise<WholeView> {
    const several = await this.pollIfSeveral();
    if (several !== null) return several;
    const seen = await this.#alone.poll();
    const listed = this.bypassWitness(seen.nodes) ? await this.pollIfSeveral() : null;
    if (listed !== null) return listed;
    const findings = [
      ...seen.findings,
      ...missingShards(seen.nodes, 1),
      ...differentArchives(seen.nodes),
      ...differentPasswordNeeds(seen.nodes),
      ...differentPasswords(this.#alone.answers),
      ...tokenFindings(seen.nodes),
      ...gatewayFindings(seen.nodes),
      ...refusedGatewayFindings(seen.nodes),
      ...gatewayUserFindings(seen.nodes),
    ];
    const view = { ...seen, findings: worstFirst(findings) };
    return { cluster: view, shards: [{ ...view, id: "", slots: formatSlots(allSlots) }], moves: [] };
  }

  /**
   * A witness does not know the other shards. If the first node is one, the data nodes among `nodes`, its shard's members, are asked
   * for the list from now on. Returns whether that is so.
   */
  bypassWitness(nodes: readonly Pick<NodeView, "address" | "isWitness" | "problem">[]): boolean {
    const start = formatAddress(this.#options.start);
    if (!nodes.some(({ address, isWitness }) => address === start && isWitness)) return false;
    this.#listers = nodes.flatMap(({ address, isWitness, problem }) =>
      isWitness || problem !== null ? [] : (parseAddress(address, null) ?? []),
    );
    return true;
  }

  /** Null for a cluster of one shard, or if no node lists the shards. */
  async pollIfSeveral(): Promise<WholeView | null> {
    const places = await this.#places();
    if (places.length < 2) return null;
    this.#known = places.flatMap(({ nodes }) => nodes);
    const ordered = places.toSorted((a, b) => compareAddresses(firstOf(a), firstOf(b)));
    const shards = await Promise.all(ordered.map((place) => this.#pollShard(place)));
    const migrations = await Promise.all(shards.map((shard) => this.#migrationsFrom(shard)));
    const nodes = shards.flatMap((shard) => shard.nodes);
    const idle = shards.filter(
      ({ id, slots }) => slots === "" && !migrations.flat().some(({ to }) => to === id),
    );
    const findings = worstFirst([
      ...vacantSlots(ordered),
      ...(await this.#contested(ordered, migrations.flat())),
      ...missingShards(nodes, shards.length),
      ...(await Promise.all(absentNodes(nodes).map((node) => this.#explainAbsence(node, shards)))).flat(),
      ...differentArchives(nodes),
      ...differentPasswordNeeds(nodes),
      ...differentPasswords(shards.flatMap(({ id }) => this.#watches.get(id)!.answers)),
      ...tokenFindings(nodes),
      ...differentShardOptions(nodes),
      ...gatewayFindings(nodes),
      ...refusedGatewayFindings(nodes),
      ...gatewayUserFindings(nodes),
      ...unpinnedPrefixes(nodes, shards.filter(({ slots }) => slots !== "").length),
      ...idle.filter((shard) => shard.nodes.length > 0).map((shard) => shardWithoutSlots(shard.nodes)),
      ...shards.flatMap((shard) => findingsOf(shard, withRejoinAdvice(shard.findings, shard.nodes, nodes))),
    ]);
    const cluster = {
      nodes,
      findings,
      elections: shards.flatMap(({ elections }) => elections).sort((a, b) => b.atSeconds - a.atSeconds),
    };
    return { cluster, shards, moves: migrations.flat() };
  }

  /** The list of shards from the first node that gives one. */
  async #places(): Promise<readonly ShardPlace[]> {
    const { ask, isEncrypted } = this.#options;
    for (const address of [...this.#listers, ...this.#known]) {
      const reply = await ask(address, ["CLUSTER", "SHARDS"]);
      const places = reply.kind === "unreachable" ? null : shardPlacesIn(reply, isEncrypted);
      if (places !== null) return places;
    }
    return [];
  }

  /**
   * Two shards answer at different moments, between which a slot may migrate. So a conflict counts only if the last poll found it
   * too.
   */
  async #contested(
    places: readonly ShardPlace[],
    migrations: readonly MigrationView[],
  ): Promise<readonly Finding[]> {
    const claims = await Promise.all(places.map(({ nodes }) => this.#claimOf(nodes[0]!)));
    const moving = migrations.flatMap(({ slots }) => parseSlots(slots) ?? []);
    const found = contestedSlots(claims.flat(), (slot) => hasSlot(moving, slot));
    const before = this.#contestedBefore;
    this.#contestedBefore = new Set(found.map(({ text }) => text));
    return found.filter(({ text }) => before.has(text));
  }

  /** The slots that the node claims for its shard; none if it does not answer. */
  async #claimOf(node: Address): Promise<readonly SlotClaim[]> {
    const { ask, isEncrypted } = this.#options;
    const address = formatAddress(node);
    const reply = await ask(node, ["CLUSTER", "SHARDS"]);
    const places = reply.kind === "unreachable" ? null : shardPlacesIn(reply, isEncrypted);
    const own = places?.find(({ nodes }) => nodes.some((each) => formatAddress(each) === address));
    return own === undefined ? [] : [{ address, slots: own.slots }];
  }

  async #explainAbsence(node: AbsentNode, shards: readonly ShardView[]): Promise<readonly Finding[]> {
    const reply = await this.#options.ask(node.address, ["INFO", "raft_general"]);
    const info = new InfoSections(textOf(reply));
    const field = (name: string): string => info.get(name);
    return shards.some((shard) => isMemberOf(shard, field)) ? [] : [absentNodeFinding(node, field)];
  }

  async #pollShard({ id, slots, nodes }: ShardPlace): Promise<ShardView> {
    const watch = this.#watches.get(id) ?? new ClusterPoller(this.#options);
    this.#watches.set(id, watch);
    return { ...(await watch.poll(nodes)), id, slots: formatSlots(slots) };
  }

  async #migrationsFrom({ id, nodes, slots }: ShardView): Promise<readonly MigrationView[]> {
    const leader = nodes.find(({ role, problem }) => role === "leader" && problem === null);
    if (leader === undefined) return [];
    const address = this.#known.find((known) => formatAddress(known) === leader.address);
    if (address === undefined) return [];
    const known = outgoingMigrationsIn(await this.#options.ask(address, ["CLUSTER", "GETSLOTMIGRATIONS"]));
    return [...Map.groupBy(known, ({ target }) => target)].flatMap(([to, migrations]) =>
      migrationView({ from: id, to }, migrations, parseSlots(slots) ?? []),
    );
  }
}

const allSlots = [{ first: 0, last: slotCount - 1 }];

function firstOf({ nodes }: ShardPlace): Address {
  return nodes.toSorted(compareAddresses)[0] ?? { host: "", port: 0 };
}

function compareAddresses(a: Address, b: Address): number {
  return a.port - b.port || (a.host < b.host ? -1 : 1);
}

/** The progress of the migrations to one shard, including the finished parts of the same jobs. */
function migrationView(
  way: Pick<MigrationView, "from" | "to">,
  migrations: readonly KnownMigration[],
  ownSlots: readonly SlotRange[],
): readonly MigrationView[] {
  const open = migrations.filter(isUnderWay);
  if (open.length === 0) return [];
  const sinceSeconds = Math.min(...open.map(({ begunSeconds }) => begunSeconds));
  const jobs = migrations.filter(
    (migration) =>
      open.includes(migration) || (migration.state === "success" && migration.begunSeconds >= sinceSeconds),
  );
  const isLeaving = (slot: number): boolean => open.some((migration) => hasSlot(migration.slots, slot));
  const slots = formatSlots(rangesOf((slot) => hasSlot(ownSlots, slot) && isLeaving(slot)));
  const sum = (count: (migration: KnownMigration) => number): number =>
    jobs.reduce((total, migration) => total + count(migration), 0);
  return [{ ...way, slots, partsDone: sum(({ partsDone }) => partsDone), parts: sum(({ parts }) => parts) }];
}

/** A finding says which shard it is about if it names no node, or if the shard is down. */
function findingsOf({ nodes, slots }: ShardView, findings: readonly Finding[]): readonly Finding[] {
  const place = slots === "" ? "A shard without slots" : `Slots ${slots}`;
  return findings.map((finding) =>
    finding.severity !== "down" && nodes.some(({ address }) => finding.text.includes(address))
      ? finding
      : { ...finding, text: `${place}: ${finding.text}` },
  );
}

/**
 * Advice for one of several shards that may be lost: RAFT.CLUSTER INIT and `vlot recover` would make a separate cluster that claims all
 * slots. `findings` are about the shard of `nodes`, judged as a cluster by itself; `allNodes` are those of all shards.
 */
function withRejoinAdvice(
  findings: readonly Finding[],
  nodes: readonly NodeView[],
  allNodes: readonly NodeView[],
): readonly Finding[] {
  const other = allNodes.find(({ role, problem }) => role === "leader" && problem === null);
  const command = `vlot restore SOURCE --dir DIRECTORY --rejoin ${other?.address ?? "NODE"}`;
  if (nodes.length > 0 && nodes.every(({ role }) => role === "uninitialized"))
    return [
      {
        // Manual: `The shard has lost its data` See [when a shard is lost](sharding.md#when-a-shard-is-lost).
        severity: "down",
        text: `The shard has lost its data: ${addressesOf(nodes)} started with an empty directory.`,
        advice:
          "If the old directories still exist, start the nodes on them. Otherwise replace the shard from an archive or a backup. Do not bootstrap a new cluster on these nodes.",
        command,
      },
    ];
  // No shard is left to rejoin, and `vlot recover` takes all shards of a machine.
  if (other === undefined && nodes.some(({ processes }) => (processes ?? 1) > 1)) return findings;
  const rejoinAdvice = `If the shard's disks are gone for good, replace it from an archive, a backup or the directory of one of its nodes: ${command}`;
  const isAway = nodes.every((node) => node.isAway);
  return findings.map((finding) => {
    const forOneShard = [recoverAdvice, restoreAdvice].find((advice) => finding.advice.includes(advice));
    if (forOneShard !== undefined)
      return { ...finding, advice: `${finding.advice.replace(` ${forOneShard}`, "")} ${rejoinAdvice}` };
    return isAway && finding.severity === "down"
      ? { ...finding, advice: `${finding.advice} ${rejoinAdvice}` }
      : finding;
  });
}
