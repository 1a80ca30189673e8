// Revisions, versions, sequences and cursors of a keyspace that has run for years: 20 years at a million changes a second are 2^49.2.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { ArrivedKeys, pieceWith } from "../../src/shard-entries/key-copies.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { KeyDigest } from "../../src/keyspace/key-digest.ts";
import { AccessFrequency } from "../../src/keyspace/access-frequency.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { keyspaceChunks, snapshotLoader, stateDigest } from "../../src/keyspace/snapshots/snapshot.ts";
import { revisionMax } from "../../src/keyspace/timeline.ts";
import { CommandHarness, startMs } from "../commands/harness.ts";
import { reloaded } from "./reloaded.ts";

const count = 1200;
const names = Array.from({ length: count }, (_, at) => `key:${at}`);

/** One key from the beginning of time, and `names`, whose sequences and versions cross `boundary`. */
function crossing(boundary) {
  const h = new CommandHarness();
  h.run("SET old 1");
  h.keyspace.resume(startMs, boundary - count / 2, [boundary - count / 2]);
  for (const name of names) h.keyspace.db(0).set(name, "v".repeat(100));
  return h;
}

const boundaries = [31, 32, 50];

test.each(boundaries)("SCAN returns each key once while its cursor crosses 2^%i", (power) => {
  const h = crossing(2 ** power);
  const [found, cursors] = [[], []];
  do {
    const [cursor, keys] = h.replyTo(["SCAN", cursors.at(-1) ?? "0", "COUNT", "100"]).elements;
    cursors.push(cursor.text);
    found.push(...keys.elements.map(({ text }) => text));
  } while (cursors.at(-1) !== "0");
  expect(found).toEqual([...names.toReversed(), "old"]);
  expect(cursors).toContain(String(2 ** power));
});

test.each(boundaries)("versions tell changes apart across 2^%i", (power) => {
  const h = crossing(2 ** power);
  const version = 2 ** power + 1;
  expect(h.run("RAFT.VERSIONS key:600")).toBe(`1) (integer) ${version}`);
  expect(h.run(`RAFT.EVICT ${version - 1} key:599 key:600`)).toBe("(integer) 1");
  expect(h.run(`RAFT.HANDOVER key:600 ${version - 1}`)).toBe("1) (integer) 0");
  expect(h.run(`RAFT.HANDOVER key:600 ${version}`)).toBe("1) (integer) 1");
});

test.each(boundaries)("keys with one TTL expire in the order of their creation across 2^%i", (power) => {
  const { keyspace } = crossing(2 ** power);
  const db = keyspace.db(0);
  for (const name of names.toReversed()) db.setExpiry(db.find(name), startMs + 1);
  keyspace.beginEntry(startMs + 1);
  expect(Array.from(db.listing.storedEntries(), ({ key }) => key)).toEqual(["old", ...names.slice(1000)]);
});

test.each(boundaries)(
  "a snapshot holds differences of 2^%i, also of keys that change while it is written",
  (power) => {
    const { keyspace } = crossing(2 ** power);
    const db = keyspace.db(0);
    // The next key's version is then far below that of the one before.
    db.set("old", 2);
    const digest = stateDigest(keyspace);
    const copy = new Keyspace(databaseCount);
    const loader = snapshotLoader(copy);
    let left = names.length;
    for (const chunk of keyspaceChunks(keyspace)) {
      loader.load(chunk);
      for (; left > 0; left -= 3) db.remove(names[left - 1]);
    }
    loader.finish();
    expect(stateDigest(copy)).toBe(digest);
    while (keyspace.defragment());
    const drawn = [keyspace, reloaded(keyspace)].map(
      (each) => each.db(0).listing.randomEntry(new SeededRandom(3)).key,
    );
    expect(drawn[0]).toBe(drawn[1]);
    expect(reloaded(keyspace).db(0).set("new", 1).sequence).toBe(2 ** power + count / 2 + 1);
  },
);

test.each(boundaries)("keys move to another shard with versions across 2^%i", (power) => {
  const { keyspace } = crossing(2 ** power);
  const entries = ["old", "key:598", "key:601"].map((name) => keyspace.db(0).peek(name));
  const arrived = new ArrivedKeys();
  arrived.follow([pieceWith(keyspace, 0, entries).texts]);
  const digest = new KeyDigest();
  for (const { key, version } of entries) digest.add(0, key, version);
  expect(arrived.digest).toBe(digest.text);
});

test("keys of different databases have different ids, also after a flush", () => {
  const { keyspace } = crossing(2 ** 50);
  keyspace.db(1).clear();
  for (const name of names) keyspace.db(1).set(name, 1);
  const ids = keyspace.databases.flatMap((db) => Array.from(db.listing.entries(), ({ id }) => id));
  expect(new Set(ids).size).toBe(2 * count + 1);
});

test("an access time keeps its frequency in the year 2500", () => {
  const frequency = new AccessFrequency({ logFactor: () => 10, decayMinutes: () => 1 });
  const nowMs = Date.UTC(2500, 0) + 1;
  expect([1, 255].map((each) => frequency.at(frequency.with(nowMs, each), nowMs))).toEqual([1, 255]);
});

test("no entry is applied once revisions could become inexact", () => {
  const keyspace = new Keyspace(1);
  keyspace.resume(startMs, revisionMax, [0]);
  keyspace.beginEntry(startMs);
  keyspace.db(0).set("k", 1);
  expect(() => keyspace.beginEntry(startMs)).toThrow("a revision that a double counts exactly");
});
