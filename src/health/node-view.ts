// One node's state from its INFO, and its rates since the previous poll.

import { bytesOf } from "../base/byte-strings.ts";
import { isObserving } from "../base/tool-client-name.ts";
import type { Address } from "../config/option.ts";
import { options } from "../config/options.ts";
import { formatAddress } from "../config/parse-value.ts";
import { archiveIn, type ArchiveView } from "./archive-view.ts";
import { busyLeaderIn, type BusyLeaderView } from "./busy-leader.ts";
import { copiesIn, type CopiesView } from "./copy-rules.ts";
import { type GatewayLink, gatewayLinksIn, refusedGatewaysIn } from "./gateway-view.ts";
import { type InfoFields, InfoSections, partsOf } from "./info-fields.ts";
import { kindIn, type MemberKind, type NamedMember, roleIn } from "./member-roles.ts";
import { prefixesIn, type PrefixView } from "./prefix-rules.ts";
import { tierIn, type TierView } from "./tier-view.ts";

/** A link that a lost packet has closed is open again within this time. */
const reopeningSeconds = 2;

/** What a node has answered, or why it has not. */
export interface NodeAnswer {
  readonly address: Address;
  /** Null if the node has reported its state. */
  readonly problem: string | null;
  /** The node runs, but has answered with an error. */
  readonly isRefusal: boolean;
  /** Its state has not arrived, but the reply to a PING has. */
  readonly answersPing?: boolean;
  readonly info: InfoSections;
  /** The other members that it lists. */
  readonly peers: readonly NamedMember[];
  /** The options from CONFIG GET; null if they were not requested, or the node has refused. */
  readonly settings: ReadonlyMap<string, string> | null;
  /** On the asking side: when the question left and when the answer was there, the monotonic clock and the time of day. */
  readonly askedAtMs: number;
  readonly answeredAtMs: number;
  readonly askedWallMs: number;
}

/** What a write waited for, in milliseconds. */
export interface LongWaitView {
  readonly nodeId: number;
  readonly totalMs: number;
  readonly diskMs: number;
  readonly networkMs: number;
  readonly processorMs: number;
}

/** A node's latest syncs, when they were slow. */
export interface SlowSyncsView {
  /** Of the latest one. */
  readonly tookMs: number;
  /** How many in a row. */
  readonly count: number;
}

/** Numbers are null if the node does not report them. */
export interface NodeView extends MemberKind, CopiesView {
  readonly address: string;
  readonly problem: string | null;
  /** The node does not answer at all. */
  readonly isAway: boolean;
  /** For a node that does not answer, as the other nodes report it. */
  readonly id: number | null;
  /** `leader`, `follower`, `candidate`, `pre-candidate`, `witness`, `learner`, `non-voting`, `spare`, a state such as `loading`, or `unreachable`. */
  readonly role: string;
  /** Why a node without a cluster has not joined one yet; "" if it is not looking for one. */
  readonly joinStatus: string;
  /** Null unless it waits for a cluster because its directory has belonged to a member; then the other members that it last knew. */
  readonly formerPeers: readonly string[] | null;
  /** With `processes`, how many ports its own is above that of its machine's first node; 0 when its options are not known. */
  readonly processOffset: number;
  /** Its `leader-priority`. */
  readonly priority: number;
  /** Its option `processes`; null when its options are not known. */
  readonly processes: number | null;
  readonly version: string;
  /** The cluster's feature level, if a hold keeps it from rising. */
  readonly heldLevel: number | null;
  readonly term: number | null;
  readonly index: number | null;
  readonly appliedIndex: number | null;
  /** Entries that it has yet to get, counted from the leader's last; null without a leader. */
  readonly lag: number | null;
  /** The command at which it has halted; null while it applies the log. */
  readonly halt: HaltView | null;
  readonly isDiskFull: boolean;
  readonly diskFreeBytes: number | null;
  readonly diskTotalBytes: number | null;
  /** Milliseconds of a sync of the log: on average since the last poll, or since the start. Null when there was none. */
  readonly syncMs: number | null;
  readonly slowSyncs: SlowSyncsView | null;
  /** Of a leader: the last write that took long to be committed, if that was lately. */
  readonly longWait: LongWaitView | null;
  readonly commandsPerSecond: number | null;
  /** Milliseconds that the execution of a command took on average since the last poll; null when there was none. */
  readonly commandMs: number | null;
  readonly clients: number | null;
  readonly keys: number;
  readonly memoryBytes: number | null;
  /** 0 for no limit. */
  readonly memoryMaxBytes: number | null;
  /** Null without one. */
  readonly tier: TierView | null;
  /** The node's wall clock minus ours, reduced by the uncertainty of the round trip; 0 if the clocks may be equal. */
  readonly clockOffMs: number | null;
  readonly uptimeSeconds: number | null;
  /** The port of the web console; null without one, or when the node's options are not known. */
  readonly consolePort: number | null;
  /** Null without `archive-url`. */
  readonly archive: ArchiveView | null;
  /** Null without one, or when its options are not known. */
  readonly archiveUrl: string | null;
  /** Null while no cross-shard transaction holds locks. */
  readonly unresolved: UnresolvedView | null;
  /** The prefixes that should be pinned. */
  readonly prefixes: readonly PrefixView[];
  /** Null when its options are not known. */
  readonly sharedOptions: OptionValues | null;
  /** Whether clients have to log in; null when that is not known. */
  readonly needsPassword: boolean | null;
  /** The ids of its cluster tokens; null if it does not answer. */
  readonly tokenIds: readonly string[] | null;
  /** It accepts no link without a token. */
  readonly requiresToken: boolean;
  /** The gateways that have a link to it; null if it does not say. */
  readonly gateways: readonly GatewayLink[] | null;
  readonly refusedGateways: readonly string[];
  /** Whom it takes for the leader; -1 for nobody, null if it does not answer. */
  readonly leaderId: number | null;
  /** What its leader is busy with; null if it is not. */
  readonly busyLeader: BusyLeaderView | null;
  /** The other members to which it has a link, and those to which it has none. */
  readonly linkedIds: readonly number[];
  readonly unlinkedIds: readonly number[];
  /** Those of the latter whose link is not just being reopened. */
  readonly cutIds: readonly number[];
  /** Those without a link that have a link to it. */
  readonly callingIds: readonly number[];
}

/** `before` is the last answer of the same node, if there is one; `leaderIndex` the leader's last entry. */
export function nodeView(
  answer: NodeAnswer,
  before: NodeAnswer | undefined,
  leaderIndex: number | null,
): NodeView {
  const { info, problem, isRefusal } = answer;
  const number = (field: string): number | null => numberOf(info.get(field));
  const index = number("raft_current_index");
  const state = info.get("raft_state") || "unreachable";
  const role = roleIn((field) => info.get(field)) || state;
  return {
    address: formatAddress(answer.address),
    problem,
    isAway: problem !== null && !isRefusal,
    id: number("raft_node_id"),
    role: state === "up" ? role : state,
    ...kindIn((field) => info.get(field)),
    ...copiesIn((field) => info.get(field), answer.peers),
    leaderId: number("raft_leader_id"),
    busyLeader: busyLeaderIn(info.get("raft_leader_busy"), answer.askedWallMs),
    linkedIds: answer.peers.flatMap(({ id, isLinked }) => (isLinked ? id : [])),
    unlinkedIds: answer.peers.flatMap(({ id, isLinked }) => (isLinked ? [] : id)),
    cutIds: answer.peers.flatMap(({ id, isLinked, lostSeconds }) =>
      isLinked || lostSeconds < reopeningSeconds ? [] : id,
    ),
    callingIds: answer.peers.flatMap(({ callingHost, id }) => (callingHost === "" ? [] : id)),
    joinStatus: info.get("raft_join_status"),
    formerPeers:
      info.get("raft_former_node_id") === ""
        ? null
        : info.get("raft_former_peers").split(",").filter(Boolean),
    processOffset: Number(/\/shard-(\d+)$/.exec(answer.settings?.get("dir") ?? "")?.[1] ?? 1) - 1,
    priority: number("raft_leader_priority") ?? 0,
    processes: numberOf(answer.settings?.get("processes") ?? ""),
    version: info.get("vlot_version"),
    heldLevel: info.get("raft_feature_level_held") === "yes" ? number("raft_cluster_feature_level") : null,
    term: number("raft_current_term"),
    index,
    appliedIndex: number("raft_last_applied_index"),
    lag: index === null || leaderIndex === null ? null : Math.max(0, leaderIndex - index),
    halt: haltIn(info),
    isDiskFull: info.get("raft_disk_full") === "yes",
    diskFreeBytes: number("machine_disk_free_bytes"),
    diskTotalBytes: number("machine_disk_total_bytes"),
    syncMs: syncMsOf(info, before?.info),
    slowSyncs: slowSyncsIn(info.get("raft_slow_fsyncs")),
    longWait: longWaitIn(info.get("raft_last_long_wait")),
    ...workSince(answer, before),
    clients: number("connected_clients"),
    keys: keysIn(info),
    memoryBytes: number("used_memory"),
    memoryMaxBytes: number("maxmemory"),
    tier: tierIn((field) => info.get(field)),
    clockOffMs: clockOffMs(answer),
    uptimeSeconds: number("uptime_in_seconds"),
    consolePort: numberOf(answer.settings?.get("metrics-port") ?? "") || null,
    unresolved: unresolvedIn((field) => info.get(field)),
    prefixes: prefixesIn(info),
    sharedOptions: answer.settings === null ? null : sharedOptionsIn(answer.settings),
    needsPassword: needsPassword(answer),
    tokenIds: answer.problem === null ? info.get("cluster_token_ids").split(",").filter(Boolean) : null,
    requiresToken: info.get("cluster_token_required") === "yes",
    gateways: gatewayLinksIn(info.section("Gateways")),
    refusedGateways: refusedGatewaysIn(info.section("Gateways")),
    archive: archiveIn((field) => info.get(field)),
    archiveUrl: bytesOf(answer.settings?.get("archive-url") ?? "").toString("utf8") || null,
  };
}

function slowSyncsIn(text: string): SlowSyncsView | null {
  const parts = partsOf(text);
  const tookMs = numberOf(parts.get("ms") ?? "");
  const count = numberOf(parts.get("count") ?? "");
  return tookMs === null || count === null ? null : { tookMs, count };
}

/** A node whose last long wait is older than this counts as healthy. */
const lateWaitMsMax = 10_000;

function longWaitIn(text: string): LongWaitView | null {
  if (text === "") return null;
  const parts = partsOf(text);
  const number = (name: string): number => Number(parts.get(name));
  if (!(number("ago") <= lateWaitMsMax)) return null;
  return {
    nodeId: number("node"),
    totalMs: number("total"),
    diskMs: number("disk"),
    networkMs: number("network"),
    processorMs: number("processor"),
  };
}

/** Null for a field that is not there. */
export function numberOf(text: string): number | null {
  return text === "" || Number.isNaN(Number(text)) ? null : Number(text);
}

function keysIn(info: InfoSections): number {
  let keys = 0;
  for (const value of info.section("Keyspace").values()) keys += Number(partsOf(value).get("keys") ?? 0);
  return keys;
}

/** The rates between two answers. With only one answer, the rate that the node reports itself. */
function workSince(
  answer: NodeAnswer,
  before: NodeAnswer | undefined,
): Pick<NodeView, "commandsPerSecond" | "commandMs"> {
  const now = workloadIn(answer.info.section("Commandstats"));
  const then = before === undefined ? null : workloadIn(before.info.section("Commandstats"));
  if (now === null || then === null || before === undefined || now.calls < then.calls)
    return { commandsPerSecond: numberOf(answer.info.get("instantaneous_ops_per_sec")), commandMs: null };
  const calls = now.calls - then.calls;
  return {
    commandsPerSecond: (calls * 1000) / Math.max(1, answer.answeredAtMs - before.answeredAtMs),
    commandMs: calls === 0 ? null : Math.max(0, now.micros - then.micros) / calls / 1000,
  };
}

/** Fewer syncs are not representative: the first ones compete with the node's startup. */
const syncsMin = 20;

function syncMsOf(info: InfoSections, before: InfoSections | undefined): number | null {
  const now = syncsIn(info);
  const then = before === undefined ? null : syncsIn(before);
  if (now === null) return null;
  if (then === null || now.count < then.count)
    return now.count < syncsMin ? null : now.micros / now.count / 1000;
  const count = now.count - then.count;
  return count === 0 ? null : Math.max(0, now.micros - then.micros) / count / 1000;
}

function syncsIn(info: InfoSections): { readonly count: number; readonly micros: number } | null {
  const count = numberOf(info.get("raft_fsync_count"));
  const micros = numberOf(info.get("raft_fsync_total_microseconds"));
  return count === null || micros === null ? null : { count, micros };
}

/** The node read its clock at some moment between question and answer. */
function clockOffMs({ info, askedWallMs, askedAtMs, answeredAtMs }: NodeAnswer): number | null {
  const micros = numberOf(info.get("server_time_usec"));
  if (micros === null) return null;
  const theirs = micros / 1000;
  const latest = askedWallMs + (answeredAtMs - askedAtMs);
  return theirs < askedWallMs ? theirs - askedWallMs : Math.max(0, theirs - latest);
}

/** Versions before 0.16 do not say. */
function needsPassword({ info, problem }: NodeAnswer): boolean | null {
  if (problem?.startsWith("NOAUTH") === true) return true;
  const text = info.get("password_required");
  return text === "" ? null : text === "yes";
}

/** The command at which a node has halted. */
export interface HaltView {
  readonly index: number;
  readonly position: number;
  /** Names the command, its first key and its user, for people. At position 0 it names a value that cannot be decoded. */
  readonly text: string;
  /** The quoted key whose corrupt value the command needs; left out for a halt with another cause. */
  readonly corruptKey?: string;
}

/** From a node's INFO; null when it has not halted. */
function haltIn(info: InfoSections): HaltView | null {
  if (info.get("raft_halted") !== "yes") return null;
  const index = Number(info.get("raft_halted_index"));
  const position = Number(info.get("raft_halted_position"));
  const corruptKey = info.get("raft_halted_corrupt_key");
  if (corruptKey !== "" && position === 0) return { index, position, corruptKey, text: `log index ${index}` };
  if (position === 0) {
    const key = `key "${info.get("raft_halted_key")}" of database ${info.get("raft_halted_db")}`;
    return { index, position, text: `${key} in the snapshot at index ${index - 1}` };
  }
  const part = (words: string, field: string): string =>
    info.get(field) === "" ? "" : ` ${words} "${info.get(field)}"`;
  const what = `${info.get("raft_halted_command")}${part("of key", "raft_halted_key")}${part("by user", "raft_halted_user")}`;
  return {
    index,
    position,
    text: `${what} (log index ${index}, position ${position})`,
    ...(corruptKey !== "" && { corruptKey }),
  };
}

/** The transaction that has held its locks in a node's shard for longest. */
export interface UnresolvedView {
  readonly id: string;
  /** The id of the shard that decides it. */
  readonly home: string;
  readonly ageSeconds: number;
  /** Of all transactions that hold locks there. */
  readonly count: number;
}

/** Null while there is none. `field` returns "" for a missing field of INFO. */
function unresolvedIn(field: (name: string) => string): UnresolvedView | null {
  const id = field("cross_shard_oldest_id");
  if (id === "") return null;
  return {
    id,
    home: field("cross_shard_oldest_home"),
    ageSeconds: Number(field("cross_shard_oldest_usec")) / 1e6,
    count: Number(field("cross_shard_prepared")),
  };
}

/** By name. */
export type OptionValues = Readonly<Record<string, string>>;

/** The options that should be the same on all shards. `follower-mode` is an option of each node. */
export const sharedOptionNames: readonly string[] = options
  .filter(({ name, scope }) => scope === "cluster" || name === "follower-mode")
  .map(({ name }) => name);

/** Selects the shared options from a node's options. */
function sharedOptionsIn(settings: ReadonlyMap<string, string>): OptionValues {
  return Object.fromEntries([...settings].filter(([name]) => sharedOptionNames.includes(name)));
}

interface Workload {
  readonly calls: number;
  /** The time spent executing them, without waits for disks and other nodes. */
  readonly micros: number;
}

/**
 * A node's commands since its start, from the section Commandstats; null without any. Those of monitoring tools and other nodes
 * do not count, so that a node that is only being watched appears idle.
 */
function workloadIn(statistics: InfoFields): Workload | null {
  if (statistics.size === 0) return null;
  let [calls, micros] = [0, 0];
  for (const [name, value] of statistics) {
    if (isObserving(name.slice("cmdstat_".length))) continue;
    const parts = partsOf(value);
    calls += Number(parts.get("calls"));
    micros += Number(parts.get("usec"));
  }
  return { calls, micros };
}

/** No node has reported its state, although one runs. That one may lead, or know the leader. */
export function areAllUnreported(nodes: readonly NodeView[]): boolean {
  return nodes.every(({ problem }) => problem !== null) && nodes.some(({ isAway }) => !isAway);
}
