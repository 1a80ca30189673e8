// What the options of the configuration mean to the Raft core and to the transport.

import { credentialsOf } from "../calls/credentials.ts";
import { type Config } from "../config/config.ts";
import type { Address } from "../config/option.ts";
import { formatAddress } from "../config/parse-value.ts";
import { compactionBytesOf, isWitness, segmentBytesMaxOf } from "../config/witness-role.ts";
import { defaultTransportOptions, type TransportOptions } from "../peer/transport-options.ts";
import { defaultTuning, type RaftTuning } from "../raft/options.ts";
import type { Raft } from "../raft/raft.ts";
import type { Announced } from "../shard-state/client-address.ts";
import { rangesOf, slotCount, type SlotRange, slotsOf } from "../shard-state/slots.ts";
import { segmentSizeBytesMin } from "../storage/log/segment.ts";

/** The core's tuning as configured now. */
export function raftTuningOf(config: Config): RaftTuning {
  return {
    electionTimeoutMs: config.get("election-timeout"),
    heartbeatIntervalMs: config.get("request-timeout"),
    appendMaxInflight: config.get("append-req-max-count"),
    appendMaxSizeBytes: clampToInt(config.get("append-req-max-size")),
    appendWindowMaxBytes: isSet(config, "append-req-max-count") ? 1 : defaultTuning.appendWindowMaxBytes,
    uncommittedMaxBytes: config.get("max-uncommitted-size"),
  };
}

/** The links' options as configured now. */
export function transportOptionsOf(config: Config, advertisedAddress: string | null): TransportOptions {
  return {
    ...defaultTransportOptions,
    connectionTimeoutMs: config.get("connection-timeout"),
    responseTimeoutMs: config.get("response-timeout"),
    reconnectIntervalMs: config.get("reconnect-interval"),
    snapshotChunksMax: config.get("snapshot-req-max-count"),
    snapshotChunkBytesMax: config.get("snapshot-req-max-size"),
    growsSnapshotWindow: !isSet(config, "snapshot-req-max-count"),
    credentials: credentialsOf(config),
    advertisedAddress,
    tlsPort: tlsPortOf(config),
    clusterName: config.get("cluster-name"),
    claimDelayMs: claimDelayMsOf(config),
    freesBulkInput: isWitness(config),
  };
}

/** For how long a member's recorded address must have been silent before the member may be at another one. */
export function claimDelayMsOf(config: Config): number {
  return 3 * config.get("election-timeout");
}

/** Where clients reach this node by TLS; 0 for nowhere. */
export function tlsPortOf(config: Config): number {
  const port = config.get("tls-port");
  return port === 0 ? 0 : config.get("cluster-announce-tls-port") || port;
}

export const announcingOptions = [
  "cluster-announce-client-ipv4",
  "cluster-announce-client-ipv6",
  "cluster-announce-client-port",
  "cluster-announce-client-tls-port",
] as const;

/** What this node announces to clients. */
export function announcedOf(config: Config): Announced {
  return {
    ipv4: config.get("cluster-announce-client-ipv4"),
    ipv6: config.get("cluster-announce-client-ipv6"),
    port: config.get("cluster-announce-client-port"),
    tlsPort: config.get("cluster-announce-client-tls-port"),
  };
}

/** Size of the log's segments, which go as a whole when the log is compacted: at least two make up what it may grow to. */
export function segmentSizeOf(config: Config): number {
  const logBytes = compactionBytesOf(config);
  const configured = Math.min(config.get("log-segment-size"), segmentBytesMaxOf(config));
  const sizeBytes = logBytes === 0 ? configured : Math.min(configured, logBytes / 2);
  return Math.max(segmentSizeBytesMin, Math.floor(sizeBytes / 8) * 8);
}

/** The slots of a cluster that this node founds without being told which; null for all. */
export function firstSlotsOf(config: Config): readonly SlotRange[] | null {
  if (!config.get("sharding")) return null;
  const own = new Set<number>();
  for (const part of config.get("slot-config").split(",").filter(Boolean)) {
    const [first = 0, last = first] = part.split(":").map(Number);
    for (const slot of slotsOf([{ first, last }])) own.add(slot);
  }
  return own.size === slotCount ? null : rangesOf((slot) => own.has(slot));
}

/** Nodes other than this one, which is at `self`, that the option `join` names. */
export function namedOthers(config: Config, self: Address): readonly Address[] {
  return config.get("join").filter((named) => formatAddress(named) !== formatAddress(self));
}

/** A count that an operator has chosen is a fixed limit. */
function isSet(config: Config, name: "append-req-max-count" | "snapshot-req-max-count"): boolean {
  return config.origin(name).kind !== "default";
}

function clampToInt(value: number): number {
  return Math.min(value, 2 ** 31 - 1);
}

/** Has the core and the links follow the options that change while the node runs. */
export function followOptions(config: Config, raft: Raft, linkOptions: TransportOptions): void {
  for (const name of tuningOptions) config.onChange(name, () => raft.configure(raftTuningOf(config)));
  for (const name of linkOptionNames) {
    config.onChange(name, () =>
      Object.assign(linkOptions, transportOptionsOf(config, linkOptions.advertisedAddress), {
        place: linkOptions.place,
      }),
    );
  }
}

const tuningOptions = [
  "election-timeout",
  "request-timeout",
  "append-req-max-count",
  "append-req-max-size",
  "max-uncommitted-size",
] as const;

const linkOptionNames = [
  "election-timeout",
  "connection-timeout",
  "response-timeout",
  "reconnect-interval",
  "snapshot-req-max-count",
  "snapshot-req-max-size",
  "cluster-user",
  "cluster-password",
] as const;
