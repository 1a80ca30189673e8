// Derives the command line of each node from the command line with `processes`. The nodes differ in their ports and directories. The log file,
// the pidfile and the unix socket exist only once on a machine.

import { basename, dirname, resolve } from "node:path";
import { ConfigError, foreignExitStatus, usageError } from "../config/config-error.ts";
import type { Config } from "../config/config.ts";
import { type Flag, splitCommandLine } from "../config/flags.ts";
import { findOption, type OptionName } from "../config/options.ts";
import { formatAddress } from "../config/parse-value.ts";
import { placeProblem } from "../node/membership/new-node.ts";
import { nodeName } from "../storage/data-directory.ts";
import { type Disk, DiskError } from "../storage/disk/disk.ts";
import { replacementNotePath } from "../storage/notes/replacement-note.ts";
import { formerMemberIn } from "../storage/set-aside.ts";
import { interruptedText, shardFolder, stagedName } from "../storage/shard-folders.ts";
import { hostedWords } from "./host-link.ts";

export interface PlannedNode {
  /** The port by which the log and messages identify the node. */
  readonly port: number;
  readonly directory: string;
  /** The command line arguments of the node's process. */
  readonly args: readonly string[];
}

const portOptions = [
  "port",
  "tls-port",
  "metrics-port",
  "http-port",
  "cluster-announce-port",
  "cluster-announce-tls-port",
  "cluster-announce-client-port",
  "cluster-announce-client-tls-port",
] as const satisfies readonly OptionName[];
/** The ports that a node opens. */
export const listeningOptions = ["port", "tls-port", "metrics-port", "http-port"] as const;
const portMax = 65_535;

/**
 * Whether a host runs the nodes: with several `processes`, and with one if an earlier start with several has put its data into `shard-1`.
 * Throws ConfigError if a single node would leave the data of another shard unused.
 */
export function needsHost(config: Config, disk: Disk): boolean {
  if (config.get("processes") > 1) return true;
  const root = resolve(config.get("dir"));
  try {
    shardFoldersIn(disk, root, 1);
    if (hasNode(disk, root)) return false;
    return disk.list(root).includes(markName(1)) || hasNode(disk, shardFolder(root, 1));
  } catch (error) {
    // The node reports a directory that it cannot read.
    if (error instanceof DiskError) return false;
    throw error;
  }
}

/** The nodes of this machine by the options in `config`, which come from `argv` among others. Throws ConfigError, StorageError and DiskError. */
export function planNodes(argv: readonly string[], config: Config, disk: Disk): readonly PlannedNode[] {
  const count = config.get("processes");
  refuseSharedPorts(config, count);
  const { words, flags } = splitCommandLine(argv);
  const directories = nodeDirectories(config, count, disk);
  return directories.map(({ path, isBesideData }, at) => {
    const own = ownOptions(config, at);
    own.set("dir", path);
    if (isBesideData) own.set("new-beside-data", "yes");
    const shared = flags.filter(({ name }) => !own.has(findOption(name)?.name ?? ""));
    return {
      port: (config.get("port") || config.get("tls-port")) + at,
      directory: path,
      args: [
        // The first shard connects the others, and gives them their slots.
        ...hostedWords(at === 0 ? count - 1 : 0),
        ...words,
        ...shared.flatMap(wordsOf),
        ...[...own].map(([name, text]) => `--${name}=${text}`),
      ],
    };
  });
}

/** A flag as it was given. A single value is written as `--name=value`, which is unambiguous. */
function wordsOf({ name, values }: Flag): readonly string[] {
  return values.length === 1 ? [`--${name}=${values[0]}`] : [`--${name}`].concat(values);
}

/** The options in which the node with index `at`, from 0, differs from the command line. */
export function ownOptions(config: Config, at: number): Map<string, string> {
  const own = new Map<string, string>();
  for (const name of portOptions) if (config.get(name) !== 0) own.set(name, String(config.get(name) + at));
  const address = config.get("addr");
  if (address !== null) own.set("addr", formatAddress({ ...address, port: address.port + at }));
  if (config.get("join").length > 0) own.set("join", joinOf(config, at));
  for (const name of ["logfile", "pidfile"] as const) if (config.get(name) !== "") own.set(name, "");
  if (at > 0 && config.get("unixsocket") !== "") own.set("unixsocket", "");
  return own;
}

/** The option `join` of the node with index `at`. */
export function joinOf(config: Config, at: number): string {
  return config
    .get("join")
    .map(({ host, port }) => formatAddress({ host, port: port + at }))
    .join(",");
}

/** The arguments of a planned node with another value of `join`. */
export function withJoin(args: readonly string[], text: string): readonly string[] {
  return [...args.filter((arg) => !arg.startsWith("--join=")), `--join=${text}`];
}

function refuseSharedPorts(config: Config, count: number): void {
  const used = listeningOptions.filter((name) => config.get(name) !== 0);
  for (const name of used) {
    const first = config.get(name);
    const last = first + count - 1;
    if (last > portMax)
      throw usageError(`processes ${count} needs the ports ${first} to ${last} for ${name}`, "CONFLICT");
    const other = used.find((one) => one !== name && config.get(one) >= first && config.get(one) <= last);
    if (other !== undefined)
      throw usageError(
        `processes ${count} uses the ports ${first} to ${last} for ${name}: choose a different ${other}`,
        "CONFLICT",
      );
  }
}

interface NodeDirectory {
  readonly path: string;
  /** The node's folder is deliberately inside or around another node's, so it gets `new-beside-data yes`. */
  readonly isBesideData: boolean;
}

/** A folder for each node below `dir`. If `dir` itself holds a node from a start without `processes`, that stays there as the first node, also once it has left its shard. */
function nodeDirectories(config: Config, count: number, disk: Disk): readonly NodeDirectory[] {
  const root = resolve(config.get("dir"));
  const folders = shardFoldersIn(disk, root, count);
  const wasTaken = formerMemberIn(disk, root) !== null && !wasUsed(disk, shardFolder(root, 1));
  const isTaken = hasNode(disk, root) || wasTaken;
  const misplaced = isTaken || folders.length > 0 ? null : placeProblem({ config, disk, directory: root });
  if (misplaced !== null) throw misplaced;
  return Array.from({ length: count }, (_, at) => ({
    path: isTaken && at === 0 ? root : shardFolder(root, at + 1),
    isBesideData: isTaken,
  }));
}

/** The numbers of the folders. Throws ConfigError if one beyond `count` has data, or if they are being replaced. */
function shardFoldersIn(disk: Disk, root: string, count: number): readonly string[] {
  if (disk.list(root).includes(stagedName))
    throw new ConfigError("CONFLICT", `in ${root}, ${interruptedText}`, foreignExitStatus);
  const folders = disk.list(root).flatMap((name) => /^shard-(\d+)$/.exec(name)?.[1] ?? []);
  const surplus = folders
    .map(Number)
    .filter((number) => number > count && hasNode(disk, shardFolder(root, number)));
  if (surplus.length > 0)
    throw new ConfigError(
      "CONFLICT",
      `${shardFolder(root, Math.max(...surplus))} has data of a shard that processes ${count} would leave without this node. ` +
        `Start with processes ${Math.max(...surplus)}; to run fewer, remove that shard with vlot shard remove first`,
      foreignExitStatus,
    );
  return folders;
}

/** The name of the file beside a shard's folder that member-marks.ts keeps. */
export function markName(number: number): string {
  return `shard-${number}.member`;
}

/** The `dir` of the host that has given `directory` to a node. */
export function rootOf(directory: string): string {
  return /^shard-\d+$/.test(basename(directory)) ? dirname(directory) : directory;
}

/** Whether a host has given `directory` to its first node, whose ports are those of the options. */
export function isFirstNode(directory: string): boolean {
  return rootOf(directory) === directory || basename(directory) === "shard-1";
}

/** Whether the directory has a node, or has had one that has left its shard. */
export function wasUsed(disk: Disk, path: string): boolean {
  return hasNode(disk, path) || (formerMemberIn(disk, path)?.mayBootstrap ?? "yes") !== "yes";
}

/** Whether the directory has a node, or one that is being replaced. */
export function hasNode(disk: Disk, path: string): boolean {
  const replacementFile = replacementNotePath(path).slice(path.length + 1);
  return disk.list(path).some((name) => name === nodeName || name === replacementFile);
}
