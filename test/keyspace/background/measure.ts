// Runs every background job on the large value that the argument names, in a tier, and prints the figures. It needs growth/counting.ts.

import { heapStats } from "bun:jsc";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { byteStringOf } from "../../../src/base/byte-strings.ts";
import { lazily } from "../../../src/base/lazily.ts";
import { IncomingKey } from "../../../src/keyspace/incoming-key.ts";
import { expandedChunks } from "../../../src/keyspace/snapshots/checkpoint-expansion.ts";
import { checkpointChunks } from "../../../src/keyspace/snapshots/checkpoint.ts";
import { differenceChunks, mergedChunks } from "../../../src/keyspace/snapshots/difference.ts";
import { SnapshotCheck } from "../../../src/keyspace/snapshots/snapshot-check.ts";
import { pausingChunks } from "../../../src/keyspace/snapshots/snapshot.ts";
import { Tier } from "../../../src/keyspace/tier/tier.ts";
import { writeRdb } from "../../../src/rdb/rdb-writer.ts";
import { copyOfKey } from "../../../src/shard-entries/key-copies.ts";
import { CommandHarness } from "../../commands/harness.ts";
import { copiesOf, sourceOf } from "./chunks.ts";
import { FileStore } from "./file-store.ts";
import { largeValues } from "./large-values.ts";

export interface Figures {
  /** The work of the longest step, as growth/counting.ts counts it. */
  readonly stepWork: number;
  /** The memory that the job holds near its end. */
  readonly heldBytes: number;
}

declare const workCounts: { readonly steps: number };

const budgetBytes = 512 * 1024;
/** Each call moves only some pages to disk. */
const settlingCount = 2000;
/** Of a job's steps. A job that collects the value has most of it then. */
const sampledShare = 0.8;

const folder = mkdtempSync(`${tmpdir()}/vlot-background-`);
try {
  console.log(JSON.stringify(figuresOf(process.argv[2]!)));
} finally {
  rmSync(folder, { recursive: true });
}

function figuresOf(name: string): Record<string, Figures> {
  const harness = new CommandHarness();
  const { keyspace } = harness;
  const store = new FileStore(`${folder}/tier`);
  const tier = new Tier(keyspace, { store, budgetBytes: 2 ** 30, wallMs: () => keyspace.clockMs });
  keyspace.tier = tier;
  for (const args of largeValues[name]!()) {
    const reply = harness.replyTo(args.map(String));
    if (reply.kind === "error") throw new Error(`${args[0]}: ${JSON.stringify(reply)}`);
  }
  tier.budgetBytes = budgetBytes;
  for (let left = settlingCount; left > 0; left--) tier.makeRoom();
  const figures = Object.entries(jobsOn(harness, tier)).map(([job, begin]) => [job, measured(begin, tier)]);
  store.close();
  return Object.fromEntries(figures);
}

/** Each prepares its input, and returns steps that have not begun. */
function jobsOn({ keyspace }: CommandHarness, tier: Tier): Record<string, () => Iterator<unknown>> {
  // The inputs stay in memory, so that freeing one cannot hide what a job holds.
  const checkpoint = lazily(() => copiesOf(checkpointChunks(keyspace)));
  const unchanged = lazily(() => copiesOf(differenceChunks(keyspace, keyspace.revision)));
  const changed = lazily(() => copiesOf(differenceChunks(keyspace, 0)));
  const sent = lazily(() => copiesOf(outgoing()).map((chunk) => byteStringOf(chunk)));
  const expanded = (): Iterable<Uint8Array> & Iterator<unknown> =>
    expandedChunks(sourceOf(checkpoint()), {
      store: tier.store,
      readsAhead: true,
      isIntact: null,
      cachedBytesMax: budgetBytes,
    });
  function* outgoing(): Generator<Uint8Array> {
    const copy = copyOfKey(0, keyspace.db(0).peek("k", true)!);
    try {
      yield* { [Symbol.iterator]: () => copy.chunks };
    } finally {
      copy.release();
    }
  }
  return {
    checkpoint: () => checkpointChunks(keyspace),
    snapshot: () => pausingChunks(keyspace),
    backup: expanded,
    "RDB backup": () => writeRdb(keyspace, { nowMs: 0, usedMemoryBytes: 0 }),
    archive: () => checked(expanded(), tier),
    "outgoing migration": outgoing,
    "incoming migration": () => received(sent(), tier),
    "difference, unchanged": () => differenceChunks(keyspace, keyspace.revision),
    "difference, changed": () => differenceChunks(keyspace, 0),
    "merge, unchanged": () => mergedChunks(sourceOf(unchanged()), keyspace, true),
    "merge, changed": () => mergedChunks(sourceOf(changed()), keyspace, true),
  };
}

function* checked(chunks: Iterable<Uint8Array>, { store }: Tier): Generator<void> {
  const check = new SnapshotCheck(store, budgetBytes);
  for (const chunk of chunks) yield chunk.length > 0 ? check.add(chunk) : undefined;
}

function* received(chunks: readonly string[], tier: Tier): Generator<void> {
  const incoming = new IncomingKey();
  try {
    for (const chunk of chunks) yield incoming.add(chunk, tier);
    if (incoming.finish() === null) throw new Error("the key has not arrived");
  } finally {
    incoming.free();
  }
}

/** Runs the job twice. A garbage collection takes long, so memory is measured at one step only. */
function measured(begin: () => Iterator<unknown>, tier: Tier): Figures {
  const works = worksOf(begin(), tier, Infinity);
  const steps = begin();
  const baseBytes = liveBytes();
  worksOf(steps, tier, Math.floor(works.length * sampledShare));
  const heldBytes = liveBytes() - baseBytes;
  steps.return?.();
  return { stepWork: Math.max(...works), heldBytes };
}

/** Runs up to `countMax` steps, and returns the work of each. */
function worksOf(steps: Iterator<unknown>, tier: Tier, countMax: number): number[] {
  const works: number[] = [];
  for (let isDone = false; !isDone && works.length < countMax;) {
    const before = workCounts.steps;
    isDone = steps.next().done === true;
    tier.makeRoom();
    works.push(Math.round(workCounts.steps - before));
  }
  return works;
}

/** The first collection only frees what holds on to other memory. */
function liveBytes(): number {
  Bun.gc(true);
  Bun.gc(true);
  return heapStats().heapSize;
}
