// Findings about cluster-wide options that differ between shards. Each shard has them in its own log.

import { options } from "../config/options.ts";
import type { Finding } from "./finding.ts";
import { cliAddress } from "./phrases.ts";

/** By name. */
export type OptionValues = Readonly<Record<string, string>>;

interface ReportingNode {
  readonly address: string;
  readonly role: string;
  readonly sharedOptions: OptionValues | null;
}

/** The options that should be the same on all shards. `follower-mode` is an option of each node. */
export const sharedOptionNames: readonly string[] = options
  .filter(({ name, scope }) => scope === "cluster" || name === "follower-mode")
  .map(({ name }) => name);

/** Those among a node's options. */
export function sharedOptionsIn(settings: ReadonlyMap<string, string>): OptionValues {
  return Object.fromEntries([...settings].filter(([name]) => sharedOptionNames.includes(name)));
}

/** About the nodes of all shards. The first shard's value counts unless more shards have another. */
export function differentShardOptions(nodes: readonly ReportingNode[]): readonly Finding[] {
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
        severity: "hint",
        text: `${name} differs between shards: it is ${places.join(", but ")}. Each value applies only to the keys and clients of its shard.`,
        advice: "Unless that is intended, set the same value on all shards.",
        command: /^[\w-]*$/.test(common[0])
          ? `redis-cli ${cliAddress(others[0]![1][0]!)} RAFT.CONFIG SET ${name} ${shown(common[0])}`
          : "",
      },
    ];
  });
}

function shown(value: string): string {
  return value === "" ? '""' : value;
}
