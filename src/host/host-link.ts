// How a node and the process that has started it beside others, its host, know of each other. The node says how it is, in the words that
// systemd would get, and ends in order when the host is gone, as nobody would restart it or read its log. The host tells the nodes of the
// first shard which nodes of others run beside them:
//
//   RUNNING=1,3          by how much higher their ports are
//
// It tells every node when the configuration file has other addresses to join:
//
//   JOIN=m1:6380,m2:6380
//
// Those are texts. The messages of a restart are records (host-restart.ts).

import { usageError } from "../config/config-error.ts";
import type { Siblings } from "../coordination/member.ts";
import type { RestartedProcess } from "../server/restart/node-restart.ts";
import type { SlotRange } from "../shard-state/slots.ts";
import { type HostOrder, obeyHost, restartedHost, type RestartedNode } from "./host-restart.ts";

const hostedCommand = "run-node";
const runningWord = "RUNNING=";
const joinWord = "JOIN=";

/** The arguments before the options of a hosted node. `siblingCount` is the number of other shards that its shard has to connect. */
export function hostedWords(siblingCount: number): readonly string[] {
  return [hostedCommand, String(siblingCount)];
}

/** The message that lists the running nodes of the other shards, by the offsets of their ports. */
export function runningMessage(distances: readonly number[]): string {
  return runningWord + distances.join();
}

/** The message with a node's new value of `join`. */
export function joinMessage(text: string): string {
  return joinWord + text;
}

/** Sends a message to a hosted node; false if that is exiting or has exited. */
export function tellNode(node: Pick<Bun.Subprocess, "send">, message: string | HostOrder): boolean {
  try {
    node.send(message);
    return true;
  } catch {
    return false;
  }
}

/** The host, as its node sees it. */
export interface HostLink {
  /** Undefined except in the first shard, which connects the others. */
  readonly siblings: Siblings | undefined;
  /**
   * The slots with which the node bootstraps; undefined for all. Shards other than the first begin with none, so that no client writes to them
   * before they are connected.
   */
  readonly firstSlots: readonly SlotRange[] | undefined;
  /** False when it is gone. */
  readonly notify: (text: string) => boolean;
  /** `callback` gets each new value of `join`. */
  readonly onJoin: (callback: (text: string) => void) => void;
  readonly onGone: (callback: () => void) => void;
  /** A restart replaces the host, and with it all its nodes. */
  readonly process: RestartedProcess;
  readonly onRestart: (node: RestartedNode) => void;
}

/** The link for a command line that begins with `hostedWords`, else null. Throws ConfigError if no host has started this process. */
export function hostLinkOf(argv: readonly string[]): HostLink | null {
  if (argv[0] !== hostedCommand) return null;
  const count = Number(argv[1]);
  if (process.connected !== true || !(count >= 0))
    throw usageError(`vlot ${hostedCommand} is for internal use only`);
  return {
    siblings: count === 0 ? undefined : siblingsByMessage(count),
    firstSlots: count === 0 ? [] : undefined,
    notify: (text) => process.connected === true && process.send?.(text) !== false,
    onJoin: (callback) =>
      void process.on("message", (message) => {
        if (String(message).startsWith(joinWord)) callback(String(message).slice(joinWord.length));
      }),
    onGone: (callback) => void process.on("disconnect", callback),
    process: restartedHost(),
    onRestart: obeyHost,
  };
}

function siblingsByMessage(count: number): Siblings {
  let distances: readonly number[] = [];
  process.on("message", (message) => {
    const text = String(message);
    if (!text.startsWith(runningWord)) return;
    const words = text.slice(runningWord.length).split(",");
    distances = words.map(Number).filter((distance) => distance > 0);
  });
  return {
    count,
    running: ({ host, port }) => distances.map((distance) => ({ host, port: port + distance })),
  };
}
