// Findings about the continuous archive. None is of severity `down`, because writes never wait for the archive.

import { shellWord } from "../base/quoting.ts";
import { type ArchiveView, lagText } from "./archive-view.ts";
import type { Finding } from "./finding.ts";
import type { NodeView } from "./node-view.ts";
import { addressesOf } from "./phrases.ts";

/** A working archive is up to two intervals behind. This much more allows for a slow upload or a retry. */
const lagAllowanceMs = 10_000;

/** About the nodes of one shard. An outage of the store is one finding, not one for each node. */
export function archiveProblems(nodes: readonly NodeView[]): readonly Finding[] {
  const failing = nodes.filter(({ archive }) => archive?.state === "failing");
  const followers = failing.filter(({ role }) => role !== "leader");
  const isLeaderFailing = followers.length < failing.length;
  return nodes.flatMap((node) => {
    const { address, archive, role } = node;
    if (archive === null) return [];
    const gaps = gapsRecorded(node, archive);
    if (role === "leader") return [...leaderProblem(address, archive, followers), ...gaps];
    return isLeaderFailing ? gaps : [...followerProblem(address, archive), ...gaps];
  });
}

function leaderProblem(
  address: string,
  archive: ArchiveView,
  failingFollowers: readonly NodeView[],
): readonly Finding[] {
  const { state, intervalMs, lagMs, lastError } = archive;
  const also = failingFollowers.length === 0 ? "" : ` (and on ${addressesOf(failingFollowers)})`;
  const backlog =
    "The leader keeps up to archive-backlog-size of log for the archive; beyond that, the archive gets a gap.";
  if (state === "failing")
    return [
      {
        // Manual: `Archiving fails on the leader` The leader cannot write or read [the store](archive.md#when-the-store-is-down).
        severity: "risk",
        text: `Archiving fails on the leader ${address}${also}, and the archive is ${lagText(archive)}: ${lastError}`,
        advice: `Check the store, and this node's credentials and access to it. Writes are not affected, and the node retries by itself. ${backlog}`,
        command: "",
      },
    ];
  if (lagMs <= 2 * intervalMs + lagAllowanceMs) return [];
  return [
    {
      // Manual: `These writes cannot be restored yet` The archive is more than two `archive-interval`s plus 10 seconds behind.
      severity: "risk",
      text: `The archive of the leader ${address} is ${lagText(archive)}, although archive-interval is ${intervalMs} ms. These writes cannot be restored yet.`,
      advice: `This is normal while the first snapshot, or the one after a gap, is uploaded. Otherwise check the speed of the store and of the network to it. ${backlog}`,
      command: "",
    },
  ];
}

function followerProblem(address: string, { state, lastError }: ArchiveView): readonly Finding[] {
  if (state !== "failing") return [];
  return [
    {
      // Manual: `cannot read the archive` A follower cannot read the store, lacks the key, or sees no uploads.
      severity: "risk",
      text: `${address} cannot read the archive, so archiving would fail if it became leader: ${lastError}`,
      advice: "Check the store, and this node's credentials and access to it. The node retries by itself.",
      command: "",
    },
  ];
}

/** A hint: a gap cannot be repaired, and the count stays until the node restarts. */
function gapsRecorded({ address, archiveUrl }: NodeView, { gaps }: ArchiveView): readonly Finding[] {
  if (gaps === 0) return [];
  return [
    {
      // Manual: `in the archive since it started` The archive has a [gap](archive.md#when-the-store-is-down). The hint stays until that node restarts.
      severity: "hint",
      text: `${address} has recorded ${gaps === 1 ? "a gap" : `${gaps} gaps`} in the archive since it started: log entries were compacted before they were uploaded. Times within a gap cannot be restored.`,
      advice:
        "The archive continues with a new snapshot. To survive a longer outage of the store, raise archive-backlog-size on all nodes.",
      command: `vlot archive list ${archiveUrl === null ? "URL" : shellWord(archiveUrl)}`,
    },
  ];
}

/** About the nodes of all shards. A witness has no archive. URLs are compared only if the user may read options. */
export function differentArchives(nodes: readonly NodeView[]): readonly Finding[] {
  const answering = nodes.filter(({ problem, isWitness }) => problem === null && !isWitness);
  const archiving = answering.filter(({ archive }) => archive !== null);
  if (archiving.length === 0) return [];
  const findings: Finding[] = [];
  const advice =
    "Set the same archive-url on every node of every shard, and restart the changed nodes one at a time.";
  const lacking = answering.filter(({ archive }) => archive === null);
  if (lacking.length > 0)
    findings.push({
      // Manual: `archive-url is set on some nodes` Give it to all nodes.
      severity: "risk",
      text: `archive-url is set on some nodes, but not on ${addressesOf(lacking)}. A shard is not archived while such a node is its leader. It is set on ${addressesOf(archiving)}.`,
      advice: `${advice} A node whose version lacks the option must be upgraded first.`,
      command: "",
    });
  const known = archiving.filter(({ archiveUrl }) => archiveUrl !== null);
  const byUrl = Map.groupBy(known, ({ archiveUrl }) => archiveUrl?.replace(/\/+$/, ""));
  if (byUrl.size > 1) {
    const places = [...byUrl].map(([url, group]) => `${url} on ${addressesOf(group)}`);
    findings.push({
      // Manual: `The nodes have different values of archive-url` Give all nodes the same value.
      severity: "risk",
      text: `The nodes have different values of archive-url: ${places.join("; ")}. Each leader uploads to its own, so no archive may be complete.`,
      advice,
      command: "",
    });
  }
  return [...findings, ...differentKeys(archiving)];
}

function differentKeys(nodes: readonly NodeView[]): readonly Finding[] {
  const byKey = Map.groupBy(nodes, ({ archive }) => archive?.keyId ?? "");
  byKey.delete("");
  if (byKey.size < 2) return [];
  const places = [...byKey].map(([id, group]) => `${/^0+$/.test(id) ? "none" : id} on ${addressesOf(group)}`);
  return [
    {
      // Manual: `The nodes have different keys in archive-key-file` Give all nodes the same first key.
      severity: "risk",
      text: `The nodes have different keys in archive-key-file: ${places.join("; ")}. Each leader encrypts with its own, so a restore needs them all.`,
      advice: "Give every node the same file, with the other keys on further lines, and run vlot restart.",
      command: "",
    },
  ];
}
