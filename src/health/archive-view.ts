// The continuous archive as the nodes report it in INFO, and its summary for a whole cluster.

import { bytesOf } from "../base/byte-strings.ts";
import { durationText } from "./phrases.ts";

/** One node's `INFO archive`. */
export interface ArchiveView {
  /** `idle`, `standby`, `archiving` or `failing`. */
  readonly state: string;
  readonly intervalMs: number;
  /** Both are 0 on a follower. */
  readonly lagEntries: number;
  readonly lagMs: number;
  /** Unix seconds; null while unknown. */
  readonly oldestRestorableTime: number | null;
  /** Recorded since the node started. */
  readonly gaps: number;
  readonly lastError: string;
  /** Of the key that encrypts; "" if the node does not tell. */
  readonly keyId: string;
}

/** The archive of all shards. */
export interface ArchiveSummary {
  /** The worst state of a shard's leader; `unknown` if a shard has no leader that reports an archive. */
  readonly state: "failing" | "unknown" | "archiving" | "idle";
  /** The largest of any shard; null if that of a shard is unknown. */
  readonly lagEntries: number | null;
  readonly lagMs: number | null;
  /** The earliest time to which every shard can be restored, in Unix seconds; null if that of a shard is unknown. */
  readonly oldestRestorableTime: number | null;
}

interface ArchivingNode {
  readonly role: string;
  readonly archive: ArchiveView | null;
}

/** Null for a node without `archive-url`, or of a version without an archive. `field` returns "" for a missing field of INFO. */
export function archiveIn(field: (name: string) => string): ArchiveView | null {
  if (field("archive_enabled") !== "1") return null;
  const number = (name: string): number => Number(field(name)) || 0;
  return {
    state: field("archive_state"),
    intervalMs: number("archive_interval_ms"),
    lagEntries: number("archive_lag_entries"),
    lagMs: number("archive_lag_ms"),
    oldestRestorableTime: number("archive_oldest_restorable_time") || null,
    gaps: number("archive_gaps"),
    lastError: bytesOf(field("archive_last_error")).toString("utf8"),
    keyId: field("archive_key_id"),
  };
}

/** Null if no node has an archive. Only leaders count, because a follower's figures may be a minute old. */
export function archiveSummary(
  shards: readonly { readonly nodes: readonly ArchivingNode[] }[],
): ArchiveSummary | null {
  if (shards.every(({ nodes }) => nodes.every(({ archive }) => archive === null))) return null;
  const leaders = shards.map(({ nodes }) => nodes.find(({ role }) => role === "leader")?.archive ?? null);
  const largest = (name: "lagEntries" | "lagMs" | "oldestRestorableTime"): number | null => {
    const values = leaders.flatMap((archive) => archive?.[name] ?? []);
    return values.length < leaders.length ? null : Math.max(...values);
  };
  return {
    state: worstState(leaders),
    lagEntries: largest("lagEntries"),
    lagMs: largest("lagMs"),
    oldestRestorableTime: largest("oldestRestorableTime"),
  };
}

function worstState(leaders: readonly (ArchiveView | null)[]): ArchiveSummary["state"] {
  if (leaders.some((archive) => archive?.state === "failing")) return "failing";
  if (leaders.includes(null)) return "unknown";
  return leaders.every((archive) => archive?.state === "idle") ? "idle" : "archiving";
}

/** One line, or none without an archive. The time has a form that `vlot restore --at` accepts. */
export function archiveLines(summary: ArchiveSummary | null): readonly string[] {
  if (summary === null) return [];
  const { state, lagEntries, lagMs, oldestRestorableTime } = summary;
  if (state === "idle") return ["Archive: empty, because the cluster has no data yet."];
  const failing = state === "failing" ? "failing, " : "";
  if (lagEntries === null || lagMs === null)
    return [`Archive: ${failing}lag unknown, because a shard has no leader that archives.`];
  const oldest =
    oldestRestorableTime === null
      ? "no restorable time is known yet"
      : `oldest restorable time ${new Date(oldestRestorableTime * 1000).toISOString().replace(".000", "")}`;
  return [`Archive: ${failing}${lagText({ lagEntries, lagMs })}; ${oldest}.`];
}

/** `up to date`, or `0.4 seconds (12 log entries) behind`. */
export function lagText({ lagEntries, lagMs }: Pick<ArchiveView, "lagEntries" | "lagMs">): string {
  if (lagEntries === 0) return "up to date";
  const time = lagMs < 10_000 ? `${(lagMs / 1000).toFixed(1)} seconds` : durationText(lagMs / 1000);
  return `${time} (${lagEntries} log ${lagEntries === 1 ? "entry" : "entries"}) behind`;
}
