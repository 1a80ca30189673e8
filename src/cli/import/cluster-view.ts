// Which master of a Redis Cluster has which slots. Each node has its own view, and the views differ for a moment when slots move; an import
// that relied on one could miss keys, or copy old ones. So all masters are asked, and have to agree.

import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { itemsOf, textOf } from "../../health/reply-values.ts";
import type { Credentials } from "../../peer/hello.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { slotCount } from "../../shard-state/slots.ts";
import { askNode, reportOf } from "../ask-node.ts";
import { sourceNetwork } from "../encryption.ts";
import { RedisSourceError, refusal, strangeAnswer } from "./import-errors.ts";

export interface ClusterMaster {
  /** The node's id in the Redis Cluster, or its address if the reply has no id. */
  readonly id: string;
  readonly address: Address;
}

export interface ClusterView {
  readonly masters: readonly ClusterMaster[];
  readonly replicas: readonly Address[];
  /** The master of each slot; undefined where there is none. */
  readonly owners: readonly (ClusterMaster | undefined)[];
  /** The number of slots without a master. */
  readonly unserved: number;
  /** The assignment of slots to masters as one string. Two views agree if their strings are equal. */
  readonly text: string;
}

/**
 * Whether the server at `address` is a node of a Redis Cluster; null if this user may not ask. Throws RedisSourceError for a sharded vlot
 * cluster.
 */
export async function isOneOfMany(address: Address, login: Credentials | null): Promise<boolean | null> {
  const info = await askNode(address, login, ["INFO", "cluster"], sourceNetwork);
  if (info.kind !== "bulk") return null;
  const isEnabled = info.text.includes("cluster_enabled:1");
  if ((await reportOf(address, login, sourceNetwork)).problem !== null) return isEnabled;
  // A vlot node has all keys of its shard, and can be in a sharded cluster whatever its `cluster-enabled`.
  const shards = await askNode(address, login, ["CLUSTER", "SHARDS"], sourceNetwork);
  if (shards.kind !== "array") return isEnabled ? null : false;
  if (shards.items.length < 2) return false;
  throw new RedisSourceError(
    "NO_REDIS",
    `${formatAddress(address)} is a node of a sharded vlot cluster: use vlot backup and vlot restore, which cover all shards`,
  );
}

/** The cluster of the node at `address`. Throws RedisSourceError when its masters do not agree, or do not answer. */
export async function clusterView(address: Address, login: Credentials | null): Promise<ClusterView> {
  const view = await viewFrom(address, login);
  for (const master of view.masters) {
    const other = await viewFrom(master.address, login);
    if (other.text !== view.text)
      throw unsettled(
        `${formatAddress(address)} and ${formatAddress(master.address)} disagree about slot ownership`,
      );
    if (await isMovingSlots(master.address, login))
      throw unsettled(`${formatAddress(master.address)} is migrating slots`);
  }
  return view;
}

function unsettled(finding: string): RedisSourceError {
  return new RedisSourceError(
    "UNSETTLED",
    `${finding}: import when redis-cli --cluster check reports no problems`,
  );
}

/** The cluster as the node at `address` sees it. Throws RedisSourceError. */
export async function viewFrom(address: Address, login: Credentials | null): Promise<ClusterView> {
  const reply = await ask(address, login, ["CLUSTER", "SLOTS"]);
  const masters = new Map<string, ClusterMaster>();
  const owners = new Array<ClusterMaster | undefined>(slotCount).fill(undefined);
  const replicas = new Map<string, Address>();
  for (const range of itemsOf(reply)) {
    const [from, to, node, ...others] = itemsOf(range);
    const place = addressOf(node, address);
    if (from?.kind !== "integer" || to?.kind !== "integer" || place === null)
      throw strangeAnswer("CLUSTER SLOTS", JSON.stringify(range)).at(address);
    for (const replica of others.flatMap((other) => addressOf(other, address) ?? []))
      replicas.set(formatAddress(replica), replica);
    const id = itemsOf(node)[2];
    const name = id?.kind === "bulk" ? id.text : formatAddress(place);
    const master = masters.get(name) ?? { id: name, address: place };
    masters.set(name, master);
    owners.fill(master, Number(from.value), Number(to.value) + 1);
  }
  return {
    masters: [...masters.values()],
    replicas: [...replicas.values()],
    owners,
    unserved: owners.filter((owner) => owner === undefined).length,
    text: owners.map((owner) => owner?.id ?? "").join(),
  };
}

/** The address of a node in the reply to CLUSTER SLOTS. A node without a known host has the host of `asked`. */
function addressOf(node: ReplyValue | undefined, asked: Address): Address | null {
  const [host, port] = itemsOf(node);
  if (port?.kind !== "integer") return null;
  const isKnown = host?.kind === "bulk" && host.text !== "" && host.text !== "?";
  return { host: isKnown ? host.text : asked.host, port: Number(port.value) };
}

/** A node's own line in CLUSTER NODES lists the slots that it is exporting or importing: `[7->-…]`, `[7-<-…]`. */
async function isMovingSlots(address: Address, login: Credentials | null): Promise<boolean> {
  const reply = await ask(address, login, ["CLUSTER", "NODES"]);
  const lines = textOf(reply).split("\n");
  return lines.some((line) => / [^ ]*\bmyself\b/.test(line) && /\[\d+-[<>]-/.test(line));
}

async function ask(
  address: Address,
  login: Credentials | null,
  args: readonly string[],
): Promise<ReplyValue> {
  const reply = await askNode(address, login, args, sourceNetwork);
  if (reply.kind === "unreachable")
    throw new RedisSourceError("UNREACHABLE", `no connection: ${reply.reason}`).at(address);
  if (reply.kind === "error") throw refusal(args.join(" "), reply.text).at(address);
  return reply;
}
