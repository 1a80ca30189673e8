// Clusters that are nothing but what their nodes say of themselves.

import type { ReplyValue } from "../../src/resp/reply-parser.ts";
import { type ClusterView, ClusterPoller } from "../../src/health/cluster-poller.ts";

export const nowMs = 1_790_000_000_000;
const steady = { wallMs: () => nowMs, monotonicMs: () => 1000 };
const clock = { ...steady, after: () => ({ cancel: () => undefined }), endOfTurn: () => undefined };

/** Fields of INFO and of CONFIG GET of a node, where they differ from those of one that is well. */
export interface MadeUpNode {
  readonly info?: Readonly<Record<string, string | number>>;
  readonly settings?: Readonly<Record<string, string>>;
  /** What the other nodes add to its `raft_nodeN` line, such as `,witness=yes`. */
  readonly listed?: string;
  readonly isAway?: boolean;
  /** The error that it gives to everything. */
  readonly refusal?: string;
  /** What it remembers of elections, as INFO has it. */
  readonly leaders?: readonly string[];
  /** The lines of `INFO gateways`, after their names; without it, the node lacks the section. */
  readonly gateways?: readonly string[];
}

/** What is seen of a cluster of these nodes, whose ports are 1, 2 and so on; the first leads. */
export async function seen(nodes: readonly MadeUpNode[]): Promise<ClusterView> {
  const [view] = await seenInTurn(nodes);
  return view!;
}

/** The findings about these nodes, each on one line. */
export async function findingsOf(nodes: readonly MadeUpNode[]): Promise<string[]> {
  const { findings } = await seen(nodes);
  return findings.map(({ severity, text, advice, command }) => [severity, text, advice, command].join(" | "));
}

/** As `seen`, of a cluster that is as each of `moments` says, one after the other, and is looked at each time. */
export async function seenInTurn(...moments: readonly (readonly MadeUpNode[])[]): Promise<ClusterView[]> {
  let nodes: readonly MadeUpNode[] = [];
  const watch = new ClusterPoller({
    start: { host: "10.0.0.1", port: 1 },
    ask: ({ port }, [command]) => Promise.resolve(answerOf(nodes, port - 1, command === "INFO")),
    clock,
    isEncrypted: false,
    readsSettings: true,
  });
  const views: ClusterView[] = [];
  for (nodes of moments) views.push(await watch.poll());
  return views;
}

function answerOf(
  nodes: readonly MadeUpNode[],
  at: number,
  isInfo: boolean,
): ReplyValue | { readonly kind: "unreachable"; readonly reason: string } {
  const node = nodes[at];
  if (node === undefined || node.isAway === true) return { kind: "unreachable", reason: "ECONNREFUSED" };
  if (node.refusal !== undefined) return { kind: "error", text: node.refusal };
  if (isInfo) return { kind: "bulk", text: infoOf(nodes, at) };
  const items = Object.entries({ "raft.election-timeout": "1000", ...node.settings }).flat();
  return { kind: "array", items: items.map((text): ReplyValue => ({ kind: "bulk", text })) };
}

function infoOf(nodes: readonly MadeUpNode[], at: number): string {
  const leaders = (nodes[at]?.leaders ?? []).map((change, nth) => `raft_leader${nth}:${change}`);
  const peers = nodes.map(
    ({ listed = "" }, peer) => `raft_node${peer}:id=${peer + 1},addr=10.0.0.1,port=${peer + 1}${listed}`,
  );
  const fields = {
    server_time_usec: nowMs * 1000,
    vlot_version: "1.0",
    raft_state: "up",
    raft_node_id: at + 1,
    raft_leader_id: 1,
    raft_role: at === 0 ? "leader" : "follower",
    raft_is_voting: "yes",
    raft_current_index: 100_000,
    ...nodes[at]?.info,
  };
  const lines = Object.entries(fields).map(([name, value]) => `${name}:${value}`);
  const others = peers.filter((_, peer) => peer !== at);
  const links = nodes[at]?.gateways?.map((link, nth) => `gateway${nth}:${link}`);
  if (links !== undefined) lines.push("", "# Gateways", `connected_gateways:${links.length}`, ...links);
  return ["# Other", ...lines, "", "# raft_general", ...others, "", "# raft_leaders", ...leaders, ""].join(
    "\r\n",
  );
}

export const well: MadeUpNode = {};

export const witness: MadeUpNode = { info: { raft_is_witness: "yes" }, listed: ",witness=yes" };

export const spare: MadeUpNode = {
  info: { raft_is_voting: "no", raft_is_promotable: "no", raft_is_spare: "yes" },
  listed: ",voting=no,promotable=no,spare=yes",
};

/** `node` with further fields of INFO. */
export function reporting(node: MadeUpNode, info: MadeUpNode["info"]): MadeUpNode {
  return { ...node, info: { ...node.info, ...info } };
}
