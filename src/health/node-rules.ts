// What a node says of its disk, memory and machine that its operator should know.

import type { Finding } from "./finding.ts";
import { formatAddress } from "../config/parse-value.ts";
import { partsOf } from "./info-fields.ts";
import { type NodeAnswer, type NodeView, numberOf } from "./node-view.ts";
import { bytesText, cliFor, durationText, secretWord } from "./phrases.ts";
import { tierFinding } from "./tier-view.ts";

interface Subject {
  readonly node: NodeView;
  /** A field of its INFO; null where it is missing or no number. */
  readonly number: (field: string) => number | null;
  readonly text: (field: string) => string;
  /** An option; undefined when it is not known. */
  readonly option: (name: string) => string | undefined;
}

type NodeRule = (subject: Subject) => Finding | null;

/** The findings about each node. `answers` are those from which `nodes` were made. */
export function nodeRules(nodes: readonly NodeView[], answers: readonly NodeAnswer[]): readonly Finding[] {
  return answers.flatMap(({ address, info, problem, settings }) => {
    const node = nodes.find((each) => each.address === formatAddress(address));
    if (node === undefined || problem !== null) return [];
    const subject: Subject = {
      node,
      number: (field) => numberOf(info.get(field)),
      text: (field) => info.get(field),
      option: (name) => settings?.get(name),
    };
    return rules.flatMap((rule) => rule(subject) ?? []);
  });
}

const rules: readonly NodeRule[] = [
  (subject) => diskFull(subject) ?? growthRefused(subject) ?? diskNearlyFull(subject),
  slowSyncs,
  (subject) => outOfMemory(subject) ?? memoryNearlyFull(subject),
  ({ node }) => tierFinding(node),
  indexesSuspended,
  clientsNearlyFull,
  unlimitedInContainer,
  snapshotsFail,
  certificateExpires,
  certificateRefused,
  wanderingLeader,
  plainClientsRedirected,
  openToAll,
  ignoredPassword,

  fewOpenFiles,
  hugePages,
];

/** More than a person trying redis-cli would cause. */
const plainRedirectsMin = 20;

function plainClientsRedirected({ node, number }: Subject): Finding | null {
  const count = number("recent_plain_client_redirects") ?? 0;
  if (count < plainRedirectsMin) return null;
  if (node.isWitness)
    return {
      // Manual: `The witness … has redirected` A [witness](witnesses.md) has got 20 commands from plain clients within two minutes.
      severity: "hint",
      text: `The witness ${node.address} has redirected ${count} commands to the leader in the last two minutes. A witness serves no clients.`,
      advice: "Remove its address from the clients and load balancers.",
      command: "",
    };
  return {
    // Manual: `has redirected … commands to the leader` A follower has sent 20 `MOVED` replies to plain clients within two minutes: see [which node answers](clients.md#which-node-answers).
    severity: "hint",
    text: `${node.address} has redirected ${count} commands to the leader in the last two minutes. A plain client does not follow MOVED, and stays stuck on a follower.`,
    advice:
      "Unless these are cluster or Sentinel clients, set follower-mode standalone on all nodes. For their next start, add standalone yes to their configuration files.",
    command: `${cliFor(node)} CONFIG SET follower-mode standalone`,
  };
}

function diskFull(subject: Subject): Finding | null {
  const { node } = subject;
  if (!node.isDiskFull) return null;
  const leads = node.role === "leader";
  return {
    // Manual: `is full, so the node cannot append to its log` See [a full disk](memory.md#a-full-disk). It is `DOWN` on the leader.
    severity: leads ? "down" : "risk",
    text: `The disk of ${node.address} is full, so the node cannot append to its log. ${leads ? "It is the leader, so writes fail." : "Writes continue while a majority has free space."}`,
    advice: `Free ${spaceToFree(subject)} on that node${leads || node.isWitness ? "" : ", or delete keys"}; it resumes automatically.`,
    command: "df -h",
  };
}

function growthRefused(subject: Subject): Finding | null {
  const { node, text } = subject;
  const refuses = text("raft_disk_refuses_growth") === "yes";
  const consequence = refuses
    ? "Commands that add data are refused; reads and deletions work."
    : "Commands that add data are refused once that is so on a majority of the nodes.";
  if (text("raft_disk_nearly_full") === "yes" && node.isWitness)
    return {
      // Manual: `The disk of the witness … is nearly full` Free space, or lower `witness-log-size`.
      severity: "risk",
      text: `The disk of the witness ${node.address} is nearly full. ${consequence}`,
      advice: `Free ${spaceToFree(subject)} on that node, or lower witness-log-size.`,
      command: "df -h",
    };
  if (text("raft_disk_nearly_full") === "yes")
    return {
      // Manual: `is nearly full: the rest is needed` The node has [no space for more data](memory.md#a-full-disk). It is `DOWN` while the leader refuses them.
      severity: refuses ? "down" : "risk",
      text: `The disk of ${node.address} is nearly full: the rest is needed for its log and its next snapshot. ${consequence}`,
      advice: `Delete keys, or free ${spaceToFree(subject)} on that node; writes resume automatically. The node needs a little more than twice the size of a snapshot, so check first whether other files fill the disk. The console lists the largest keys.`,
      command: "df -h",
    };
  if (!refuses) return null;
  return {
    // Manual: `has no majority of reachable nodes with disk space` The followers have [no space for more data](memory.md#a-full-disk).
    severity: "down",
    text: `The leader ${node.address} has no majority of reachable nodes with disk space for more data. ${consequence}`,
    advice:
      "Delete keys, or free space on the nodes whose disks are nearly full; writes resume automatically. The console lists the largest keys.",
    command: `${cliFor(node)} INFO keyspace`,
  };
}

function spaceToFree({ number }: Subject): string {
  const bytes = number("raft_disk_missing_bytes") ?? 0;
  return bytes === 0 ? "disk space" : `at least ${bytesText(bytes)}`;
}

/** A disk with less than this share of free space is reported as nearly full. */
const freeShareMin = 0.1;

function diskNearlyFull({ node }: Subject): Finding | null {
  const { diskFreeBytes, diskTotalBytes, address } = node;
  if (diskFreeBytes === null || diskTotalBytes === null) return null;
  if (diskFreeBytes >= freeShareMin * diskTotalBytes) return null;
  return {
    // Manual: `When that is used up, the node takes no more data` Less than a tenth of the volume is free.
    severity: "risk",
    text: `The disk of ${address} has ${bytesText(diskFreeBytes)} left of ${bytesText(diskTotalBytes)}. When that is used up, the node takes no more data.`,
    advice: "Free space, or move the data to a larger disk.",
    command: "df -h",
  };
}

/** A sync takes less than 5 ms on an SSD, and about 10 ms on a hard disk. */
const syncMsMax = 20;
/** A single sync is worth a finding when it takes this long. */
const stalledSyncMs = 1000;

function slowSyncs({ node }: Subject): Finding | null {
  const { slowSyncs: latest, address } = node;
  // Writes do not wait for it. membership-rules.ts reports one that falls behind.
  if (node.isNonVoting) return null;
  // The average hides a disk that has just become slow, and has nothing to show while no write gets through.
  const isSlowNow = latest !== null && (latest.count > 1 || latest.tookMs >= stalledSyncMs);
  const syncMs = isSlowNow ? latest.tookMs : node.syncMs;
  if (syncMs === null || syncMs <= syncMsMax) return null;
  return {
    // Manual: `ms to sync the log` A voter's syncs take more than 20 ms: see [slow disks](guarantees.md#slow-disks).
    severity: "risk",
    text: `The disk of ${address} takes ${syncMs.toFixed(0)} ms to sync the log. Each write waits for a sync on a majority of the nodes.`,
    advice: "Stop other writers on that disk, or use a faster disk.",
    command: "iostat -x 1",
  };
}

/** With less memory left than this share of its size, a node may refuse writes now and then. */
const leftMemoryShareMin = 0.1;

function outOfMemory({ node, number, text }: Subject): Finding | null {
  if (text("raft_memory_protected") !== "yes") return null;
  const refuses = text("raft_memory_refuses_growth") === "yes";
  const leftBytes = Math.max(0, number("raft_memory_left_bytes") ?? 0);
  const isShort = leftBytes <= leftMemoryShareMin * (number("used_memory_rss") ?? 0);
  if (!refuses && !isShort) return null;
  const cause = isShort
    ? `The memory of ${node.address} is nearly full: its machine or cgroup has ${bytesText(leftBytes)} left for more data.`
    : `The leader ${node.address} has no majority of reachable nodes with memory for more data.`;
  const consequence = refuses
    ? "Commands that add data get OOM; reads and deletions work."
    : "Commands that add data get OOM once the leader or a majority has none left.";
  return {
    // Manual: `is nearly full: its machine or cgroup has` Under `oom-protection`, less memory is left than a tenth of the node's size. It is `DOWN` while the leader refuses writes.
    // Manual: `has no majority of reachable nodes with memory` The followers have no memory for more data.
    severity: refuses ? "down" : "risk",
    text: `${cause} ${consequence}`,
    advice:
      "Delete keys, or give the nodes more memory; writes resume automatically. The console lists the largest keys.",
    command: `${cliFor(node)} INFO memory`,
  };
}

function memoryNearlyFull({ node, text }: Subject): Finding | null {
  const { memoryBytes, memoryMaxBytes, address } = node;
  if (node.isWitness) return null;
  if (memoryBytes === null || !memoryMaxBytes || memoryBytes <= 0.9 * memoryMaxBytes) return null;
  const policy = text("maxmemory_policy");
  return {
    // Manual: `that maxmemory allows` The data exceed 90 % of [`maxmemory`](memory.md#maxmemory). It is a risk with the policy `noeviction`.
    severity: policy === "noeviction" ? "risk" : "hint",
    text: `${address} uses ${bytesText(memoryBytes)} of the ${bytesText(memoryMaxBytes)} that maxmemory allows. Above that limit, ${policy === "noeviction" ? "writes are refused" : `keys are evicted (${policy})`}.`,
    advice: "Raise maxmemory if the machines have spare memory, or delete unneeded keys.",
    command: `${cliFor(node)} CONFIG SET maxmemory ${bytesText(memoryMaxBytes * 2)
      .replace(" ", "")
      .toLowerCase()}`,
  };
}

/** Above this share of maxclients, few more clients can connect. */
const clientShareMax = 0.9;

function clientsNearlyFull({ node, number }: Subject): Finding | null {
  const most = number("maxclients");
  const { clients, address } = node;
  if (most === null || clients === null || clients < clientShareMax * most) return null;
  if (clients >= most) return turnsClientsAway(node);
  return {
    // Manual: `clients, and the limit is` The node has 90 % of `maxclients`.
    severity: "risk",
    text: `${address} has ${clients} clients, and the limit is ${most}. At the limit, new connections are refused.`,
    advice: clientsAdvice,
    command: `${cliFor(node)} CLIENT LIST`,
  };
}

const clientsAdvice =
  "Usually an application is leaking connections: fix or restart it. A client that is already connected can raise maxclients.";

/** The finding for a node that refuses clients because it has reached maxclients. */
export function turnsClientsAway(node: Pick<NodeView, "address" | "role">): Finding {
  const leads = node.role === "leader";
  return {
    // Manual: `has reached maxclients` The node refuses new connections. It is `DOWN` on the leader.
    severity: leads ? "down" : "risk",
    text: `${node.address} has reached maxclients and refuses new connections.${leads ? " It is the leader, so new clients can write only through a node or gateway that forwards." : ""}`,
    advice: clientsAdvice,
    command: "",
  };
}

function indexesSuspended({ node, number, text }: Subject): Finding | null {
  if ((number("search_indexes_suspended") ?? 0) === 0) return null;
  return {
    // Manual: `has suspended search indexes` The indexes have exceeded their [memory](search.md#memory), or have failed.
    severity: "risk",
    text: `${node.address} has suspended search indexes, and cannot answer queries on them: ${text("search_suspended_names")}. Its log has the cause.`,
    advice: "Drop an index, or give the node more memory and raise search-max-memory.",
    command: "",
  };
}

function unlimitedInContainer({ node, number, text }: Subject): Finding | null {
  if (text("raft_memory_protected") === "yes") return null;
  const limitBytes = number("machine_memory_limit_bytes");
  if (limitBytes === null || node.memoryMaxBytes !== 0 || node.tier !== null || node.isWitness) return null;
  return {
    // Manual: `has a cgroup memory limit` The node has no [`maxmemory`](memory.md#how-much-memory), `oom-protection` or tier.
    severity: "hint",
    text: `${node.address} has a cgroup memory limit of ${bytesText(limitBytes)} (from a container or systemd, for example) but no maxmemory: the kernel will kill or throttle the node if it exceeds the limit.`,
    advice: "Set maxmemory to about half of the limit: snapshots and clients also need memory.",
    command: `${cliFor(node)} CONFIG SET maxmemory ${Math.floor(limitBytes / 2)}`,
  };
}

function snapshotsFail({ node, text }: Subject): Finding | null {
  if (text("rdb_last_bgsave_status") !== "err") return null;
  return {
    // Manual: `failed to write its last snapshot` The node's log has the cause.
    severity: "risk",
    text: `${node.address} failed to write its last snapshot, so its Raft log cannot be compacted.`,
    advice: "See the node's log messages for the cause; usually the disk is full.",
    command: `${cliFor(node)} BGSAVE`,
  };
}

const certificateSecondsMin = 30 * 86_400;

function certificateExpires({ node, number }: Subject): Finding | null {
  const seconds = number("tls_server_cert_expires_in_seconds");
  if (seconds === null || seconds >= certificateSecondsMin) return null;
  const when = seconds <= 0 ? "has expired" : `expires in ${durationText(seconds)}`;
  return {
    // Manual: `Clients and nodes reject an expired certificate` The certificate expires within 30 days, or has expired: [renew it](security.md#renew-a-certificate).
    severity: seconds <= 0 ? "down" : "risk",
    text: `The certificate of ${node.address} ${when}. Clients and nodes reject an expired certificate.`,
    advice: "Replace the certificate file; the node reloads it automatically.",
    command: "",
  };
}

function certificateRefused({ node, text }: Subject): Finding | null {
  const reason = text("tls_reload_error");
  if (reason === "") return null;
  return {
    // Manual: `still uses its previous certificate` The node has refused [the new files](security.md#renew-a-certificate).
    severity: "risk",
    text: `${node.address} still uses its previous certificate, because ${reason}.`,
    advice: "Correct the files before this node restarts: it has the previous certificate in memory only.",
    command: "",
  };
}

/** More changes of leader within an hour indicate a fault. */
const leadersAnHourMax = 5;

function wanderingLeader({ node, text, number, option }: Subject): Finding | null {
  if (node.role !== "leader") return null;
  const nowSeconds = (number("server_time_usec") ?? 0) / 1e6;
  let count = 0;
  for (let at = 0; text(`raft_leader${at}`) !== ""; at++) {
    const since = Number(partsOf(text(`raft_leader${at}`)).get("since"));
    if (nowSeconds - since < 3600) count++;
  }
  if (count <= leadersAnHourMax) return null;
  return {
    // Manual: `leaders within an hour` There were more than five.
    severity: "risk",
    text: `The cluster has had ${count} leaders within an hour. Each leader change briefly delays clients.`,
    advice:
      "The nodes are short of CPU time, or the network is losing packets. Their logs show why each leader stepped down. A longer election-timeout tolerates longer stalls.",
    command: `${cliFor(node)} CONFIG SET election-timeout ${2 * Number(option("election-timeout") ?? 1000)}`,
  };
}

function openToAll({ node, option }: Subject): Finding | null {
  const needsPassword = node.needsPassword ?? option("requirepass") !== "";
  if (needsPassword || option("protected-mode") !== "no") return null;
  return {
    // Manual: `accepts commands from anyone who can reach it` The node has no [password](security.md#passwords), and `protected-mode no`.
    severity: "hint",
    text: `${node.address} accepts commands from anyone who can reach it: it has no password, and protected-mode is off.`,
    advice: node.requiresToken
      ? "Set a password for clients, which applies to all nodes."
      : "Set the same cluster-password on every node, and then requirepass on one of them.",
    command: `${cliFor(node)} CONFIG SET ${node.requiresToken ? "requirepass" : "cluster-password"} ${secretWord(node.requiresToken ? "PASSWORD" : "CLUSTER_PASSWORD")}`,
  };
}

function ignoredPassword({ node, text }: Subject): Finding | null {
  if (text("requirepass_ignored") !== "yes") return null;
  return {
    // Manual: `ignores its requirepass` The cluster's [passwords](security.md#passwords) override the node's option.
    severity: "hint",
    text: `${node.address} ignores its requirepass: CONFIG SET or ACL SETUSER has changed the passwords of the user default on all nodes.`,
    advice: "Put the current password into the node's options, or set the password of all nodes again.",
    command: `${cliFor(node)} CONFIG SET requirepass ${secretWord("PASSWORD")}`,
  };
}

function fewOpenFiles({ node, number, option }: Subject): Finding | null {
  const wanted = Number(option("maxclients"));
  const possible = number("maxclients");
  if (possible === null || !(wanted > possible)) return null;
  return {
    // Manual: `can accept only … clients` The limit on open files is below `maxclients`.
    severity: "hint",
    text: `${node.address} can accept only ${possible} clients, although maxclients is ${wanted}: its open-file limit is ${number("machine_open_files_max")}.`,
    advice: "Raise the limit on open files where the node is started: LimitNOFILE in a systemd unit.",
    command: `ulimit -n ${wanted + 128}`,
  };
}

function hugePages({ node, text }: Subject): Finding | null {
  if (text("machine_huge_pages") !== "always") return null;
  return {
    // Manual: `transparent huge pages` They are set to `always`.
    severity: "hint",
    text: `${node.address} runs with transparent huge pages set to always, which increases memory use and causes latency spikes.`,
    advice: "Set transparent huge pages to madvise.",
    command: "echo madvise > /sys/kernel/mm/transparent_hugepage/enabled",
  };
}
