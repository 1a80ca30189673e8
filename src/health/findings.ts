// What is wrong with a cluster, or soon will be, and what to do about it. Each finding is a sentence that an operator on call can
// understand at once. A rule examines one moment, and relies on what the nodes report about themselves.

import { missingNodes, movedMembers, unreachedMembers } from "./address-rules.ts";
import { shellWord } from "../base/quoting.ts";
import { parseAddress } from "../config/parse-value.ts";
import { archiveProblems } from "./archive-rules.ts";
import { busyLeader } from "./busy-leader.ts";
import { awaitedAmong, copyProblems } from "./copy-rules.ts";
import {
  emptyNodesText,
  isEmptyNode,
  oldDirectoryAdvice,
  recoverAdvice,
  restoreAdvice,
  withoutCluster,
} from "./empty-nodes.ts";
import { type Finding, worstFirst } from "./finding.ts";
import { keptFolders } from "./kept-rules.ts";
import { cutLinks, isHeardByOthers, unreachedFromHere } from "./link-rules.ts";
import {
  evenVoters,
  leaderNotPreferred,
  levelHeld,
  nodesAway,
  nonVotingReplicas,
  selfRedirects,
} from "./membership-rules.ts";
import { haltedNodes } from "./halted-nodes.ts";
import { nodeRules, turnsClientsAway } from "./node-rules.ts";
import { type LongWaitView, type NodeAnswer, type NodeView, areAllUnreported } from "./node-view.ts";
import {
  autoInitWithheld,
  clusterErrorsShown,
  differentClusterPasswords,
  differentOptions,
} from "./option-rules.ts";
import { droppedPackets } from "./packet-rules.ts";
import { addressesOf, cliFor, durationText } from "./phrases.ts";
import { unusedPolicy } from "./policy-rules.ts";
import { spareProblems } from "./spare-rules.ts";
import { agreementFindings } from "./agreement-rules.ts";

/** The worst first. `answers` are those from which `nodes` were made. */
export function findingsIn(nodes: readonly NodeView[], answers: readonly NodeAnswer[]): readonly Finding[] {
  const access = accessProblem(nodes);
  const dropped = droppedPackets(answers);
  if (access !== null) return dropped.length > 0 ? dropped : [access];
  const unreached = unreachedMembers(answers);
  // These rules would show the same fault without its cause.
  const explained: readonly ClusterRule[] = unreached.some(({ severity }) => severity === "down")
    ? [leaderMissing, cutLinks]
    : [];
  return worstFirst([
    ...dropped,
    ...unreached,
    ...movedMembers(answers),
    ...missingNodes(answers),
    ...agreementFindings(nodes, answers),
    ...clusterRules.flatMap((rule) => (explained.includes(rule) ? [] : rule(nodes))),
    ...nodeRules(nodes, answers),
    ...unusedPolicy(nodes, answers),
    ...keptFolders(answers),
    ...selfRedirects(answers),
    ...differentOptions(answers),
    ...differentClusterPasswords(answers),
    ...clusterErrorsShown(answers),
    ...autoInitWithheld(answers),
  ]);
}

type ClusterRule = (nodes: readonly NodeView[]) => readonly Finding[];

const clusterRules: readonly ClusterRule[] = [
  haltedNodes,
  leaderMissing,
  cutLinks,
  copyProblems,
  (nodes) => nodesAway(nodes, (node) => busyHint([node])),
  spareProblems,
  nodesRefusing,
  mixedVersions,
  levelHeld,
  followersBehind,
  writesWaiting,
  majorityFull,
  evenVoters,
  (nodes) => nonVotingReplicas(nodes, isBehind),
  leaderNotPreferred,
  archiveProblems,
  unresolvedTransactions,
];

/** Without a leader nothing is written, and nothing read. */
function leaderMissing(nodes: readonly NodeView[]): readonly Finding[] {
  if (nodes.some(({ role }) => role === "leader")) return [];
  if (areAllUnreported(nodes)) return [];
  // copy-rules.ts reports a witness that leads.
  if (nodes.some(({ isLeadingWitness }) => isLeadingWitness) || awaitedAmong(nodes).length > 0) return [];
  const busy = busyLeader(nodes);
  if (busy !== null) return [busy];
  const unreached = unreachedFromHere(nodes);
  if (unreached.length > 0) return unreached;
  // Such a node knows no members, and has a finding of its own.
  if (nodes.length === 1 && nodes[0]!.role === "diverged") return [];
  const members = nodes.filter(({ role, isNonVoting }) => role !== "uninitialized" && !isNonVoting);
  const isJoining = nodes.every(({ joinStatus, problem }) => problem === null && joinStatus !== "");
  if (isJoining || (members.length === 0 && !nodes.some(({ isNonVoting }) => isNonVoting)))
    return [withoutCluster(nodes[0])];
  const away = members.filter(({ isAway }) => isAway);
  const majority = Math.floor(members.length / 2) + 1;
  if (members.length - away.length >= majority) return [electionPending(members)];
  const counted = nodes.some(({ isNonVoting }) => isNonVoting) ? "voters" : "nodes";
  const text = `There is no majority: ${members.length - away.length} of ${members.length} ${counted} answer, and ${majority} are needed. Reads and writes fail.`;
  if (away.some(isEmptyNode)) return [majorityEmptied(text, away, nodes)];
  const heard = away.filter((node) => isHeardByOthers(node, nodes));
  const stopped = away.filter((node) => !heard.includes(node));
  const areEnoughRunning = members.length - stopped.length >= majority;
  const isWitnessLeft =
    nodes.some(({ isWitness }) => isWitness) && nodes.every(({ isAway, isWitness }) => isAway || isWitness);
  return [
    {
      // Manual: `There is no majority` Start the missing nodes, or check the network if they run. If they are lost for good, see [recovery](repair.md#lose-a-majority-for-good).
      severity: "down",
      text,
      advice: areEnoughRunning
        ? `Other members hear ${addressesOf(heard)}, so enough nodes run. Check the network, and the addresses that the nodes announce. No data is lost.${busyHint(heard)}`
        : `Start ${addressesOf(stopped)}, or restore network connectivity. No data is lost. ${isWitnessLeft ? restoreAdvice : recoverAdvice}${busyHint(away)}`,
      command: areEnoughRunning ? "" : "systemctl start vlot",
    },
  ];
}

/** There is no majority, as `text` says, and empty nodes run at the addresses of some of the voters that are `away`. */
function majorityEmptied(text: string, away: readonly NodeView[], nodes: readonly NodeView[]): Finding {
  const empty = away.filter(isEmptyNode);
  const stopped = away.filter((node) => !isEmptyNode(node));
  const withFiles = nodes.filter((node) => !node.isWitness && !isEmptyNode(node));
  const waiting = empty.find(({ joinStatus }) => joinStatus !== "");
  const facts = [
    text,
    emptyNodesText(empty.map(({ address }) => address)),
    ...(withFiles.length === 0 ? ["No data node has its files."] : []),
    ...(waiting === undefined ? [] : [`${waiting.address} waits to join: ${waiting.joinStatus}`]),
  ];
  const steps = [
    ...(stopped.length === 0 ? [] : [`Start ${addressesOf(stopped)}, or restore network connectivity.`]),
    oldDirectoryAdvice,
    "An empty node can join only when a majority of the members runs.",
    withFiles.some(({ isAway }) => !isAway) ? recoverAdvice : restoreAdvice,
  ];
  return {
    // Manual: `No data node has its files` There is no majority, and empty nodes run at the addresses of voters. Start them on their old directories, or [restore](archive.md#restore-a-cluster).
    severity: "down",
    text: facts.join(" "),
    advice: steps.join(" ") + busyHint(stopped),
    command: stopped.length === 0 ? "" : "systemctl start vlot",
  };
}

/** A node that applies a long command accepts connections and answers nothing. */
function busyHint(away: readonly NodeView[]): string {
  return away.some(({ problem }) => /^timed out$|timed out in the TLS handshake/.test(problem ?? ""))
    ? " A node that runs and times out may be busy with a long script: if it uses a whole core, wait until the script is stopped at script-max-steps."
    : "";
}

/** A majority runs, and has not elected a leader yet. */
function electionPending(members: readonly NodeView[]): Finding {
  const text = "There is no leader, although a majority of the nodes answers: reads and writes wait.";
  const slowDisks = members.flatMap(({ address, slowSyncs }) =>
    slowSyncs === null ? [] : [`${slowSyncs.tookMs} ms on ${address}`],
  );
  if (slowDisks.length === 0)
    return {
      // Manual: `There is no leader, although a majority of the nodes answers` An election is under way, or the nodes cannot reach each other.
      severity: "down",
      text,
      advice:
        "An election takes about a second. If this persists, the nodes cannot reach each other: check their logs and the network between them.",
      command: "",
    };
  return {
    // Manual: `Slow disks delay the election` See [slow disks](guarantees.md#slow-disks).
    severity: "down",
    text: `${text} Slow disks delay the election: a sync takes ${slowDisks.join(", ")}.`,
    advice:
      "Each vote is synced to disk before it counts. Stop other writers on these disks, or use faster ones. If a sync takes more than four election timeouts, raise election-timeout on all nodes.",
    command: "iostat -x 1",
  };
}

/** Nodes that run, but refuse all clients or this login. */
function nodesRefusing(nodes: readonly NodeView[]): readonly Finding[] {
  return nodes.flatMap((node): readonly Finding[] => {
    const { address, problem, isAway } = node;
    if (problem === null || isAway) return [];
    if (!isCrowded(node))
      return [
        {
          // Manual: `is running, but does not report its state` The node refuses the login that other nodes accept, or has yet to load it.
          severity: "hint",
          text: `${address} is running, but does not report its state: ${problem}`,
          advice: isLoadingLogin(node)
            ? loadingAdvice
            : "Use the same requirepass and users on all nodes, so that one login can query them all.",
          command: "",
        },
      ];
    return [turnsClientsAway(node)];
  });
}

function mixedVersions(nodes: readonly NodeView[]): readonly Finding[] {
  const versions = new Set(nodes.flatMap(({ version }) => (version === "" ? [] : [version])));
  if (versions.size < 2) return [];
  return [
    {
      // Manual: `The nodes run different versions` An [upgrade](upgrades.md) is not finished.
      severity: "hint",
      text: `The nodes run different versions: ${[...versions].sort().join(", ")}.`,
      advice:
        "This is normal during a rolling upgrade. Finish the upgrade: new features are enabled only when all nodes have them.",
      command: "vlot status",
    },
  ];
}

/** Under load, a healthy follower can be this many entries behind. */
const lagMax = 20_000;

function followersBehind(nodes: readonly NodeView[]): readonly Finding[] {
  // The data nodes are not slow: the witness lacks the entries that they need.
  if (awaitedAmong(nodes).length > 0) return [];
  const isNeeded = lacksMajority(nodes, (node) => !node.isAway && !isBehind(node));
  return nodes
    .filter((node) => isBehind(node) && !node.isNonVoting)
    .map(({ address, lag, syncMs }) => {
      const disk = syncMs === null ? "" : ` Its disk sync takes ${syncMs.toFixed(1)} ms.`;
      return {
        // Manual: `is too slow: it is … log entries behind` A voter lacks more than 20,000 entries. Writes wait if the majority needs it.
        severity: isNeeded ? "down" : "risk",
        text: isNeeded
          ? `Writes wait for ${address}, which is too slow: it is ${lag} log entries behind, and there is no majority without it.${disk}`
          : `${address} is too slow: it is ${lag} log entries behind. If another node goes down, writes will wait for this one.${disk}`,
        advice: isNeeded
          ? "Restart the nodes that are down. Then check the slow node's disk, CPU and network."
          : "Check the node's disk, CPU and network. A new node catches up in seconds.",
        command: "iostat -x 1",
      };
    });
}

function isBehind({ lag }: NodeView): boolean {
  return lag !== null && lag > lagMax;
}

/** Writes need free space on a majority, not only on the leader. node-rules.ts reports a leader with a full disk. */
function majorityFull(nodes: readonly NodeView[]): readonly Finding[] {
  const leader = nodes.find(({ role }) => role === "leader");
  const full = nodes.filter(({ isDiskFull, isNonVoting }) => isDiskFull && !isNonVoting);
  if (leader === undefined || leader.isDiskFull || full.length === 0) return [];
  if (!lacksMajority(nodes, ({ isAway, isDiskFull }) => !isAway && !isDiskFull)) return [];
  const places = full.map(({ address }) => address).join(" and ");
  return [
    {
      // Manual: `fewer than a majority of the nodes have free space` The followers have [full disks](memory.md#a-full-disk).
      severity: "down",
      text: `Writes fail: fewer than a majority of the nodes have free space, because ${places} ${full.length === 1 ? "has" : "have"} a full disk.`,
      advice: "Free disk space on those nodes; writes resume automatically.",
      command: "df -h",
    },
  ];
}

function lacksMajority(nodes: readonly NodeView[], isWell: (node: NodeView) => boolean): boolean {
  const voters = nodes.filter(({ isNonVoting }) => !isNonVoting);
  return voters.filter(isWell).length * 2 <= voters.length;
}

/** Writes are slow because the leader waits for the same node, its own disk included, before a majority has stored them. */
function writesWaiting(nodes: readonly NodeView[]): readonly Finding[] {
  const leader = nodes.find(({ role }) => role === "leader");
  const wait = leader?.longWait ?? null;
  const culprit = nodes.find(({ id }) => id === wait?.nodeId);
  if (leader === undefined || wait === null || culprit === undefined || culprit.isNonVoting) return [];
  const { totalMs, diskMs, networkMs, processorMs } = wait;
  const whom = culprit === leader ? "the leader itself" : culprit.address;
  return [
    {
      // Manual: `which is too slow: one write took` The leader has recorded a [slow write](monitoring.md#slow-writes).
      severity: "risk",
      text: `Writes wait for ${whom}, which is too slow: one write took ${totalMs} ms (disk ${diskMs}, network ${networkMs}, CPU ${processorMs}).`,
      ...remedyFor(wait, culprit),
    },
  ];
}

/** The advice for the cause that took most of the time. */
function remedyFor(
  { diskMs, networkMs, processorMs }: LongWaitView,
  culprit: NodeView,
): Pick<Finding, "advice" | "command"> {
  if (diskMs >= Math.max(networkMs, processorMs))
    return {
      advice: "Check for other writers on the node's disk, or use a faster disk.",
      command: "iostat -x 1",
    };
  if (processorMs >= networkMs)
    return {
      advice: "Check the node for slow commands, and for other processes that compete for CPU.",
      command: `${cliFor(culprit)} SLOWLOG GET`,
    };
  return {
    advice:
      "Check the network to the node for packet loss and latency. A stalled node has the same symptoms.",
    command: `ping ${shellWord(parseAddress(culprit.address, null)?.host ?? "HOST")}`,
  };
}

/** Longer than a failover of the home and the wait before it is asked. */
const ageSecondsMax = 5;

/** Cross-shard transactions that keep their locks. A shard without a leader has a finding of its own. */
function unresolvedTransactions(nodes: readonly NodeView[]): readonly Finding[] {
  return nodes.flatMap(({ address, role, unresolved }): readonly Finding[] => {
    if (role !== "leader" || unresolved === null || unresolved.ageSeconds < ageSecondsMax) return [];
    const { id, home, ageSeconds, count } = unresolved;
    const others = count > 1 ? `, and ${count - 1} more hold locks` : "";
    return [
      {
        // Manual: `Cross-shard transaction … has been unresolved` It has held its [locks](cross-shard.md#locks-and-hot-keys) for 5 seconds.
        severity: "down",
        text: `Cross-shard transaction ${id} has been unresolved on ${address} for ${durationText(ageSeconds)}${others}. Commands and scripts on the locked keys fail with TRYAGAIN.`,
        advice: `Only shard ${home} can decide it. Give that shard a leader that ${address} can reach, and the locks are released. If it is lost for good, replace it (vlot restore --rejoin).`,
        command: "",
      },
    ];
  });
}

/** Matches the errors with which a node refuses a subcommand's login. */
export const loginRefusal: RegExp = /^(NOAUTH|WRONGPASS|NOPERM|DENIED|ERR AUTH)/;

/** What a subcommand advises after such an error. */
export const loginAdvice =
  "Give the cluster's token in VLOT_CLUSTER_TOKEN; or --password (or VLOT_REQUIREPASS), and --user for a user other than default.";

const loadingAdvice =
  "The node is loading or catching up, so it may not know this login yet. Ask another node, or try again later.";

function isLoadingLogin({ problem }: NodeView): boolean {
  return problem?.startsWith("LOADING") === true;
}

function isCrowded({ problem }: NodeView): boolean {
  return problem?.includes("max number of clients") === true;
}

/** The one finding when no node has told its state because of how it was asked, or no other node is known; otherwise null. */
function accessProblem(nodes: readonly NodeView[]): Finding | null {
  if (nodes.some(({ problem }) => problem === null)) return null;
  const refusing = nodes.find(({ problem }) => loginRefusal.test(problem ?? ""));
  const [first] = nodes;
  if (refusing !== undefined)
    return unknown(refusing, `${loginAdvice} The user needs INFO, CONFIG GET and CLUSTER.`);
  const running = nodes.find((node) => !node.isAway && !isCrowded(node));
  if (running !== undefined)
    return unknown(running, isLoadingLogin(running) ? loadingAdvice : "Ask another node.");
  if (first === undefined || !first.isAway) return null;
  const advice = tlsAdvice(first.problem ?? "");
  if (advice !== null) return unknown(first, advice);
  if (nodes.length > 1) return null;
  return {
    ...unknown(
      first,
      "Check the address, ask another node, or start this one; if its service has failed, systemctl status vlot says why. A node that times out may be busy with a long script. A gateway times out while it has no link to a leader: its log says why.",
    ),
    // Manual: `could not be queried` The only known node does not answer.
    severity: "down",
  };
}

/** What to do if the reason why a node gave no answer points to TLS; otherwise null. */
export function tlsAdvice(problem: string): string | null {
  if (problem.startsWith("no TLS") && problem.includes("cluster-token"))
    return "Give the token of that cluster in VLOT_CLUSTER_TOKEN or with --token-file; for a cluster without one, or a gateway, add --token ''.";
  if (problem.startsWith("no TLS"))
    return "Check that this is the node's TLS port, that --cacert is the CA that signed its certificate, and that the certificate is valid for this host.";
  if (/connection closed|ECONNRESET|Protocol error/i.test(problem))
    return "The node accepts connections and then closes them. If you use --tls, it probably requires a client certificate: give --cert and --key. Otherwise, if it expects TLS, add --tls with --cacert. A node whose clock is wrong refuses all certificates; its log says so.";
  return null;
}

function unknown({ address, problem }: NodeView, advice: string): Finding {
  return {
    // Manual: `The state of the cluster is unknown` The login or the TLS settings are wrong (see the [connection flags](cli.md#connection-flags)), or the node has yet to load that login.
    severity: "risk",
    text: `The state of the cluster is unknown, because ${address} could not be queried: ${problem}`,
    advice,
    command: "",
  };
}
