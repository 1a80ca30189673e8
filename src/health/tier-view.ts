// What a node's INFO says of its tier, and what its operator should know of that.

import type { Finding } from "./finding.ts";
import { bytesText } from "./phrases.ts";

/** The counts are since the node's start. */
export interface TierView {
  readonly budgetBytes: number;
  readonly hotBytes: number;
  readonly coldBytes: number;
  readonly deadBytes: number;
  /** What cannot leave memory, and its limit, which is 0 if there is none. */
  readonly residentBytes: number;
  readonly residentLimitBytes: number;
  /** The keys that keep the most in memory, with their names escaped. */
  readonly largest: readonly { readonly key: string; readonly bytes: number }[];
  /** From 0 to 1. */
  readonly hitRate: number;
  readonly readCount: number;
  readonly blockingReadCount: number;
  /** The average. */
  readonly readMs: number;
  /** "" while the files can be written. */
  readonly writeError: string;
  readonly corruptKeyCount: number;
  /** The first of them, for people. */
  readonly corruptKeys: readonly string[];
}

interface TieredNode {
  readonly address: string;
  readonly tier: TierView | null;
}

/** Fewer reads say little. */
const readCountMin = 1000;
const shownKeysMax = 10;
const slowReadMs = 5;
const blockingShareMax = 0.25;
const nearLimitShare = 0.8;
const excessFactor = 1.5;
const excessBytesMin = 16 * 1024 * 1024;

/** Null for a node without a tier. */
export function tierIn(text: (field: string) => string): TierView | null {
  const number = (field: string): number => Number(text(`tier_${field}`));
  if (
    text("tier_memory") === "" ||
    number("memory") + number("cold_bytes") + number("corrupt_keys") + number("corrupt_pages") === 0
  )
    return null;
  return {
    budgetBytes: number("memory"),
    hotBytes: number("hot_bytes"),
    coldBytes: number("cold_bytes"),
    deadBytes: number("dead_bytes"),
    residentBytes: number("resident_bytes"),
    residentLimitBytes: number("max_resident"),
    largest: [0, 1, 2, 3, 4].flatMap((at) => {
      const [, bytes, key] = /^bytes=(\d+),key=(.*)$/.exec(text(`tier_resident_key_${at}`)) ?? [];
      return key === undefined ? [] : { key, bytes: Number(bytes) };
    }),
    hitRate: number("hit_rate"),
    readCount: number("reads"),
    blockingReadCount: number("blocking_reads"),
    readMs: number("usec_per_read") / 1000,
    writeError: text("tier_write_error"),
    // An older version counts only pages, and names no key.
    corruptKeyCount: number(text("tier_corrupt_keys") === "" ? "corrupt_pages" : "corrupt_keys"),
    corruptKeys: Array.from({ length: shownKeysMax }).flatMap((_, at) => {
      const [, dbIndex, key] = /^db=(\d+),key=(.*)$/.exec(text(`tier_corrupt_key_${at}`)) ?? [];
      return key === undefined ? [] : `"${key}" in database ${dbIndex}`;
    }),
  };
}

/** A sentence for each node that has a tier. */
export function tierLines(nodes: readonly TieredNode[]): string[] {
  return nodes.flatMap(({ address, tier }) =>
    tier === null
      ? []
      : `Tier of ${address}: ${bytesText(tier.hotBytes)} of ${bytesText(tier.budgetBytes)} in memory, ${bytesText(tier.coldBytes)} of values on disk, ${bytesText(tier.deadBytes)} of dead space; ` +
        `hit rate ${(100 * tier.hitRate).toFixed(1)} %, ${tier.readMs.toFixed(2)} ms a read, ${tier.blockingReadCount} of ${tier.readCount} reads blocking.`,
  );
}

/** The most urgent problem of the node's tier, if it has one. */
export function tierFinding({ address, tier }: TieredNode): Finding | null {
  if (tier === null) return null;
  const { blockingReadCount, budgetBytes, hotBytes, readCount, readMs, writeError } = tier;
  const found = (severity: Finding["severity"], problem: string, advice: string): Finding => ({
    severity,
    text: `${address} ${problem}.`,
    advice,
    command: "",
  });
  const { corruptKeyCount, corruptKeys } = tier;
  const moreCount = corruptKeyCount - corruptKeys.length;
  if (corruptKeyCount > 0)
    return found(
      // Manual: `has corrupt values` See [keys that stay corrupt](repair.md#keys-that-stay-corrupt).
      "risk",
      `has corrupt values, and commands that need them fail: ${[...corruptKeys, ...(moreCount > 0 ? [`${moreCount} more that its log names`] : [])].join(", ")}`,
      "Unless another member has the values, delete or overwrite the keys, or restore them with vlot restore --keys --replace. Until then backups leave them out, and new members and Redis replicas may not get the data. Then check the disk.",
    );
  if (writeError !== "")
    return found(
      // Manual: `cannot write to its tier` The disk is full or failing.
      "risk",
      `cannot write to its tier (${writeError}), so its values stay in memory`,
      "Free space on the disk of its data directory. The node then continues by itself.",
    );
  const { largest, residentBytes, residentLimitBytes } = tier;
  const names = largest.map(({ bytes, key }) => `"${key}" (${bytesText(bytes)})`).join(", ");
  const staying = `Key names, values below 64 bytes, JSON documents above 8 MB and the pending entries of large streams stay in memory.${names === "" ? "" : ` The keys that keep the most there are ${names}.`}`;
  if (budgetBytes > 0 && residentLimitBytes > 0 && residentBytes > nearLimitShare * residentLimitBytes)
    return found(
      // Manual: `of data that cannot move to its tier` The [resident data](memory.md#resident-data) exceed 80 % of `tier-max-resident`. The text names the largest keys.
      "risk",
      `has ${bytesText(residentBytes)} of data that cannot move to its tier, and as a leader refuses writes that need memory from ${bytesText(residentLimitBytes)} on`,
      `${staying} Delete keys, or raise tier-max-resident if the machine has the memory.`,
    );
  if (budgetBytes > 0 && hotBytes > excessFactor * budgetBytes + excessBytesMin)
    return found(
      // Manual: `of values in memory, although tier-memory is` The values in memory exceed 1.5 times `tier-memory` by 16 MB.
      "hint",
      `has ${bytesText(hotBytes)} of values in memory, although tier-memory is ${bytesText(budgetBytes)}`,
      `${staying} Plan the machine's memory for them.`,
    );
  if (readCount < readCountMin) return null;
  if (readMs > slowReadMs)
    return found(
      // Manual: `ms on average to read a value from its tier` A read takes more than 5 ms.
      "hint",
      `needs ${readMs.toFixed(1)} ms on average to read a value from its tier`,
      "Put the data directory on a local SSD, or raise tier-memory.",
    );
  if (blockingReadCount <= blockingShareMax * readCount) return null;
  return found(
    // Manual: `could not prefetch` More than a quarter of the tier's reads [have blocked the node](memory.md#data-larger-than-memory).
    "hint",
    `could not prefetch ${blockingReadCount} of ${readCount} values from its tier, and all clients waited for those`,
    "Pass the keys of scripts as KEYS, send reads to the leader instead of using READONLY, or raise tier-memory.",
  );
}
