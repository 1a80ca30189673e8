import { describe, expect, spyOn, test } from "bun:test";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { SetValue } from "../../src/values/set/set-value.ts";
import { KeyRows } from "../../src/keyspace/records/key-rows.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { keyspaceChunks, snapshotLoader, stateDigest } from "../../src/keyspace/snapshots/snapshot.ts";

const long = "x".repeat(50_000);

/** 40 keys in each of two databases, which fill several chunks. */
function filled(): Keyspace {
  const keyspace = new Keyspace(databaseCount);
  keyspace.beginEntry(1_700_000_000_000);
  for (let at = 0; at < 40; at++)
    for (const index of [0, 1]) keyspace.db(index).set(`key${at}`, `${long}${at}${index}`);
  return keyspace;
}

/** The digest of what is read of `keyspace` while `change` happens after each of the first chunks. */
function digestRead(keyspace: Keyspace, change: (step: number) => void): string {
  const copy = new Keyspace(databaseCount);
  const loader = snapshotLoader(copy);
  let step = 0;
  for (const chunk of keyspaceChunks(keyspace)) {
    loader.load(chunk);
    change(step++);
  }
  loader.finish();
  return stateDigest(copy);
}

describe("keys that are read while they change", () => {
  test("stay what they were when databases are swapped and emptied, and keys removed, replaced and created", () => {
    const keyspace = filled();
    const before = stateDigest(keyspace);
    const digest = digestRead(keyspace, (step) => {
      if (step === 1) keyspace.swap(0, 1);
      if (step === 2) for (let at = 0; at < 40; at += 3) keyspace.db(1).remove(`key${at}`);
      if (step === 3)
        for (let at = 0; at < 40; at += 2) keyspace.db(at % 4 === 0 ? 0 : 1).set(`key${at}`, "new");
      if (step === 4) keyspace.db(0).clear();
      keyspace.db(0).set(`more${step}`, long);
    });
    expect(digest).toBe(before);
    expect(digestRead(keyspace, () => undefined)).toBe(stateDigest(keyspace));
  });

  test("come one by one with as little work when all of them have changed", () => {
    const keyspace = new Keyspace(1);
    const db = keyspace.db(0);
    for (let at = 0; at < 5000; at++) db.set(`key${at}`, "old");
    const frozen = db.fork();
    for (let at = 0; at < 5000; at++) db.set(`key${at}`, "new");
    const looks = spyOn(KeyRows.prototype, "versionOf");
    try {
      for (let at = 0; at < 10; at++) {
        expect(frozen.next()).toMatchObject({ key: `key${at}`, value: "old" });
        // After a removal the walk begins anew.
        db.remove(`key${4000 + at}`);
      }
      expect(looks.mock.calls.length).toBeLessThan(100);
    } finally {
      looks.mockRestore();
    }
  });

  test("stay what they were when a large collection changes, before it is read and meanwhile", () => {
    const keyspace = filled();
    const db = keyspace.db(0);
    const members = new SetValue();
    for (let at = 0; at < 160_000; at++) members.add(`member${at}`);
    db.set("many", members);
    const before = stateDigest(keyspace);
    const digest = digestRead(keyspace, (step) => {
      const entry = db.find("many")!;
      members.delete(`member${step * 1000}`);
      members.add(`new${step}`);
      db.changed(entry);
    });
    expect(digest).toBe(before);
  });

  test("cannot be changed by somebody who has not said so before", () => {
    const keyspace = filled();
    const entry = keyspace.db(0).peek("key39")!;
    expect(() => digestRead(keyspace, () => keyspace.db(0).changed(entry))).toThrow("was kept before");
  });
});

test("keys that were found and left as they are, or changed in any order, are read once and as they were", () => {
  const keyspace = filled();
  const db = keyspace.db(1);
  const count = 3000;
  for (let at = 0; at < count; at++) {
    const set = new SetValue();
    set.add(String(at));
    const entry = db.set(`small${at}`, [at, `text${at}`, set][at % 3]!);
    if (at % 3 === 1) entry.rawEncoded = at % 2 === 0;
    if (at % 5 === 0) db.setExpiry(entry, 1_800_000_000_000 - at);
  }
  const before = stateDigest(keyspace);
  const digest = digestRead(keyspace, (step) => {
    for (let at = 0; step < 3 && at < count; at++) {
      const entry = db.find(`small${(at * 7) % count}`);
      if (entry === undefined || at % 4 !== step) continue;
      if (entry.object instanceof SetValue) {
        entry.object.add("more");
        db.changed(entry);
      } else if (step === 0) db.remove(entry.key);
      else db.set(entry.key, "new");
    }
    keyspace.defragment();
  });
  expect(digest).toBe(before);
});

test("the memory of a database that was emptied while it was read is given back afterwards", () => {
  const keyspace = filled();
  for (let at = 0; at < 100; at++) keyspace.db(1).set(`more${at}`, "x");
  digestRead(keyspace, (step) => {
    if (step === 0) keyspace.db(1).clear();
    expect(keyspace.defragment()).toBeFalse();
  });
  expect(keyspace.defragment()).toBeTrue();
});
