// Findings about options that differ between the nodes of a cluster, or between its shards, each of which has them in its own log.

import { formatAddress } from "../config/parse-value.ts";
import type { Finding } from "./finding.ts";
import { type NodeAnswer, type NodeView, sharedOptionNames } from "./node-view.ts";
import { addressesOf, cliFor } from "./phrases.ts";

/** About the nodes of all shards. The first shard's value counts unless more shards have another. */
export function differentShardOptions(nodes: readonly NodeView[]): readonly Finding[] {
  const leaders = nodes.filter(({ role }) => role === "leader");
  return sharedOptionNames.flatMap((name): readonly Finding[] => {
    const known = leaders.filter(({ sharedOptions }) => sharedOptions?.[name] !== undefined);
    const groups = [...Map.groupBy(known, ({ sharedOptions }) => sharedOptions![name]!)];
    const [common, ...others] = groups.sort(([, one], [, other]) => other.length - one.length);
    if (common === undefined || others.length === 0) return [];
    const places = [common, ...others].map(
      ([value, each]) => `${shown(value)} on ${each.map(({ address }) => address).join(" and ")}`,
    );
    return [
      {
        // Manual: `differs between shards` An option such as `maxmemory` has different values.
        severity: "hint",
        text: `${name} differs between shards: it is ${places.join(", but ")}. Each value applies only to the keys and clients of its shard.`,
        advice: "Unless that is intended, set the same value on all shards.",
        command: /^[\w-]*$/.test(common[0])
          ? `${cliFor(others[0]![1][0]!)} RAFT.CONFIG SET ${name} ${shown(common[0])}`
          : "",
      },
    ];
  });
}

function shown(value: string): string {
  return value === "" ? '""' : value;
}

/** About the nodes of all shards. The option requirepass applies only to the node that is started with it. */
export function differentPasswordNeeds(nodes: readonly NodeView[]): readonly Finding[] {
  const guarded = nodes.filter(({ needsPassword }) => needsPassword === true);
  const open = nodes.filter(({ needsPassword }) => needsPassword === false);
  if (guarded.length === 0 || open.length === 0) return [];
  return [
    {
      // Manual: `Clients need a password on` Only some members require a [password](security.md#passwords).
      severity: "risk",
      text: `Clients need a password on ${addressesOf(guarded)}, but none on ${addressesOf(open)}.`,
      advice:
        "Give all nodes the same cluster-password, then set the clients' password with CONFIG SET, which applies to all nodes and shards.",
      command: `${cliFor(open[0]!)} CONFIG SET requirepass "$PASSWORD"`,
    },
  ];
}

/** Nodes that applications take for a standalone Redis, but that have no `standalone yes`. Builds before 0.17 do not know the option. */
export function clusterErrorsShown(answers: readonly NodeAnswer[]): readonly Finding[] {
  const isConcerned = answers.some(
    ({ info, settings }) =>
      info.get("raft_is_witness") !== "yes" &&
      settings?.get("follower-mode") === "standalone" &&
      settings.get("standalone") === "no" &&
      settings.get("cluster-enabled") === "no",
  );
  if (!isConcerned) return [];
  return [
    {
      // Manual: `answer with a cluster's errors during an outage` The nodes have `follower-mode standalone` without [`standalone yes`](clients.md#without-a-majority).
      severity: "hint",
      text: "The nodes present themselves as a standalone Redis, but answer with a cluster's errors during an outage. Workers such as Celery's exit on those.",
      advice: "Restart the nodes one at a time with the option standalone yes.",
      command: "",
    },
  ];
}

/** Empty nodes that look for no cluster, and whose `auto-init` has no effect. */
export function autoInitWithheld(answers: readonly NodeAnswer[]): readonly Finding[] {
  return answers
    .filter(
      ({ info, settings }) =>
        info.get("raft_state") === "uninitialized" &&
        settings?.get("auto-init") === "yes" &&
        settings.get("init") === "no" &&
        settings.get("join") === "",
    )
    .map(({ address }) => ({
      // Manual: `auto-init has no effect` The node [waits for a cluster](deployment.md#as-a-systemd-service).
      severity: "hint",
      text: `auto-init has no effect on ${formatAddress(address)}, because an option such as cluster-password or protected-mode no lets it join other machines.`,
      advice: "Restart it with join for a cluster of several machines, or with init yes for a single one.",
      command: "",
    }));
}

/** Options that must be equal on all nodes, so that the cluster behaves the same under any leader. */
const sameEverywhere = [
  "election-timeout",
  "request-timeout",
  "quorum-reads",
  "log-fsync",
  "maxmemory",
  "maxmemory-policy",
  "follower-mode",
  "cluster-enabled",
  "standalone",
  "tls-cluster",
  "max-uncommitted-size",
] as const;

/** Those of them that also matter on a witness, which has no data and serves no clients. */
const sameOnWitnesses: readonly string[] = [
  "election-timeout",
  "request-timeout",
  "log-fsync",
  "tls-cluster",
];

/** About the nodes of one shard. */
export function differentOptions(answers: readonly NodeAnswer[]): readonly Finding[] {
  const ofDataNodes = answers.filter(({ info }) => info.get("raft_is_witness") !== "yes");
  return sameEverywhere.flatMap((name) => {
    const compared = sameOnWitnesses.includes(name) ? answers : ofDataNodes;
    const withValue = compared.filter(({ settings }) => settings?.has(name));
    const values = Map.groupBy(withValue, ({ settings }) => settings!.get(name)!);
    if (values.size < 2) return [];
    const [[common = ""] = []] = [...values].sort(([, a], [, b]) => b.length - a.length);
    const odd = [...values].filter(([value]) => value !== common);
    const places = odd.map(
      ([value, group]) =>
        `${shown(value)} on ${group.map(({ address }) => formatAddress(address)).join(", ")}`,
    );
    const difference = `${name} is ${shown(common)} on most nodes, but ${places.join(" and ")}`;
    if (name === "cluster-enabled" || name === "standalone") {
      const text = `${difference}: ${name === "standalone" ? "clients get different errors" : "a client that detects clusters behaves differently"} on each node.`;
      const advice = "Restart the nodes one at a time with the same value.";
      // Manual: `a client that detects clusters behaves differently` The nodes differ in `cluster-enabled` or `standalone`.
      return [{ severity: "hint", text, advice, command: "" }];
    }
    return [
      {
        // Manual: `the cluster's behaviour depends on which node is the leader` The nodes of a shard differ in an option such as `maxmemory` or `election-timeout`.
        severity: "hint",
        text: `${difference}: the cluster's behaviour depends on which node is the leader.`,
        advice: "Set the same value on all nodes, and in their configuration files.",
        command: `${cliFor({ address: formatAddress(odd[0]![1][0]!.address) })} CONFIG SET ${name} ${common}`,
      },
    ];
  });
}
