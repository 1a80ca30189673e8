// `vlot feed`: prints a change feed of all shards as JSON lines.

import { utf8Of } from "../../base/byte-strings.ts";
import type { Environment } from "../../base/environment.ts";
import { usageError } from "../../config/config-error.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { ClusterError, RoutedClient } from "../backup/routed-client.ts";
import { connectionFlags, connectionUsage, nodeTarget } from "../connection-flags.ts";
import { withFailuresTold } from "../failures.ts";
import { printUsage, subcommandFlags } from "../flags.ts";
import { pause } from "../retries.ts";
import { lineOf, readPosition, savePosition } from "./feed-lines.ts";
import { FeedMerge, type StreamPosition } from "./feed-merge.ts";
import { clusterSource, type FeedSource } from "./feed-source.ts";

const usage = `Usage: vlot feed NODE NAME [--position FILE] [--from start|now] [--once]

Prints the entries of the change feed NAME from all shards as JSON lines, in order for each key, and waits for more.
Entries that were trimmed before they were read, and a DROP of the feed, are reported by a line with "event":"gap".

  --position   continue from the position in FILE if it exists, and save the position there after each batch of lines
  --from       where to begin without a saved position: at the oldest entry (start, the default), or with the next change (now)
  --once       exit when the entries that existed at the start have been printed

${connectionUsage}`;

const pollMs = 50;

interface Reading {
  readonly name: string;
  readonly path: string | undefined;
  readonly isFromNow: boolean;
  readonly isOnce: boolean;
}

/** Exit status 0 after `--once` or a signal, 1 when the cluster or the output fails. */
export async function feed(args: readonly string[], env: Environment): Promise<number> {
  const known = ["position", "from", "once", "help", ...connectionFlags];
  const { words, flags } = subcommandFlags("feed", args, known, 2);
  if (flags.has("help")) return printUsage(usage);
  const [node, word] = words;
  if (node === undefined || word === undefined)
    throw usageError("vlot feed needs a node and the name of a feed");
  const from = flags.get("from") ?? "start";
  if (from !== "start" && from !== "now") throw usageError("--from takes start or now", "BAD_VALUE");
  const name = utf8Of(word);
  const reading = { name, path: flags.get("position"), isFromNow: from === "now", isOnce: flags.has("once") };
  const target = nodeTarget(node, flags, env);
  return withFailuresTold("feed", async () => {
    const source = clusterSource(await RoutedClient.connect(target), name, () => systemClock.monotonicMs());
    return printFeed(source, reading);
  });
}

/** Returns the exit status. Throws ClusterError and ConfigError. */
export async function printFeed(
  source: FeedSource,
  { name, path, isFromNow, isOnce }: Reading,
): Promise<number> {
  const saved = path === undefined ? null : readPosition(path, name);
  const merge = new FeedMerge(source, saved ?? (isFromNow ? await endOf(source) : new Map()));
  if (path !== undefined) savePosition(path, name, merge.positions);
  // A signal must not come between the lines and the position that covers them.
  const state = { isPrinting: false, isStopped: false };
  for (const signal of ["SIGINT", "SIGTERM"] as const)
    process.on(signal, () => {
      if (!state.isPrinting || state.isStopped) process.exit(0);
      state.isStopped = true;
    });
  // The callback of the write gets the error too.
  process.stdout.on("error", () => undefined);
  while (!state.isStopped) {
    const items = await merge.step();
    if (items.length > 0) {
      state.isPrinting = true;
      const text = items.map(lineOf).join("");
      const failure = await new Promise((resolve) => process.stdout.write(text, resolve));
      if (failure instanceof Error) {
        // A reader such as `head` has had enough.
        if (!("code" in failure && failure.code === "EPIPE"))
          console.error(`vlot feed: cannot write to standard output: ${failure.message}`);
        return 1;
      }
      if (path !== undefined) savePosition(path, name, merge.positions);
      state.isPrinting = false;
    } else if (path !== undefined && merge.hasEndedStream) savePosition(path, name, merge.positions);
    if (isOnce && merge.isCaughtUp) break;
    if (merge.isDropped && !merge.hasMore)
      throw new ClusterError(`the change feed '${name}' was dropped, or this user may no longer read it`);
    if (!merge.hasMore) await pause(pollMs);
  }
  return 0;
}

async function endOf(source: FeedSource): Promise<Map<string, StreamPosition>> {
  for (;;) {
    const { isComplete, streams } = await source.list();
    if (isComplete)
      return new Map(
        streams.map(({ key, lastId, lastSequence }) => [key, { id: lastId, seq: lastSequence }]),
      );
    await pause(pollMs);
  }
}
