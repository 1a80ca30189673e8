// What INFO shows about commands that use several shards.

import type { KeyspaceStatus } from "../../node/status/status.ts";
import type { CrossShardStatus } from "../../coordination/cross-shard/status.ts";
import type { Field, Section } from "./info-section.ts";

/** The section is left out while the cluster has one shard, for which `status` is null. */
export function crossShardSection(status: () => CrossShardStatus | null): Section {
  return { name: "crossshard", title: "Crossshard", level: "default", fields: () => fieldsOf(status()) };
}

/** One field for each prefix that should be pinned. A byte that could be taken for a separator is written as `%` and two digits. */
export function prefixFields(prefixes: KeyspaceStatus["prefixes"]): readonly Field[] {
  return prefixes.map(({ prefix, undeclared, travelled, agoMs }, at) => {
    const text = prefix.replace(
      /[^\w:./-]/g,
      (char) => `%${char.charCodeAt(0).toString(16).padStart(2, "0")}`,
    );
    const counts = `undeclared=${undeclared},travelled=${travelled},seconds_ago=${Math.floor(agoMs / 1000)}`;
    return [`cluster_unpinned_prefix${at}`, `prefix=${text},${counts}`];
  });
}

function fieldsOf(status: CrossShardStatus | null): readonly Field[] | null {
  if (status === null) return null;
  const { counts, lockWaits, unresolved } = status;
  const { oldest } = unresolved;
  return [
    ["cross_shard_commands", counts.commands],
    ["cross_shard_commands_usec", Math.round(counts.commandsMs * 1000)],
    ["cross_shard_reads", counts.reads],
    ["cross_shard_commits", counts.commits],
    ["cross_shard_retries", counts.retries],
    ["cross_shard_lock_waits", lockWaits.count],
    ["cross_shard_lock_wait_usec", Math.round(lockWaits.totalMs * 1000)],
    ["cross_shard_prepared", unresolved.preparedCount],
    ["cross_shard_decisions", unresolved.decisionCount],
    ["cross_shard_oldest_usec", Math.round((oldest?.ageMs ?? 0) * 1000)],
    ["cross_shard_oldest_id", oldest?.id ?? ""],
    ["cross_shard_oldest_home", oldest?.home ?? ""],
  ];
}
