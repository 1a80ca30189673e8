// INFO's section about the tier: the values of this node in memory and on disk.

import { escapedBytes } from "../../base/byte-strings.ts";
import type { TierStatus } from "../../node/status/status.ts";
import type { Field, Section } from "./info-section.ts";

const keyBytesMax = 128;
const corruptKeysMax = 100;

/** It is left out on a node without a tier. */
export function tierSection(status: () => TierStatus | null): Section {
  return { name: "tier", title: "Tier", level: "default", fields: () => fieldsOf(status()) };
}

function fieldsOf(tier: TierStatus | null): readonly Field[] | null {
  if (tier === null) return null;
  const { hits, misses, readMs, reads } = tier;
  return [
    ["tier_memory", tier.budgetBytes],
    ["tier_hot_bytes", tier.memoryBytes],
    ["tier_cold_values", tier.coldCount],
    ["tier_cold_bytes", tier.coldBytes],
    ["tier_cold_pages", tier.coldPageCount],
    ["tier_resident_bytes", tier.residentBytes],
    ["tier_max_resident", Number.isFinite(tier.residentLimitBytes) ? tier.residentLimitBytes : 0],
    ...tier.largestStaying.map(({ bytes, key }, at): Field => [
      `tier_resident_key_${at}`,
      `bytes=${bytes},key=${fieldKey(key)}`,
    ]),
    ["tier_file_bytes", tier.fileBytes],
    ["tier_dead_bytes", tier.deadBytes],
    ["tier_retained_bytes", tier.retainedBytes],
    ["tier_scrubbed_bytes", tier.scrubbedBytes],
    ["tier_corrupt_pages", tier.corruptPageCount],
    ["tier_corrupt_keys", tier.corruptKeys.length + tier.lostKeys.length],
    ["tier_lost_keys", tier.lostKeys.length],
    ...[...tier.corruptKeys.slice(0, corruptKeysMax), ...tier.lostKeys.slice(0, corruptKeysMax)]
      .slice(0, corruptKeysMax)
      .map(({ dbIndex, key }, at): Field => [`tier_corrupt_key_${at}`, `db=${dbIndex},key=${fieldKey(key)}`]),
    ["tier_hits", hits],
    ["tier_misses", misses],
    ["tier_hit_rate", (misses === 0 ? 1 : hits / (hits + misses)).toFixed(4)],
    ["tier_reads", reads],
    ["tier_read_usec", Math.round(readMs * 1000)],
    ["tier_usec_per_read", (reads === 0 ? 0 : (readMs * 1000) / reads).toFixed(2)],
    ["tier_blocking_reads", tier.blockingReads],
    ["tier_scan_reads", tier.scanReads],
    ["tier_written_bytes", tier.writtenBytes],
    ["tier_write_error", tier.writeError],
  ];
}

function fieldKey(key: string): string {
  return escapedBytes(key, keyBytesMax).replaceAll(",", "\\x2c").replaceAll("=", "\\x3d");
}
