// The gateways of a cluster. No node knows all of them, because a gateway is not a member: each node lists those that have a link to it.

import type { Finding } from "./finding.ts";
import { type InfoFields, partsOf } from "./info-fields.ts";
import { cliFor, secretWord } from "./phrases.ts";

/** One line of `INFO gateways`: a gateway, as a node at the other end of its link sees it. */
export interface GatewayLink {
  /** The same on all nodes, until the gateway restarts. */
  readonly id: string;
  readonly address: string;
  readonly version: string;
  readonly user: string;
  readonly clients: number;
  /** The id of the member that relays the link; 0 for a direct link. */
  readonly via: number;
  readonly connectedSeconds: number;
  /** The id of the cluster token that the link uses; "" for none. */
  readonly tokenId: string;
  /** Null unless the gateway reports to this node. */
  readonly load: GatewayLoad | null;
}

/** What a gateway's clients do. */
export interface GatewayLoad {
  /** Since the link opened. */
  readonly commands: number;
  readonly errors: number;
  /** The other figures cover about the last second. */
  readonly commandsPerSecond: number;
  readonly errorsPerSecond: number;
  /** The mean; null if no command was measured. */
  readonly latencyMs: number | null;
  /** An upper bound; null beyond the highest one. */
  readonly p99Ms: number | null;
}

/** What this file needs to know of a node. */
export interface LinkedNode {
  readonly address: string;
  readonly role: string;
  /** Null if the node does not answer, or its version has no gateways. */
  readonly gateways: readonly GatewayLink[] | null;
}

/** A gateway, as all nodes together see it. `connectedSeconds` is the age of its oldest link. */
export interface GatewayView extends Omit<GatewayLink, "via"> {
  /** The addresses of the nodes to which it has a link. */
  readonly nodes: readonly string[];
  /** The addresses of the leaders that it reaches only through another member. */
  readonly relayedLeaders: readonly string[];
  /** The addresses of the leaders to which it has no link. */
  readonly missingLeaders: readonly string[];
}

/** Why a server whose INFO has no Raft state cannot be polled. `field` returns "" for a missing field. */
export function notNodeProblem(field: (name: string) => string): string {
  return field("gateway_ready") === ""
    ? "not a vlot node"
    : "a gateway, not a node: use the address of a node";
}

/** The links in the fields of a node's INFO; null without the section `gateways`. */
export function gatewayLinksIn(fields: InfoFields): readonly GatewayLink[] | null {
  if (!fields.has("connected_gateways")) return null;
  return [...fields].flatMap(([name, value]) => {
    if (!/^gateway\d+$/.test(name)) return [];
    const parts = partsOf(value);
    const text = (part: string): string => parts.get(part) ?? "";
    return {
      id: text("id"),
      address: text("addr"),
      version: text("version"),
      user: text("user"),
      clients: Number(text("clients")),
      via: Number(text("via")),
      connectedSeconds: Number(text("connected_seconds")),
      tokenId: text("token"),
      load: parts.has("commands") ? loadIn((part) => Number(text(part))) : null,
    };
  });
}

/** The gateways whose logins a node has refused lately, each as words for a finding. */
export function refusedGatewaysIn(fields: InfoFields): readonly string[] {
  return [...fields].flatMap(([name, value]) => {
    const parts = partsOf(value);
    return /^refused_gateway\d+$/.test(name) ? `${parts.get("host")} (user ${parts.get("user")})` : [];
  });
}

function loadIn(number: (part: string) => number): GatewayLoad {
  const p99Micros = number("latency_p99_usec");
  return {
    commands: number("commands"),
    errors: number("errors"),
    commandsPerSecond: number("ops_per_sec"),
    errorsPerSecond: number("errors_per_sec"),
    latencyMs: p99Micros === 0 ? null : number("latency_usec") / 1000,
    p99Ms: p99Micros === Infinity ? null : p99Micros / 1000,
  };
}

/** Merges the links of the nodes of all shards by the gateways' ids. The result is sorted by address. */
export function gatewayViews(nodes: readonly LinkedNode[]): readonly GatewayView[] {
  const leaders = nodes.filter(({ role, gateways }) => role === "leader" && gateways !== null);
  const all = nodes.flatMap((node) => (node.gateways ?? []).map((link) => ({ node, link })));
  const views = [...Map.groupBy(all, ({ link }) => link.id).values()].map((ends): GatewayView => {
    const linked = new Set(ends.map(({ node }) => node));
    const direct = ends.filter(({ link }) => link.via === 0);
    const isRelayed = (leader: LinkedNode): boolean =>
      linked.has(leader) && !direct.some(({ node }) => node === leader);
    // A node that has lost the link may not know that yet.
    const loads = ends.flatMap(({ link }) => link.load ?? []);
    const { id, address, version, user, clients, tokenId } = (direct[0] ?? ends[0]!).link;
    return {
      id,
      address,
      version,
      user,
      clients,
      tokenId,
      load: loads.toSorted((a, b) => b.commandsPerSecond - a.commandsPerSecond)[0] ?? null,
      connectedSeconds: Math.max(...ends.map(({ link }) => link.connectedSeconds)),
      nodes: [...linked].map((node) => node.address),
      relayedLeaders: leaders.filter(isRelayed).map((leader) => leader.address),
      missingLeaders: leaders.filter((leader) => !linked.has(leader)).map((leader) => leader.address),
    };
  });
  return views.sort((a, b) => a.address.localeCompare(b.address) || a.id.localeCompare(b.id));
}

/** What is wrong with a gateway's links to the leaders, in a few words; "" if all are direct. */
export function linkProblemOf({ missingLeaders, relayedLeaders }: GatewayView): string {
  return [
    ...missingLeaders.map((leader) => `no link to the leader ${leader}`),
    ...relayedLeaders.map((leader) => `relayed to the leader ${leader}`),
  ].join(", ");
}

/** One line with the numbers of gateways and of their clients; none without gateways. */
export function gatewayLines(gateways: readonly GatewayView[]): readonly string[] {
  if (gateways.length === 0) return [];
  const clients = gateways.reduce((sum, gateway) => sum + gateway.clients, 0);
  const counts = `${gateways.length} connected, with ${clients} ${clients === 1 ? "client" : "clients"}`;
  return [`Gateways: ${counts}: ${namesOf(gateways)}.`];
}

/** A gateway or a node that has started within this time may still be connecting. */
const connectingSecondsMax = 5;

/** For each leader among the nodes of all shards, the gateways that have no direct link to it. */
export function gatewayFindings(
  nodes: readonly (LinkedNode & { readonly uptimeSeconds: number | null })[],
): readonly Finding[] {
  const gateways = gatewayViews(nodes).filter((each) => each.connectedSeconds >= connectingSecondsMax);
  return nodes.flatMap((node) => {
    const { address, uptimeSeconds } = node;
    if (uptimeSeconds !== null && uptimeSeconds < connectingSecondsMax) return [];
    const missing = gateways.filter(({ missingLeaders }) => missingLeaders.includes(address));
    const relayed = gateways.filter(({ relayedLeaders }) => relayedLeaders.includes(address));
    const finding = (some: readonly GatewayView[], what: string): readonly Finding[] => {
      if (some.length === 0) return [];
      const subject =
        some.length === 1 ? `The gateway ${namesOf(some)} has` : `The gateways ${namesOf(some)} have`;
      return [
        {
          // Manual: `no link to the leader` A [gateway](gateway.md) cannot connect to a leader.
          // Manual: `no direct link to the leader` A follower relays a gateway's commands.
          severity: "risk",
          text: `${subject} ${what}`,
          advice: `Read the gateway's log, and check from its machine that the network and the firewall let it connect to ${address}, and that large packets pass (the MTU).`,
          command: `${cliFor(node)} PING`,
        },
      ];
    };
    return [
      ...finding(missing, `no link to the leader ${address}. Commands that need this leader wait or fail.`),
      ...finding(
        relayed,
        `no direct link to the leader ${address}. A follower relays the commands, which is slower.`,
      ),
    ];
  });
}

/** Gateways that cannot log in. */
export function refusedGatewayFindings(
  nodes: readonly (LinkedNode & { readonly refusedGateways: readonly string[] })[],
): readonly Finding[] {
  const refusing = nodes.find(({ refusedGateways }) => refusedGateways.length > 0);
  if (refusing === undefined) return [];
  const names = [...new Set(nodes.flatMap(({ refusedGateways }) => refusedGateways))];
  return [
    {
      // Manual: `refuse the login of` A [gateway's user](gateway.md#security) is deleted or disabled, or has another password. The finding ends a minute after its last attempt.
      severity: "risk",
      text: `The nodes refuse the login of ${names.length === 1 ? "a gateway" : "gateways"} at ${names.slice(0, namesMax).join(", ")}, whose clients get LOADING.`,
      advice:
        "Give the gateway a new gateway-token, or restore its user. If it is no longer needed, stop it.",
      command: `vlot token --gateway ${refusing.address}`,
    },
  ];
}

/** Gateways that log in as `default`, in a cluster that has passwords. */
export function gatewayUserFindings(
  nodes: readonly (LinkedNode & { readonly needsPassword: boolean | null })[],
): readonly Finding[] {
  const guarded = nodes.find(({ needsPassword }) => needsPassword === true);
  const some = gatewayViews(nodes).filter(({ user }) => user === "default");
  if (guarded === undefined || some.length === 0) return [];
  const subject =
    some.length === 1 ? `The gateway ${namesOf(some)} logs` : `The gateways ${namesOf(some)} log`;
  return [
    {
      // Manual: `in as the user default` A gateway should have [a user of its own](gateway.md#security).
      severity: "hint",
      text: `${subject} in as the user default, although a gateway needs no access to data.`,
      advice: "Create a user for gateways, and set gateway-user and gateway-password-file on each gateway.",
      command: `${cliFor(guarded)} ACL SETUSER gateway on ${secretWord("PASSWORD", ">")} +raft.gateway`,
    },
  ];
}

const namesMax = 5;

/** With the ids, because sidecars all listen on the same loopback address. */
function namesOf(gateways: readonly GatewayView[]): string {
  const names = gateways.slice(0, namesMax).map(({ address, id }) => `${address} (${id})`);
  return names.join(", ") + (gateways.length > namesMax ? ` and ${gateways.length - namesMax} more` : "");
}
