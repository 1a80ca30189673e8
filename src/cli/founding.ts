// What `restore`, `import` and `recover` have in common: they make a data directory whose node has founded a cluster, with
// data in it. The next `vlot --dir` serves it. The node's options are given as to the server itself.

import { resolve } from "node:path";
import type { Environment } from "../base/environment.ts";
import { randomHex } from "../base/random.ts";
import { ConfigError, foreignExitStatus, usageError } from "../config/config-error.ts";
import type { Config } from "../config/config.ts";
import { splitCommandLine } from "../config/flags.ts";
import { parseArguments } from "../config/load.ts";
import type { Address } from "../config/option.ts";
import { formatAddress } from "../config/parse-value.ts";
import { startFiles } from "../config/start-files.ts";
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
import { withDirectoryFailuresTold } from "./failures.ts";
import { subcommandFlags } from "./flags.ts";
import { checkedBootstrapLevel, holdAtLevel } from "./bootstrap-level.ts";
import { YoungGarbage } from "./import/young-garbage.ts";
import { useTierOf } from "./subcommand-tier.ts";
import { counted } from "./terminal.ts";

export interface FoundingArguments {
  readonly words: readonly string[];
  /** The subcommand's own. */
  readonly flags: ReadonlyMap<string, string>;
  /** Of the node, from all other flags and the environment. */
  readonly config: Config;
}

/** Splits a command line into the subcommand's own switches, named in `own`, and the options of a node. Throws ConfigError. */
export function foundingArguments(
  name: string,
  args: readonly string[],
  env: Environment,
  own: readonly string[],
): FoundingArguments {
  const { words, flags } = splitCommandLine(args);
  const isOwn = (flag: string): boolean => flag === "help" || own.includes(flag);
  const lineOf = (wanted: boolean): string[] =>
    flags
      .filter((flag) => isOwn(flag.name) === wanted)
      .flatMap(({ name: flag, values }) =>
        values.length === 1 && !wanted ? [`--${flag}=${values[0]}`] : [`--${flag}`, ...values],
      );
  const mine = subcommandFlags(name, [...words, ...lineOf(true)], [...own, "help"], 1);
  const invocation = parseArguments(lineOf(false), { env, files: startFiles, subcommands: [] });
  if (invocation.kind !== "serve") throw usageError(`unexpected flag for vlot ${name}`);
  for (const warning of invocation.warnings) console.error(`vlot ${name}: ${warning}`);
  useTierOf(invocation.config);
  return { ...mine, config: invocation.config };
}

/** The directory of the node, which has to be named: the one in which a subcommand happens to be run is none. */
export function namedDirectory(name: string, config: Config): string {
  if (config.origin("dir").kind === "default")
    throw usageError(`vlot ${name} needs --dir, the node's data directory`);
  return resolve(config.get("dir"));
}

/** As `withDirectoryFailuresTold`, and warns if `work` has left files that the directory's user cannot open. Also a failure leaves the lock file. */
export async function inDataDirectory(
  name: string,
  path: string | null,
  work: () => Promise<number>,
): Promise<number> {
  const status = await withDirectoryFailuresTold(name, path, work);
  const warning = path === null ? null : rootOwnershipWarning(path, [lockName, nodeName]);
  if (warning !== null) console.error(`vlot ${name}: WARNING: ${warning}`);
  return status;
}

/**
 * Takes a directory without a node for itself. Throws ConfigError when it has one, StorageError when there are data around it and
 * `config` does not say that this is meant so; else as DataDirectory.
 */
export function openVacant(path: string, config: Config): DataDirectory {
  const disk = new SystemDisk();
  const names = disk.list(path);
  const note = replacementNotePath(path).slice(path.length + 1);
  const isTaken = names.some((name) => name === nodeName || name === note || succeededId(name) !== null);
  if (isTaken) {
    const text = `${path} already contains a node; nothing has been changed. Name an empty directory.`;
    throw new ConfigError("CONFLICT", text, foreignExitStatus);
  }
  const misplaced = placeProblem({ config, disk, directory: path });
  if (misplaced !== null) throw misplaced;
  return DataDirectory.open({ disk, path, segmentSizeBytes: segmentSizeOf(config) });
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

/** Data that a cluster begins with. */
export interface FoundingData {
  readonly keyspace: Keyspace;
  readonly point: ChainPoint;
  /** Those of the slots that it is to own, with their keys and no others; null for all. */
  readonly slots: readonly SlotRange[] | null;
}

/** Founds the cluster and says how to go on. */
export function found(
  directory: DataDirectory,
  config: Config,
  { keyspace, point, slots }: FoundingData,
): void {
  const identity = founderAt(founderAddress(config), config);
  if (slots !== null) {
    const shard = Shard.bootstrap(identity.clusterId, slots);
    keepSlots(keyspace, shard);
    warnOfSeparatedKeys(keyspace, shard);
  }
  const level = checkedBootstrapLevel(config);
  directory.create(identity, level, stateOf(keyspace, point, level));
  directory.close();
  console.log(
    `Bootstrapped cluster ${identity.clusterId}, with node ${identity.nodeId} at ${formatAddress(identity.address)}.`,
  );
  console.log(
    `Start it, with your usual addresses, passwords and certificates: vlot --dir ${directory.path} ${startFlags(config)}`,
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

/** Count of keys in all databases. */
export function sizeOf({ databases }: Keyspace): number {
  return databases.reduce((sum, { size }) => sum + size, 0);
}
