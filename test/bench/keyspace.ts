// What the keyspace costs: `bun test/bench/keyspace.ts [keys]`. Memory a key, processor time of operations and the longest of the pauses that
// belong to them, with keys and values cut from a receive buffer as the parser cuts them. The same for a bare Map, as the floor.

import { fullGC } from "bun:jsc";
import { SeededRandom } from "../../src/base/random.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { stateDigest } from "../../src/keyspace/snapshots/snapshot.ts";

const count = Number(process.argv[2] ?? 1_000_000);
const valueBytes = 64;
const buffer = Buffer.alloc(256, "x");

/** A fresh byte string, in no relation to any other. */
function nameOf(index: number): string {
  const text = `key:${index}`;
  return buffer.latin1Slice(0, buffer.latin1Write(text, 0));
}

function freshValue(): string {
  return buffer.latin1Slice(0, valueBytes);
}

function bytesInUse(): number {
  Bun.gc(true);
  return process.memoryUsage().rss;
}

function processorNs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) * 1000;
}

function measure(title: string, operations: number, run: () => void): void {
  const startedNs = processorNs();
  run();
  const ns = (processorNs() - startedNs) / operations;
  console.log(
    `${title.padEnd(44)}${ns.toFixed(0).padStart(6)} ns   ${(1e3 / ns).toFixed(2).padStart(6)} M/s`,
  );
}

const names = Array.from({ length: count }, (_, index) => nameOf(index));
const random = new SeededRandom(1);
const shuffled = Array.from({ length: count }, () => nameOf(random.below(count)));

let keyspace = new Keyspace(databaseCount);
let db = keyspace.db(0);
keyspace.beginEntry(1000);
const before = bytesInUse();
measure("set() of new keys, value made", count, () => {
  for (const name of names) db.set(name, freshValue());
});
console.log(
  `memory a key with ${valueBytes} bytes of value, name excluded: ${Math.round((bytesInUse() - before) / count)} bytes`,
);
measure("find() in random order", count, () => {
  for (const name of shuffled) db.find(name);
});
measure("set() of keys that are there", count, () => {
  for (const name of shuffled) db.set(name, 7);
});
measure("setExpiry() in random order of deadlines", count, () => {
  for (const entry of db.listing.entries()) db.setExpiry(entry, 2000 + random.below(1_000_000));
});
measure("scan() in steps of 10, a key", count, () => {
  for (let cursor = 0; ;) {
    cursor = db.listing.scan(cursor, 10).cursor;
    if (cursor === 0) break;
  }
});
measure("randomEntry()", count, () => {
  for (let draw = 0; draw < count; draw++) db.listing.randomEntry(random);
});
measure("remove() of half, in random order", count, () => {
  for (const name of shuffled) db.remove(name);
});
measure("digest(), a key", db.size, () => {
  stateDigest(keyspace);
});
/** Has `keyspace` give back what it can, and tells of the memory before and after. */
function measureDefragmentation(title: string): void {
  const before = process.memoryUsage.rss();
  let steps = 0;
  let longestNs = 0;
  for (let hasMore = true; hasMore; steps++) {
    const startedNs = processorNs();
    hasMore = keyspace.defragment();
    longestNs = Math.max(longestNs, processorNs() - startedNs);
  }
  const megabytes = [before, bytesInUse()].map((bytes) => Math.round(bytes / 1e6));
  console.log(
    `${title}: ${megabytes.join(" to ")} MB in ${steps} steps of up to ${(longestNs / 1e6).toFixed(1)} ms`,
  );
}

measureDefragmentation("memory given back by half of the keys");
const collectedNs = processorNs();
fullGC();
console.log(`a full garbage collection: ${((processorNs() - collectedNs) / 1e6).toFixed(1)} ms`);
const volatileCount = db.size;
measure("beginEntry(), a key that expires", volatileCount, () => {
  while (keyspace.nextDeadlineMs < Infinity) keyspace.beginEntry(5_000_000);
});

measureDefragmentation("memory given back by the others");

keyspace = new Keyspace(databaseCount);
db = keyspace.db(0);
const map = new Map<string, string>();
const beforeMap = bytesInUse();
measure("Map: set() of new keys, value made", count, () => {
  for (const name of names) map.set(name, freshValue());
});
console.log(`memory a key of a bare Map: ${Math.round((bytesInUse() - beforeMap) / count)} bytes`);
