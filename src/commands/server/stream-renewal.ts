// RAFT.STREAM id keep-ms ping-period-ms: a node that has Redis replicas starts the replication stream, or keeps it going. `id` is random,
// and counts only if there is no stream. The entry also writes the stream's PING, unless another node's entry has done so lately.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { effectsLevel } from "../../base/version.ts";
import { ReplicationStream } from "../../keyspace/replication/replication-stream.ts";
import { errors } from "../../resp/errors.ts";
import { dataCommand } from "../../engine/command.ts";

/** A node's entries are only roughly one period apart, so a PING is due after this fraction of the period. */
const pingTolerance = 0.9;

export const streamRenewalCommand = dataCommand({
  name: "raft.stream",
  summary: "Internal: starts or renews the replication stream for Redis replicas.",
  since: "0.13.0",
  group: "raft",
  flags: ["write", "noscript", "no_multi", "skip_slowlog"],
  internal: true,
  level: effectsLevel,
  isForAnyNode: true,
  isAwaitedHere: true,
  effects: "none",
  syntax: "replication-id keep-milliseconds:int ping-period-milliseconds:int",
  run({ keyspace, reply }, [, id = "", keepText = "", periodText = ""]) {
    const keepMs = parseSafeInteger(keepText) ?? 0;
    const periodMs = parseSafeInteger(periodText) ?? 0;
    if (!/^[0-9a-f]{40}$/.test(id) || keepMs <= 0 || periodMs <= 0) return reply.error(errors.syntax);
    const { clockMs } = keyspace;
    const stream = (keyspace.replicationStream ??= new ReplicationStream(id));
    stream.keptUntilMs = Math.min(clockMs + keepMs, Number.MAX_SAFE_INTEGER);
    if (clockMs - stream.pingedAtMs >= periodMs * pingTolerance) {
      stream.pingedAtMs = clockMs;
      stream.appendForAnyDatabase(["PING"]);
    }
    reply.ok();
  },
});

/** The entry that keeps the stream until `ttlSeconds` after the next renewal is due; with 0, for ever. */
export function renewalArgs(id: string, ttlSeconds: number, periodSeconds: number): readonly string[] {
  const keepMs = ttlSeconds === 0 ? Number.MAX_SAFE_INTEGER : (ttlSeconds + periodSeconds) * 1000;
  return [streamRenewalCommand.name, id, String(keepMs), String(periodSeconds * 1000)];
}
