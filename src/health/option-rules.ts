// Findings about options that differ between the nodes of a cluster, or between its shards, each of which has them in its own log.

import { shellWord } from "../base/quoting.ts";
import { isComparedOn } from "../config/option.ts";
import { type NamedRow, options } from "../config/options.ts";
import { formatAddress } from "../config/parse-value.ts";
import type { Finding } from "./finding.ts";
import { gatewayViews } from "./gateway-view.ts";
import { type NodeAnswer, type NodeView, sharedOptionNames } from "./node-view.ts";
import { addressesOf, cliFor, secretWord } from "./phrases.ts";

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

const setPasswordAdvice = "Set the clients' password with CONFIG SET, which applies to all nodes and shards.";

/** About the nodes of all shards. The option requirepass applies only to the node that is started with it. */
export function differentPasswordNeeds(nodes: readonly NodeView[]): readonly Finding[] {
  const guarded = nodes.filter(({ needsPassword }) => needsPassword === true);
  const open = nodes.filter(({ needsPassword }) => needsPassword === false);
  if (open.length === 0) return [];
  if (guarded.length === 0) return openGateways(open);
  return [
    {
      // Manual: `Clients need a password on` Only some members require a [password](security.md#passwords).
      severity: "risk",
      text: `Clients need a password on ${addressesOf(guarded)}, but none on ${addressesOf(open)}, where requirepass is missing.`,
      advice: open[0]!.requiresToken
        ? setPasswordAdvice
        : `Give all nodes the same cluster-password first. ${setPasswordAdvice}`,
      command: `${cliFor(open[0]!)} CONFIG SET requirepass ${secretWord("PASSWORD")}`,
    },
  ];
}

/** With a token, protected mode lets the gateways of other machines in. */
function openGateways(nodes: readonly NodeView[]): readonly Finding[] {
  const remote = gatewayViews(nodes).find(({ address }) => !/^(127\.|\[::1\])/.test(address));
  if (remote === undefined || !nodes[0]!.requiresToken) return [];
  return [
    {
      // Manual: `serve their clients without a login` The cluster has a token, but no [password](security.md#passwords) for clients.
      severity: "hint",
      text: `The user default has no password, so gateways such as ${remote.address} serve their clients without a login.`,
      advice: setPasswordAdvice,
      command: `${cliFor(nodes[0]!)} CONFIG SET requirepass ${secretWord("PASSWORD")}`,
    },
  ];
}

/** About the nodes of all shards. */
export function differentPasswords(answers: readonly NodeAnswer[]): readonly Finding[] {
  return secretDifference(answers, "requirepass").map(({ address, text }) => ({
    // Manual: `A client that connects to a node needs that node's` The nodes were started with different [passwords](security.md#passwords).
    severity: "risk",
    text: `${text} A client that connects to a node needs that node's.`,
    advice: `${setPasswordAdvice} Or correct requirepass on the node, and run vlot restart.`,
    command: `${cliFor({ address })} CONFIG SET requirepass ${secretWord("PASSWORD")}`,
  }));
}

/** About the nodes of one shard. */
export function differentClusterPasswords(answers: readonly NodeAnswer[]): readonly Finding[] {
  return secretDifference(answers, "cluster-password").map(({ text }) => ({
    // Manual: `These nodes may refuse each other` The nodes differ in [`cluster-password`](security.md#how-nodes-trust-each-other).
    severity: "hint",
    text: `${text} These nodes may refuse each other, and the logins of a gateway's clients.`,
    advice: "Give all nodes the same cluster-password.",
    command: "",
  }));
}

/** A sentence that quotes no secret, and a node with the usual value; none if all nodes that have the secret agree. */
function secretDifference(answers: readonly NodeAnswer[], name: string): { address: string; text: string }[] {
  const [[, most = []] = [], ...others] = groupsByValue(answers, name).filter(([value]) => value !== "");
  const odd = others.flatMap(([, group]) => group);
  const text = `${name} differs: ${placesOf(odd)} ${odd.length === 1 ? "has" : "have"} another password than ${placesOf(most)}.`;
  return odd.length === 0 ? [] : [{ address: formatAddress(most[0]!.address), text }];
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

/** About the nodes of one shard. Secrets and the archive's URL have rules of their own. */
export function differentOptions(answers: readonly NodeAnswer[]): readonly Finding[] {
  return options
    .filter(({ name, secret }) => secret !== true && name !== "archive-url")
    .flatMap((row) =>
      differenceIn(
        row,
        answers.filter(({ info }) => isComparedOn(row, info.get("raft_is_witness") === "yes")),
      ),
    );
}

function differenceIn({ name, when }: NamedRow, answers: readonly NodeAnswer[]): readonly Finding[] {
  const [first, ...odd] = groupsByValue(answers, name);
  if (first === undefined || odd.length === 0) return [];
  const [common, most] = first;
  const usual = most.length > odd[0]![1].length ? "most nodes" : placesOf(most);
  const places = odd.map(([value, group]) => `${shown(value)} on ${placesOf(group)}`);
  const cli = cliFor({ address: formatAddress(odd[0]![1][0]!.address) });
  return [
    {
      // Manual: `the cluster's behaviour depends on which node` The nodes of a shard differ in an option that [should be equal](options.md#options-that-should-be-equal).
      severity: "hint",
      text: `${name} is ${shown(common)} on ${usual}, but ${places.join(" and ")}: the cluster's behaviour depends on which node leads or is asked.`,
      advice:
        when === undefined
          ? "Set the same value on all nodes, and in their configuration files."
          : "Set the same value in all configuration files, and restart the changed nodes one at a time.",
      command: when === undefined ? `${cli} CONFIG SET ${name} ${shellWord(common)}` : "",
    },
  ];
}

/** The nodes that have told the option, by its value; the largest group first. */
function groupsByValue(answers: readonly NodeAnswer[], name: string): [string, NodeAnswer[]][] {
  const known = answers.filter(({ settings }) => settings?.has(name));
  const groups = Map.groupBy(known, ({ settings }) => settings!.get(name)!);
  return [...groups].toSorted(([, one], [, other]) => other.length - one.length);
}

function placesOf(answers: readonly NodeAnswer[]): string {
  return answers.map(({ address }) => formatAddress(address)).join(", ");
}
