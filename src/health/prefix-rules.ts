// Findings about prefixes whose keys should be on one shard.

import { quoteArgument, quoted } from "../base/quoting.ts";
import type { Finding } from "./finding.ts";
import { type InfoSections, partsOf } from "./info-fields.ts";
import { cliFor } from "./phrases.ts";

/** As INFO cluster counts them. */
export interface PrefixView {
  /** A byte string. */
  readonly prefix: string;
  readonly undeclared: number;
  readonly travelled: number;
  readonly secondsAgo: number;
}

interface ReportingNode {
  readonly address: string;
  readonly prefixes: readonly PrefixView[];
}

/** With several shards, a prefix is reported once it has been counted this often, and lately. */
const countMin = 100;
const secondsAgoMax = 600;

/** The prefixes that one node reports. */
export function prefixesIn(info: InfoSections): readonly PrefixView[] {
  return [...info.section("Cluster")]
    .filter(([name]) => name.startsWith("cluster_unpinned_prefix"))
    .map(([, text]) => {
      const parts = partsOf(text);
      return {
        prefix: (parts.get("prefix") ?? "").replace(/%(..)/g, (_, hex: string) =>
          String.fromCharCode(Number.parseInt(hex, 16)),
        ),
        undeclared: Number(parts.get("undeclared")),
        travelled: Number(parts.get("travelled")),
        secondsAgo: Number(parts.get("seconds_ago")),
      };
    });
}

/** Each prefix of the nodes once, with its highest counts: the replicas of a shard count the same commands. None begins with another. */
export function prefixesOfAll(nodes: readonly ReportingNode[]): readonly PrefixView[] {
  const all = nodes
    .flatMap(({ prefixes }) => prefixes)
    .sort((one, other) => one.prefix.length - other.prefix.length);
  const groups = Map.groupBy(all, (view) => all.find(({ prefix }) => view.prefix.startsWith(prefix))!.prefix);
  return Array.from(groups, ([prefix, views]) => ({
    prefix,
    undeclared: Math.max(...views.map(({ undeclared }) => undeclared)),
    travelled: Math.max(...views.map(({ travelled }) => travelled)),
    secondsAgo: Math.min(...views.map(({ secondsAgo }) => secondsAgo)),
  }));
}

/** What scripts do with the prefix while one shard has all slots, and what becomes of that with more. */
export function forecastOf({ prefix, undeclared }: PrefixView): string {
  return undeclared > 0
    ? `Scripts use undeclared keys with the prefix ${quoted(prefix)}. Once those keys are on several shards, the scripts run more than once, and their values travel, which is slow and has a size limit.`
    : `Scripts use several keys with the prefix ${quoted(prefix)} at once. Their values will travel between shards, which is slow and has a size limit.`;
}

/** About all nodes of a cluster with several shards, of which `ownerCount` own slots. */
export function unpinnedPrefixes(nodes: readonly ReportingNode[], ownerCount: number): readonly Finding[] {
  return prefixesOfAll(nodes).flatMap((view): readonly Finding[] => {
    const { prefix, undeclared, travelled, secondsAgo } = view;
    if (ownerCount > 1 && (undeclared + travelled < countMin || secondsAgo > secondsAgoMax)) return [];
    const happened =
      undeclared > 0
        ? `Scripts keep reaching undeclared keys with the prefix ${quoted(prefix)} on other shards. They have to run again, and their values travel, which is slow and has a size limit.`
        : `The values of keys with the prefix ${quoted(prefix)} keep travelling between shards, which is slow and has a size limit.`;
    const node = nodes.find(({ prefixes }) => prefixes.some((each) => each.prefix === prefix))!;
    return [
      {
        // Manual: `Pin the prefix` Scripts use keys with one prefix on several shards: see [pinned prefixes](cross-shard.md#pinned-prefixes).
        severity: undeclared > 0 && ownerCount === 1 ? "risk" : "hint",
        text: ownerCount > 1 ? happened : forecastOf(view),
        advice:
          "Pin the prefix, so that its keys are on one shard. That shard needs the memory for all of them.",
        command: pinCommandOf(node, prefix),
      },
    ];
  });
}

/** `vlot cli` reads the quoting of Redis from its input, and the shell's quotes keep that as it is. */
function pinCommandOf(node: ReportingNode, prefix: string): string {
  if (/^\w[\w:./-]*$/.test(prefix)) return `${cliFor(node)} CLUSTER PINPREFIX ${prefix}`;
  const line = `CLUSTER PINPREFIX ${quoteArgument(prefix).replaceAll("'", "\\x27")}`;
  return `printf '%s\\n' '${line}' | ${cliFor(node)}`;
}
