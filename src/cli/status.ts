// `vlot status`: the cluster at a glance, one line a node, or the same as JSON.

import type { Environment } from "../base/environment.ts";
import { archiveIn, archiveLines, archiveSummary, type ArchiveSummary } from "../health/archive-view.ts";
import { copiesIn, copyProblems, type CopiesView } from "../health/copy-rules.ts";
import { loginAdvice, loginRefusal } from "../health/findings.ts";
import { gatewayLinksIn, type GatewayView, gatewayViews, linkProblemOf } from "../health/gateway-view.ts";
import {
  kindIn,
  listedKind,
  memberAt,
  type MemberKind,
  membersIn,
  type NamedMember,
  roleIn,
  roleText,
} from "../health/member-roles.ts";
import type { NodeView } from "../health/node-view.ts";
import { bytesText, durationText } from "../health/phrases.ts";
import type { MigrationView, WholeView } from "../health/shards-poller.ts";
import { shardSummaries, type ShardSummary } from "../health/summaries.ts";
import { countOfSlots, parseSlots } from "../shard-state/slots.ts";
import { type NodeReport, otherAddresses, reportOf } from "./ask-node.ts";
import { commandNetwork, isEncrypting } from "./encryption.ts";
import { addressArgument } from "./flags.ts";
import { shownAddress } from "./member-address.ts";
import { reachedCluster } from "./polled-cluster.ts";
import { formatAddress } from "../config/parse-value.ts";
import type { Address } from "../config/option.ts";
import type { Credentials } from "../peer/hello.ts";
import { cellOf, printable, tableOf } from "./terminal.ts";
import { problemText } from "../base/problems.ts";
import { strangerIn } from "../health/cluster-poller.ts";
import { partsOf } from "../health/info-fields.ts";

type SharedField =
  | "address"
  | "id"
  | "role"
  | "priority"
  | "term"
  | "index"
  | "appliedIndex"
  | "lag"
  | "archive"
  | "gateways"
  | "problem";

/** A node as `vlot status --json` shows it. When the node gives no answer, `id` is the one that its peers list, and other numbers are null. */
export interface NodeStatus extends Pick<NodeView, SharedField>, MemberKind, CopiesView {
  readonly commitIndex: number | null;
  /** What its build can do (base/version.ts). */
  readonly featureLevel: number | null;
  /** At which feature level the cluster runs, as far as it knows. */
  readonly clusterLevel: number | null;
  /** A hold keeps the cluster below what its build can do. */
  readonly holdsLevel: boolean;
}

/** Prints the status; exit status 0 when a leader is known and every node answers without a problem, 1 otherwise. */
export async function status(args: readonly string[], env: Environment): Promise<number> {
  const about =
    "Lists the role and log position of each node, and the connected gateways. Exits with status 1 if there is no leader, or a node does not answer or has a problem.";
  const watched = await reachedCluster(
    { name: "status", flags: { json: "--json" }, about, readsSettings: false },
    args,
    env,
  );
  if (watched === null) return 0;
  const { address: given, start, flags, login, watch } = watched;
  const nodes = await statusOf(start, login, given);
  const isAnswering = (nodes[0]?.id ?? null) !== null || nodes[0]?.problem === null;
  // The poller knows the first node by the address at which it is reached.
  watch.bypassWitness(
    nodes.map((node, at) => (at === 0 ? { ...node, address: formatAddress(start) } : node)),
  );
  const whole = isAnswering ? await watch.pollIfSeveral() : null;
  if (whole !== null) return statusOfShards(whole, login, flags.has("json"));
  const archive = archiveSummary([{ nodes }]);
  console.log(
    flags.has("json")
      ? JSON.stringify({ nodes, archive, gateways: gatewayViews(nodes) }, null, 2)
      : textOf([nodes], archive),
  );
  if (loginRefusal.test(nodes[0]?.problem ?? "")) console.error(loginAdvice);
  return isHealthy(nodes) ? 0 : 1;
}

/** The same for a cluster of several shards; each must be healthy, and have its slots. */
async function statusOfShards(
  { cluster, shards, moves }: WholeView,
  login: Credentials | null,
  isJson: boolean,
): Promise<number> {
  const reports = await Promise.all(
    shards.map(({ nodes }) =>
      Promise.all(nodes.map(({ address }) => reportOf(addressArgument(address), login))),
    ),
  );
  const statuses = reports.map(nodeStatuses);
  const nodes = statuses.flat();
  const archive = archiveSummary(shards);
  if (isJson) {
    const shown = shardSummaries(shards).map(({ slots, leader, keys, memoryBytes }, at) => ({
      id: shards[at]?.id,
      ...{ slots, leader, keys, memoryBytes },
      nodes: shards[at]?.nodes.map(({ address }) => address),
    }));
    console.log(
      JSON.stringify({ nodes, shards: shown, moves, archive, gateways: gatewayViews(nodes) }, null, 2),
    );
  } else console.log([...shardLines({ shards, moves }), "", textOf(statuses, archive)].join("\n"));
  const isServed = cluster.findings.every(({ severity }) => severity !== "down");
  return isServed && statuses.every(isHealthy) ? 0 : 1;
}

/** Whether `vlot status` exits with 0 for these nodes of one shard. */
export function isHealthy(nodes: readonly NodeStatus[]): boolean {
  return nodes.some(({ role }) => role === "leader") && nodes.every(({ problem }) => problem === null);
}

/** Asks the node at `start`, and all that it names. `given` is the address that has led to `start`. */
export async function statusOf(
  start: Address,
  login: Credentials | null,
  given: Address = start,
): Promise<readonly NodeStatus[]> {
  const first = await reportOf(start, login);
  const others = await Promise.all(otherAddresses(first).map((address) => reportOf(address, login)));
  const address = await shownAddress(given, first, others, commandNetwork);
  return nodeStatuses([{ ...first, address }, ...others]);
}

/** Of the nodes of one shard. */
export function nodeStatuses(reports: readonly NodeReport[]): readonly NodeStatus[] {
  const members = reports.map((report) => asMember(report, reports));
  const leader = members.find(({ fields }) => fields.get("raft_role") === "leader");
  const leaderIndex = leader === undefined ? null : numberOf(leader, "raft_current_index");
  const listed = members.flatMap(({ fields }) => membersIn(fields, isEncrypting()));
  return members.map((report) => nodeStatus(report, leaderIndex, listed));
}

/** The report, unless its node is not a member of the cluster that the first node which knows other members is in. */
function asMember(report: NodeReport, reports: readonly NodeReport[]): NodeReport {
  const lister = reports.find((each) => otherAddresses(each).length > 0);
  if (lister === undefined || lister === report || report.problem !== null) return report;
  const ids = [...lister.fields].flatMap(([name, value]) =>
    /^raft_node\d+$/.test(name) ? Number(partsOf(value).get("id")) : [],
  );
  const who = strangerIn((name) => report.fields.get(name) ?? "", lister.fields.get("raft_dbid") ?? "", ids);
  if (who === null) return report;
  return { ...report, problem: `${who} is at this address: see vlot doctor`, fields: new Map() };
}

/** `listed` are the members as all nodes list them. */
function nodeStatus(
  report: NodeReport,
  leaderIndex: number | null,
  listed: readonly NamedMember[],
): NodeStatus {
  const { address, problem, fields } = report;
  const index = numberOf(report, "raft_current_index");
  const state = fields.get("raft_state") ?? "unreachable";
  // Builds of level 1 do not tell theirs.
  const levelIn = (field: string): number | null =>
    problem === null ? (numberOf(report, field) ?? 1) : null;
  const text = (field: string): string => fields.get(field) ?? "";
  const role = roleIn(text) || state;
  return {
    address: formatAddress(address),
    id: problem === null ? numberOf(report, "raft_node_id") : (memberAt(listed, address)?.id ?? null),
    role: state === "up" ? role : state,
    ...(problem === null ? kindIn(text) : listedKind(memberAt(listed, address))),
    ...copiesIn(text, listed),
    priority: numberOf(report, "raft_leader_priority") ?? 0,
    term: numberOf(report, "raft_current_term"),
    index,
    commitIndex: numberOf(report, "raft_commit_index"),
    appliedIndex: numberOf(report, "raft_last_applied_index"),
    lag: index === null || leaderIndex === null ? null : Math.max(0, leaderIndex - index),
    featureLevel: levelIn("raft_feature_level"),
    clusterLevel: levelIn("raft_cluster_feature_level"),
    holdsLevel: fields.get("raft_feature_level_held") === "yes",
    archive: archiveIn(text),
    gateways: gatewayLinksIn(fields),
    problem:
      fields.get("raft_halted") === "yes"
        ? `halted at a ${fields.get("raft_halted_position") === "0" ? "value" : "command"}: see vlot doctor`
        : (problem ?? ownProblemsIn(fields) ?? addressProblemOf(report, listed)),
  };
}

function ownProblemsIn(fields: NodeReport["fields"]): string | null {
  const joinStatus = fields.get("raft_join_status");
  if (joinStatus !== undefined) return `waits to join a cluster: ${printable(joinStatus)}`;
  const texts = (fields.get("raft_problems") ?? "").split(",").filter(Boolean).map(problemText);
  if (fields.get("raft_disk_full") === "yes") texts.push("has a full disk");
  else if (fields.get("raft_disk_refuses_growth") === "yes")
    texts.push("refuses new data for lack of disk space");
  else if (fields.get("raft_disk_nearly_full") === "yes") texts.push("has a nearly full disk");
  if (fields.get("raft_memory_refuses_growth") === "yes") texts.push("refuses new data for lack of memory");
  if (Number(fields.get("tier_corrupt_keys")) > 0) texts.push("has corrupt values");
  return texts.length === 0 ? null : `${texts.join(", and ")}: see vlot doctor`;
}

/** Clients of the other nodes fail if those cannot reach the leader. */
function addressProblemOf(report: NodeReport, listed: readonly NamedMember[]): string | null {
  if (report.fields.get("raft_role") !== "leader") return null;
  const own = listed.find(
    ({ id, isNeverReached }) => isNeverReached && id === numberOf(report, "raft_node_id"),
  );
  return own === undefined
    ? null
    : `is not reached at ${formatAddress(own.address)} by all nodes: see vlot doctor`;
}

function numberOf(report: NodeReport, field: string): number | null {
  const text = report.fields.get(field);
  return text === undefined ? null : Number(text);
}

/** The table of all nodes, and the notes below it. */
export function textOf(shards: readonly (readonly NodeStatus[])[], archive: ArchiveSummary | null): string {
  const nodes = shards.flat();
  const rows = [
    ["NODE", "ADDRESS", "ROLE", "TERM", "INDEX", "COMMIT", "APPLIED", "LAG", ""],
    ...nodes.map((node) => [
      cellOf(node.id),
      node.address,
      roleText(node),
      cellOf(node.term),
      cellOf(node.index),
      cellOf(node.commitIndex),
      cellOf(node.appliedIndex),
      cellOf(node.lag),
      node.problem ?? "",
    ]),
  ];
  return [
    ...tableOf(rows),
    ...shards.flatMap(copyProblems).flatMap(({ text, advice }) => [text, advice].map(printable)),
    ...mixedNote(nodes),
    ...heldNote(nodes),
    ...archiveLines(archive),
    ...gatewayTable(gatewayViews(nodes)),
  ].join("\n");
}

/** An empty line and a table with a row for each gateway; nothing without gateways. */
export function gatewayTable(gateways: readonly GatewayView[]): readonly string[] {
  if (gateways.length === 0) return [];
  const rows = gateways.map((gateway) => [
    gateway.id,
    gateway.address,
    gateway.version,
    gateway.user,
    String(gateway.clients),
    String(gateway.nodes.length),
    durationText(gateway.connectedSeconds),
    linkProblemOf(gateway),
  ]);
  const titles = ["GATEWAY", "ADDRESS", "VERSION", "USER", "CLIENTS", "LINKS", "CONNECTED", ""];
  return ["", ...tableOf([titles, ...rows]).map(printable)];
}

/** One line while the cluster does less than some of its nodes could, as in the middle of an upgrade. */
function mixedNote(nodes: readonly NodeStatus[]): readonly string[] {
  const level = Math.min(...nodes.flatMap(({ clusterLevel }) => clusterLevel ?? []));
  const behind = nodes.filter(({ featureLevel }) => (featureLevel ?? 0) <= level);
  if (behind.length === 0 || behind.length === nodes.length) return [];
  const names = behind.map(({ address }) => address).join(", ");
  return [
    `Mixed versions: the cluster runs at feature level ${level} until these nodes are upgraded: ${names}`,
  ];
}

/** One line while nodes keep the feature level from rising. */
function heldNote(nodes: readonly NodeStatus[]): readonly string[] {
  const names = nodes.filter(({ holdsLevel }) => holdsLevel).map(({ address }) => address);
  if (names.length === 0) return [];
  return [`The feature level is held on ${names.join(", ")}. To release it, run: vlot restart --finalize`];
}

/** A line for each shard, numbered in the order of the view, and one for each slot migration. */
export function shardLines({ shards, moves }: Pick<WholeView, "shards" | "moves">): readonly string[] {
  const rows = shardSummaries(shards).map((shard) => [
    String(shard.number),
    shard.slots || "none",
    cellOf(shard.keys),
    cellOf(shard.memoryBytes, bytesText),
    shard.leader ?? leaderlessText(shard),
    shard.others.map(otherText).join(", "),
  ]);
  const numberOf = (id: string): string => String(shards.findIndex((shard) => shard.id === id) + 1);
  return [
    ...tableOf([["SHARD", "SLOTS", "KEYS", "MEMORY", "LEADER", "OTHERS"], ...rows]),
    ...moves.map((migration) => migrationText(migration, numberOf)),
  ].map(printable);
}

function leaderlessText({ answering, hasMajority, others }: ShardSummary): string {
  if (others.some(({ isLeadingWitness }) => isLeadingWitness)) return "NO DATA NODE";
  return hasMajority ? "NONE YET" : `NO MAJORITY (${answering} of ${others.length})`;
}

function otherText({ address, isSpare, isWitness, lag, problem, role }: NodeView): string {
  const kind = `${isSpare ? "spare, " : ""}${isWitness ? "witness, " : ""}`;
  if (problem !== null) return `${address} (${kind}${problem})`;
  if (role !== "follower") return `${address} (${role})`;
  return lag === null || lag === 0 ? address : `${address} (lag ${lag})`;
}

function migrationText(
  { from, to, slots, partsDone, parts }: MigrationView,
  numberOf: (id: string) => string,
): string {
  const count = countOfSlots(parseSlots(slots) ?? []);
  const progress = parts === 1 ? "" : `, ${partsDone} of ${parts} parts done`;
  return `${count} ${count === 1 ? "slot is migrating" : "slots are migrating"} from shard ${numberOf(from)} to shard ${numberOf(to)}${progress}: ${slots}`;
}
