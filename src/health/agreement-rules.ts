// Whether every member has its cluster's identity and history, applies new entries, and has a plausible time. Each node gives its own verdict
// (`raft_problems`). The rules here explain the causes that they know, and report any other problem as the node names it.

import { clockSkewMsMax, problemText, wrongTimeMs } from "../base/problems.ts";
import { formatAddress } from "../config/parse-value.ts";
import type { Finding } from "./finding.ts";
import { partsOf } from "./info-fields.ts";
import type { NodeAnswer, NodeView } from "./node-view.ts";
import { cliFor, durationText } from "./phrases.ts";

/** A node that has answered. */
interface Subject {
  readonly node: NodeView;
  readonly nodes: readonly NodeView[];
  readonly info: NodeAnswer["info"];
}

/** `answers` are those from which `nodes` were made. What several nodes report is listed once. */
export function agreementFindings(
  nodes: readonly NodeView[],
  answers: readonly NodeAnswer[],
): readonly Finding[] {
  const findings = answers.flatMap(({ address, info, problem }) => {
    const node = nodes.find((each) => each.address === formatAddress(address));
    if (node === undefined || problem !== null) return [];
    const subject = { node, nodes, info };
    const names = info.get("raft_problems").split(",").filter(Boolean);
    return [
      ...names.flatMap((name) => explained(name, subject)),
      ...[foreignCall, mismatches, missingEntries].flatMap((rule) => rule(subject)),
    ];
  });
  const all = [...findings, ...timeAhead(answers), ...clocksApart(nodes)];
  return [...new Map(all.map((finding) => [finding.text, finding])).values()];
}

function explained(problem: string, subject: Subject): readonly Finding[] {
  const { node, nodes } = subject;
  // These have findings of their own.
  if (["two-clusters", "other-history", "time-ahead", "bootstrapping"].includes(problem)) return [];
  if (problem === "diverged") return [diverged(subject)];
  if (problem === "stalled") return stalled(subject);
  if (problem === "address-taken") return [addressTaken(subject)];
  if (problem === "wrong-clock" && clockErrorMs(node, nodes) !== 0) return [];
  const text = `${node.address} ${problemText(problem)}.`;
  // Manual: `Synchronize the clock with NTP` The node reports the [problem](monitoring.md#problems) `wrong-clock`.
  if (problem === "wrong-clock") return [{ severity: "risk", text, ...clockRemedy }];
  const advice =
    problem === "replacing"
      ? "Its files are corrupt or outdated. It is replaced automatically once a majority of the other voters runs; its log says what it is waiting for."
      : "See the node's log.";
  // Manual: `Its files are corrupt or outdated` The node waits to be [replaced](repair.md#corrupt-files).
  return [{ severity: "risk", text, advice, command: "" }];
}

function diverged({ node, info }: Subject): Finding {
  const lost = partsOf(info.get("raft_lost_writes"));
  const path = info.get("raft_lost_writes_dir");
  const isCompacted = lost.get("compacted") === "yes";
  return {
    // Manual: `logged commands that the cluster has lost` A disk was [restored from an older copy](repair.md#a-restored-disk).
    severity: "risk",
    text: `${node.address} has stopped, because it has ${isCompacted ? "more than " : ""}${lost.get("commands")} logged commands that the cluster has lost when a disk was restored from an older copy. Clients may have seen them succeed.`,
    advice:
      `List them on that machine with vlot log ${path} --from-index ${lost.get("from_index")}, and repeat those that you need.` +
      (isCompacted ? " The oldest are only in its snapshot." : "") +
      " Then let the node join again; its files are kept:",
    command: `${cliFor(node)} RAFT.CLUSTER REJOIN`,
  };
}

function addressTaken({ node, info }: Subject): Finding {
  return {
    // Manual: `which another member announces too` Two nodes have the same `addr`.
    severity: "risk",
    text: `${node.address} announces the address ${info.get("raft_taken_address")}, which another member announces too.`,
    advice:
      "Each node needs its own address, at which the other nodes reach it. Correct addr or the cluster-announce options, and restart the nodes that had the wrong one.",
    command: "",
  };
}

function stalled({ node, nodes, info }: Subject): readonly Finding[] {
  // Other rules report a halt, and a cluster without a leader.
  if (node.halt !== null || !nodes.some(({ role }) => role === "leader")) return [];
  const leads = node.role === "leader";
  const cause = info.get("raft_leader_id") === "-1" ? ", and follows no leader" : "";
  return [
    {
      // Manual: `has applied no new entries` The node reports the [problem](monitoring.md#problems) `stalled`. It is `DOWN` on the leader.
      severity: leads ? "down" : "risk",
      text: `${node.address} has applied no new entries for ${durationText(Number(info.get("raft_stalled_ms")) / 1000)}${cause}.${leads ? " It is the leader, so writes fail." : ""}`,
      advice: "See the node's log, and check its disk and its connections to the other nodes.",
      command: "",
    },
  ];
}

function foreignCall({ node, info }: Subject): readonly Finding[] {
  const call = partsOf(info.get("raft_foreign_call"));
  if (call.get("id") === undefined) return [];
  const caller = formatAddress({ host: call.get("addr") ?? "", port: Number(call.get("port")) });
  const text = `${caller} belongs to another cluster than ${node.address}, and expects its node ${call.get("id")} at that address.`;
  const removal = `remove node ${call.get("id")} from the cluster of ${caller} with RAFT.NODE REMOVE, or stop what is left of that cluster`;
  if (!info.get("raft_problems").split(",").includes("two-clusters"))
    return [
      {
        // Manual: `belongs to another cluster than` A member of another cluster calls this address. It is a risk if both have the same `cluster-name`.
        severity: call.get("same_name") === "yes" ? "risk" : "hint",
        text,
        advice: `If the address has been given to this cluster on purpose, ${removal}.`,
        command: "",
      },
    ];
  return [
    {
      // Manual: `There are two clusters, and each accepts writes` See [two clusters](repair.md#two-clusters).
      severity: "down",
      text: `There are two clusters, and each accepts writes: ${text} ${node.address} has probably lost its disk and was started with init.`,
      advice: `To keep both, ${removal}. Otherwise save the keys of ${node.address} with vlot backup if you need them, and let it take that node's place:`,
      command: `${cliFor(node)} RAFT.CLUSTER REJOIN`,
    },
  ];
}

/** What a node has found at the addresses of the other members. */
function mismatches({ node, nodes, info }: Subject): readonly Finding[] {
  return [...info.section("raft_general")].flatMap(([name, value]): readonly Finding[] => {
    const parts = partsOf(/^raft_node\d+$/.test(name) ? value : "");
    const address = formatAddress({ host: parts.get("addr") ?? "", port: Number(parts.get("port")) });
    const both = [address, node.address].toSorted().join(" and ");
    // Manual: `A node of another cluster answers at` A member's address leads to [a second cluster](repair.md#two-clusters).
    // Manual: `have different values of cluster-name` Restart the nodes with the same [name](virtual-machines.md#clones).
    // Manual: `have committed different entries` A disk was [restored or cloned](repair.md#a-restored-disk).
    const finding = { severity: "risk", command: "" } as const;
    switch (parts.get("mismatch")) {
      case "other-cluster":
        return [
          {
            ...finding,
            text: `A node of another cluster answers at ${address}, instead of node ${parts.get("id")}. Clients that use this address read and write other data.`,
            advice: "If that machine has lost its disk, ask it for the remedy:",
            command: `vlot doctor ${address}`,
          },
        ];
      case "other-name":
        return [
          {
            ...finding,
            text: `${both} have different values of cluster-name, which can keep them from working together.`,
            advice: "Restart the nodes with the same cluster-name.",
          },
        ];
      case "other-history":
        // That node has stopped, and has a finding of its own.
        if (nodes.some((each) => each.address === address && each.role === "diverged")) return [];
        return [
          {
            ...finding,
            text: `${both} have committed different entries, because a disk has been restored or cloned.`,
            advice:
              "Start all members. When a majority with one history has a leader, the nodes with the other one stop, and list their writes. If there is no such majority, choose a node for vlot recover.",
          },
        ];
      default:
        return [];
    }
  });
}

function missingEntries({ info, nodes }: Subject): readonly Finding[] {
  const index = Number(info.get("raft_missing_index"));
  if (!(index > 0) || nodes.some((each) => (each.index ?? 0) >= index)) return [];
  return [
    {
      // Manual: `were committed, but no node that answers has them` Start the nodes that are down, or [recover](repair.md#lose-a-majority-for-good).
      severity: "down",
      text: `Entries up to ${index} were committed, but no node that answers has them, so none is elected. A disk may have been restored from an older copy.`,
      advice: "Start the nodes that are down. If they are lost for good, see vlot recover --help.",
      command: "",
    },
  ];
}

function aheadMsOf({ info }: NodeAnswer): number {
  return Number(info.get("raft_time_ahead_ms"));
}

function timeAhead(answers: readonly NodeAnswer[]): readonly Finding[] {
  const [worst] = answers.toSorted((a, b) => aheadMsOf(b) - aheadMsOf(a));
  if (worst === undefined || !(aheadMsOf(worst) > clockSkewMsMax)) return [];
  const leader = answers.find(({ info }) => info.get("raft_role") === "leader") ?? worst;
  const catchesUp = aheadMsOf(worst) <= wrongTimeMs;
  return [
    {
      // Manual: `The cluster's time is … ahead of the clocks` Correct the clocks, or [set the time back](virtual-machines.md#set-the-time-back).
      severity: "risk",
      text: `The cluster's time is ${durationText(aheadMsOf(worst) / 1000)} ahead of the clocks. Until they have caught up, keys with an absolute expiry time expire early, other TTLs last twice as long, and stream ids are in the future.`,
      advice: `If the clocks are wrong, correct them. If they are right, ${catchesUp ? "they catch up within minutes." : "set the cluster's time back:"}`,
      command: catchesUp ? "" : `${cliFor({ address: formatAddress(leader.address) })} RAFT.RESET_TIME`,
    },
  ];
}

const clockRemedy = {
  advice: "Synchronize the clock with NTP.",
  command: "timedatectl set-ntp true",
} as const;

function clocksApart(nodes: readonly NodeView[]): readonly Finding[] {
  return nodes.flatMap((node): readonly Finding[] => {
    const errorMs = clockErrorMs(node, nodes);
    if (errorMs === 0) return [];
    const difference = `${durationText(Math.abs(errorMs) / 1000)} ${errorMs > 0 ? "ahead of" : "behind"}`;
    const text = `The clock of ${node.address} is ${difference} the other nodes. This affects certificate validation, and key expiry unless a majority of the clocks is right.`;
    // Manual: `This affects certificate validation` The node's [clock](virtual-machines.md#clocks) differs from those of the other nodes.
    return [{ severity: "risk", text, ...clockRemedy }];
  });
}

/** Beside the median clock of the nodes, not that of the polling machine; 0 if it is too small to matter. */
function clockErrorMs({ clockOffMs }: NodeView, nodes: readonly NodeView[]): number {
  const clocks = nodes.flatMap((each) => each.clockOffMs ?? []).toSorted((a, b) => a - b);
  const middle = clocks[Math.floor(clocks.length / 2)] ?? 0;
  const errorMs = (clockOffMs ?? middle) - middle;
  return Math.abs(errorMs) > clockSkewMsMax ? errorMs : 0;
}
