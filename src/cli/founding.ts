// What `restore`, `import` and `recover` have in common: they make a data directory whose node has founded a cluster, with
// data in it. The next `vlot --dir` serves it.

import { randomHex } from "../base/random.ts";
import { ConfigError, foreignExitStatus, usageError } from "../config/config-error.ts";
import type { Config } from "../config/config.ts";
import type { Address } from "../config/option.ts";
import { formatAddress } from "../config/parse-value.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import { keepSlots } from "../shard-entries/shard-entries.ts";
import { keyspaceChunks } from "../keyspace/snapshots/snapshot.ts";
import { advertisedAddress } from "../node/membership/advertised-address.ts";
import { segmentSizeOf } from "../node/configured.ts";
import { newNodeId, placeProblem } from "../node/membership/new-node.ts";
import { systemRandom } from "../platform/system-random.ts";
import { linksOf } from "../engine/slots/linked-keys.ts";
import { slotOfKey } from "../shard-state/pins.ts";
import { shownKey } from "../values/rdb/rdb-error.ts";
import { Shard } from "../shard-state/shard.ts";
import { formatSlots, slotCount, type SlotRange } from "../shard-state/slots.ts";
import { DataDirectory, lockName, nodeName, succeededId } from "../storage/data-directory.ts";
import type { FoundingState } from "../storage/snapshots/founding-state.ts";
import type { Identity } from "../storage/notes/identity.ts";
import type { ChainPoint } from "../storage/log/record.ts";
import { replacementNotePath } from "../storage/notes/replacement-note.ts";
import { rootOwnershipWarning } from "../storage/disk/permissions.ts";
import { SystemDisk } from "../storage/disk/system-disk.ts";
import { finishStagedShards, replaceShards, shardFolder } from "../storage/shard-folders.ts";
import type { ClusterData } from "./backup/merged-data.ts";
import { connectedShards } from "./bootstrap-shards.ts";
import { ownerKeeper } from "./directory-owner.ts";
import { withDirectoryFailuresTold } from "./failures.ts";
import type { Destination } from "./founding-arguments.ts";
import { checkedBootstrapLevel, holdAtLevel } from "./bootstrap-level.ts";
import { YoungGarbage } from "./import/young-garbage.ts";
import { counted } from "./terminal.ts";

/**
 * As `withDirectoryFailuresTold`, and gives the files to the directory's owner, also after a failure. If an earlier run was interrupted after it
 * had written all shards, that one is completed in place of `work`.
 */
export async function inDataDirectory(
  name: string,
  destination: Destination,
  work: () => Promise<number>,
): Promise<number> {
  const { path } = destination;
  const keepOwner = ownerKeeper(destination);
  process.on("exit", keepOwner);
  try {
    return await withDirectoryFailuresTold(name, path, () => {
      if (!finishStagedShards(new SystemDisk(), path)) return work();
      console.log(
        `An interrupted run had already written a new cluster. It is now complete in ${path}, with the data of that run, and can be started.`,
      );
      return Promise.resolve(0);
    });
  } finally {
    process.removeListener("exit", keepOwner);
    keepOwner();
    const warning = rootOwnershipWarning(path, [lockName, nodeName]);
    if (warning !== null) console.error(`vlot ${name}: WARNING: ${warning}`);
  }
}

/**
 * Takes a directory without a node for itself, and unless `isOneShard` the folders of the further `processes`. Throws ConfigError when one has a
 * node, StorageError when there are data around it and the options do not say that this is meant so; else as DataDirectory.
 */
export function openVacant({ path, config }: Destination, isOneShard: boolean): readonly DataDirectory[] {
  const disk = new SystemDisk();
  const count = isOneShard ? 1 : config.get("processes");
  const folders = count === 1 ? [] : Array.from({ length: count }, (_, at) => shardFolder(path, at + 1));
  const note = replacementNotePath(path).slice(path.length + 1);
  const taken = [path, ...folders].find((each) =>
    disk.list(each).some((name) => name === nodeName || name === note || succeededId(name) !== null),
  );
  if (taken !== undefined) {
    const text = `${taken} already contains a node; nothing has been changed. Name an empty directory.`;
    throw new ConfigError("CONFLICT", text, foreignExitStatus);
  }
  const misplaced = placeProblem({ config, disk, directory: path });
  if (misplaced !== null) throw misplaced;
  return openDirectories([path, ...folders.slice(1)], config);
}

/** Throws as DataDirectory. */
export function openDirectories(paths: readonly string[], config: Config): readonly DataDirectory[] {
  return paths.map((path) =>
    DataDirectory.open({ disk: new SystemDisk(), path, segmentSizeBytes: segmentSizeOf(config) }),
  );
}

/** The first nodes of a new cluster's shards, at the ports from that of `first` on. */
export function foundersAt(first: Address, count: number, config: Config): readonly Identity[] {
  return Array.from({ length: count }, (_, at) => founderAt({ ...first, port: first.port + at }, config));
}

/** Writes a new node into each of `directories`, all or none, and closes them. An old node is kept as `recovered-<id>`. */
export function writeNodes(
  { path, config }: Destination,
  directories: readonly DataDirectory[],
  founders: readonly Identity[],
  data: ClusterData,
): void {
  const level = checkedBootstrapLevel(config);
  const states = connectedShards(data, founders, config).map((keyspace) =>
    stateOf(keyspace, data.point, level),
  );
  const create = (directory: DataDirectory, at: number): unknown =>
    directory.files === null
      ? directory.create(founders[at]!, level, states[at]!)
      : directory.supersede(founders[at]!, level, states[at]!);
  if (directories.length === 1) create(directories[0]!, 0);
  else
    replaceShards(
      { disk: new SystemDisk(), path, segmentSizeBytes: segmentSizeOf(config) },
      directories,
      create,
    );
  for (const directory of directories) directory.close();
}

/** A new cluster's first node, reached at `address`. */
export function founderAt(address: Address, config: Config): Identity {
  const random = systemRandom();
  const nodeId = newNodeId({ config, random });
  return {
    clusterId: randomHex(random, 32),
    nodeId,
    founder: { id: nodeId, ...address, voting: true },
    address,
  };
}

/** Where the node will be reached, as INIT would have it. Throws ConfigError when that shows only at its start. */
export function founderAddress(config: Config): Address {
  const address = advertisedAddress(config, config.get("port") || config.get("tls-port"), null);
  if (address.port !== 0) return address;
  throw usageError("the node needs a fixed port: give --port or --addr", "CONFLICT");
}

/** The state as a node can begin with it at a feature level. Another history begins there, so the replication stream ends. Throws ConfigError. */
export function stateOf(keyspace: Keyspace, point: ChainPoint, level: number): FoundingState {
  keyspace.replicationStream = null;
  holdAtLevel(keyspace, level);
  return { point, chunks: new YoungGarbage().withChunks(keyspaceChunks(keyspace)) };
}

export interface FoundingData extends ClusterData {
  /** Those of the slots that it is to own, with their keys and no others; null for all. */
  readonly slots: readonly SlotRange[] | null;
}

/** Founds the cluster and says how to go on. */
export function found(
  destination: Destination,
  directories: readonly DataDirectory[],
  data: FoundingData,
): void {
  const { config, installation, path } = destination;
  const { keyspace, slots } = data;
  const founders = foundersAt(founderAddress(config), directories.length, config);
  const identity = founders[0]!;
  if (slots !== null) {
    const shard = Shard.bootstrap(identity.clusterId, slots);
    keepSlots(keyspace, shard);
    warnOfSeparatedKeys(keyspace, shard);
  }
  writeNodes(destination, directories, founders, data);
  console.log(
    `Bootstrapped cluster ${identity.clusterId}, with node ${identity.nodeId} at ${formatAddress(identity.address)}.`,
  );
  console.log(
    installation !== null
      ? "Start it: systemctl start vlot"
      : `Start it, with your usual addresses, passwords and certificates: vlot --dir ${path} ${startFlags(config)}`,
  );
  console.log("Join other nodes to it with empty directories.");
  if (slots !== null)
    console.log(
      `It owns the slots ${formatSlots(slots)}, with ${counted(sizeOf(keyspace), "key", "keys")}. Use CLUSTER MEET to connect it to the other shards.`,
    );
}

/** Names the first key of `shard` whose value is linked to a key of another shard. */
function warnOfSeparatedKeys({ databases, pins }: Keyspace, shard: Shard): void {
  for (const { index, listing } of databases) {
    for (const entry of listing.entries()) {
      const link = linksOf(entry).find((key) => shard.standingOf(slotOfKey(pins, index, key)) !== "served");
      if (link === undefined) continue;
      return console.log(
        `WARNING: compaction rules have their keys in different shards, such as ${shownKey(entry.key)} and ${shownKey(link)}. Writes to their sources fail until TS.DELETERULE removes the rules.`,
      );
    }
  }
}

/** The flags with which the node listens where it is announced. Without `port`, that is the port of `addr`. */
function startFlags(config: Config): string {
  const [addr, tlsPort] = [config.get("addr"), config.get("tls-port")];
  const tierBytes = config.get("tier-memory");
  const isPortOfAddr = addr !== null && addr.port !== tlsPort && config.origin("port").kind === "default";
  return [
    `--port ${isPortOfAddr ? addr.port : config.get("port")}`,
    ...(tlsPort === 0 ? [] : [`--tls-port ${tlsPort}`]),
    ...(addr === null ? [] : [`--addr ${formatAddress(addr)}`]),
    ...(config.get("processes") === 1 ? [] : [`--processes ${config.get("processes")}`]),
    ...(tierBytes === 0 ? [] : [`--tier-memory ${tierBytes}`]),
  ].join(" ");
}

/** The slots of `--shard 2/3`, the second of three that share them evenly; null without it. Throws ConfigError. */
export function slotsOfShare(share: string | undefined): readonly SlotRange[] | null {
  if (share === undefined) return null;
  const [, number, count] = (/^(\d{1,5})\/(\d{1,5})$/.exec(share) ?? []).map(Number);
  if (number === undefined || count === undefined || number < 1 || number > count || count > slotCount)
    throw usageError("--shard takes a value such as 2/3: the second of three shards");
  const startOf = (shard: number): number => Math.round((shard * slotCount) / count);
  return [{ first: startOf(number - 1), last: startOf(number) - 1 }];
}

/** As `1 key`, for all shards. */
export function keyCountText({ keyspace, further = [] }: ClusterData): string {
  return counted(
    further.reduce((sum, shard) => sum + sizeOf(shard.keyspace), sizeOf(keyspace)),
    "key",
    "keys",
  );
}

/** Count of keys in all databases. */
export function sizeOf({ databases }: Keyspace): number {
  return databases.reduce((sum, { size }) => sum + size, 0);
}
