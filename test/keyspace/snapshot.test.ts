import { describe, expect, test } from "bun:test";
import { Packr, Unpackr } from "msgpackr/pack";
import { recordCollection, setCommandGarbageCollector } from "../../src/base/command-garbage.ts";
import { type Random, SeededRandom } from "../../src/base/random.ts";
import { KeyspaceLoader } from "../../src/keyspace/snapshots/snapshot-loader.ts";
import { pendingEntry, StreamConsumer, StreamGroup } from "../../src/values/stream/stream-group.ts";
import { StreamValue } from "../../src/values/stream/stream-value.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { SnapshotFormatError } from "../../src/keyspace/snapshots/snapshot-chunk.ts";
import { keyspaceChunks, snapshotLoader, stateDigest } from "../../src/keyspace/snapshots/snapshot.ts";
import { sized } from "../support/long-tests.ts";
import { StringBuffer } from "../../src/values/string/string-buffer.ts";

const packr = new Packr({ useRecords: false });
const unpackr = new Unpackr({ useRecords: false });

function loaded(chunks: Iterable<Uint8Array>, databaseCount = 3): Keyspace {
  const keyspace = new Keyspace(databaseCount);
  const loader = snapshotLoader(keyspace);
  for (const chunk of chunks) loader.load(chunk);
  loader.finish();
  return keyspace;
}

/** All that the keyspace holds, with every field but those that are a node's own. */
function contentOf(keyspace: Keyspace): unknown {
  return keyspace.databases.map((db) => ({
    lastSequence: db.lastSequence,
    volatileSize: db.volatileSize,
    entries: Array.from(
      db.listing.storedEntries(),
      ({ key, value, expireAtMs, version, sequence, rawEncoded }) => ({
        ...{ key, expireAtMs, version, sequence, rawEncoded },
        value: value instanceof StringBuffer ? value.text : value,
      }),
    ),
  }));
}

function expectSame(copy: Keyspace, original: Keyspace): void {
  expect(contentOf(copy)).toEqual(contentOf(original));
  expect(stateDigest(copy)).toBe(stateDigest(original));
  expect(copy.dataBytes).toBe(original.dataBytes);
  expect([copy.clockMs, copy.revision, copy.nextDeadlineMs]).toEqual([
    original.clockMs,
    original.revision,
    original.nextDeadlineMs,
  ]);
}

describe("keyspaceChunks() and KeyspaceLoader", () => {
  test("bring back a keyspace that never held anything", () => {
    const keyspace = new Keyspace(3);
    expectSame(loaded(keyspaceChunks(keyspace)), keyspace);
  });

  test("have the garbage collected while a large snapshot is loaded", () => {
    const keyspace = new Keyspace(3);
    for (let at = 0; at < 2000; at++) keyspace.db(0).set(`key:${at}`, "v".repeat(10_000));
    const chunks = Array.from(keyspaceChunks(keyspace), (chunk) => Uint8Array.from(chunk));
    let collectionCount = 0;
    recordCollection();
    const previous = setCommandGarbageCollector(() => collectionCount++);
    loaded(chunks);
    setCommandGarbageCollector(previous);
    expect(collectionCount).toBeGreaterThanOrEqual(2);
  });

  test("bring back every form of value, deadlines, versions, order and sequences", () => {
    const keyspace = new Keyspace(3);
    keyspace.beginEntry(1_700_000_000_000);
    const db = keyspace.db(0);
    const allBytes = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte)).latin1Slice();
    for (const value of ["", "text", "12", 12, 0, -1, 2 ** 53 - 1, 1 - 2 ** 53, allBytes, "é".repeat(300)])
      db.set(`${typeof value} ${value}`, value);
    db.set("", allBytes.repeat(10));
    db.set("appended", "1234").rawEncoded = true;
    db.set("appended number", 1234).rawEncoded = true;
    db.setExpiry(db.set("soon", ""), 1_700_000_000_001);
    db.setExpiry(db.set("in 292 million years", ""), 2 ** 63);
    db.set("text", "replaced");
    db.set("gone", "");
    db.remove("gone");
    keyspace.db(2).set("\xff\x00", "\xff\x00");
    keyspace.swap(1, 2);
    const copy = loaded(keyspaceChunks(keyspace));
    expectSame(copy, keyspace);
    expect(copy.db(0).listing.scan(7, 2)).toMatchObject({
      cursor: 5,
      entries: [{ sequence: 7 }, { sequence: 6 }],
    });
  });

  test("bring back settings, which count for the digest only when there are any", () => {
    const keyspace = new Keyspace(3);
    const before = stateDigest(keyspace);
    keyspace.settings.set("a", "1\xff").set("long", "x".repeat(1_000_000)).set("b", "");
    const copy = loaded(keyspaceChunks(keyspace));
    expect([...copy.settings]).toEqual([...keyspace.settings]);
    expectSame(copy, keyspace);
    expect(stateDigest(copy)).not.toBe(before);
    copy.settings.clear();
    expect(stateDigest(copy)).toBe(before);
  });

  test("take a stream over several chunks, and the key behind it", () => {
    const keyspace = new Keyspace(3);
    const stream = new StreamValue();
    const group = new StreamGroup("group", { ms: 5, seq: 2n ** 63n }, null);
    const consumers = ["a", "b", "c"].map((name) => new StreamConsumer(name, 1_700_000_000_000));
    for (const consumer of consumers) group.addConsumer(consumer);
    stream.groups.add(group);
    for (let ms = 1; ms <= 30_000; ms++) {
      const id = { ms, seq: 0 };
      stream.append(id, ["field", `value ${ms}`, "other", "x".repeat(ms % 100)]);
      group.addPending(
        pendingEntry(id, { consumer: consumers[ms % 3]!.name, deliveredMs: ms, deliveryCount: 1 }, 0),
      );
    }
    keyspace.db(0).set("stream", stream);
    keyspace.db(0).set("behind", "text");
    const chunks = [...keyspaceChunks(keyspace)];
    expect(chunks.length).toBeGreaterThan(10);
    expect(stateDigest(loaded(chunks))).toBe(stateDigest(keyspace));
  });

  test("take texts of any length, in chunks of bounded size", () => {
    const keyspace = new Keyspace(3);
    const random = new SeededRandom(2);
    const bytes = Buffer.from(Array.from({ length: 1_100_000 }, () => random.below(256))).latin1Slice();
    const lengths = [65_535, 65_536, 65_537, 262_143, 262_144, 262_145, 524_288, 1_100_000];
    for (const length of lengths) {
      const text = bytes.slice(0, length);
      keyspace.db(0).set(`value of ${length}`, text);
      keyspace.db(0).set(`${length} ${text}`, "short");
      keyspace.db(1).set(text, text.slice(1));
    }
    for (let index = 0; index < 10_000; index++) keyspace.db(2).set(`k${index}`, "");
    const chunks = [...keyspaceChunks(keyspace)];
    expectSame(loaded(chunks), keyspace);
    expect(Math.max(...chunks.map(({ length }) => length))).toBeLessThan(512 * 1024);
    expect(Math.max(...chunks.map((chunk) => unpackr.unpack(chunk)[1].length))).toBeLessThan(20_000);
    expect(chunks.length).toBeLessThan(80);
  });

  test("give a keyspace that goes on as the original does, whatever comes", () => {
    const seed = Number(process.env.SEED ?? 31);
    const random = new SeededRandom(seed);
    for (let round = 0; round < sized({ quick: 4, long: 12 }); round++) {
      const original = new Keyspace(3);
      const history = random.below(2 ** 32);
      const entries = 1 + random.below(300);
      applyEntries(original, new SeededRandom(history), entries);
      // Many keys with one deadline: more than an entry frees, so that some wait in the snapshot.
      if (round % 2 === 0) {
        const deadlineMs = original.clockMs + 10;
        for (let index = 0; index < 2500; index++)
          original.db(index % 3).setExpiry(original.db(index % 3).set(`due${index}`, index), deadlineMs);
        original.beginEntry(deadlineMs);
        expect(original.isBehind).toBe(true);
      }
      const copy = loaded(keyspaceChunks(original));
      expect(copy.isBehind).toBe(original.isBehind);
      const future = random.below(2 ** 32);
      const [next, nextOfCopy] = [new SeededRandom(future), new SeededRandom(future)];
      for (let entry = 0; entry < 60; entry++) {
        expect(applyEntries(copy, nextOfCopy, 1)).toEqual(applyEntries(original, next, 1));
        expect(stateDigest(copy)).toBe(stateDigest(original));
        expect(copy.isBehind).toBe(original.isBehind);
      }
      expectSame(copy, original);
      // A second generation: the snapshot of a copy is the snapshot of the original.
      expect([...keyspaceChunks(copy)]).toEqual([...keyspaceChunks(original)]);
    }
  });

  test("leave access times behind: after loading they are the clock's", () => {
    const keyspace = new Keyspace(1);
    keyspace.beginEntry(1000);
    keyspace.db(0).set("k", "v");
    keyspace.beginEntry(2000);
    keyspace.beginRead(9000);
    keyspace.db(0).find("k");
    const copy = loaded(keyspaceChunks(keyspace), 1);
    expect(copy.db(0).peek("k")?.accessedMs).toBe(2000);
    expect(copy.db(0).set("new", "").accessedMs).toBe(2000);
  });

  test("read what format 1 has written", () => {
    const keyspace = new Keyspace(2);
    keyspace.beginEntry(1_700_000_000_000);
    keyspace.db(0).set("a", "\xe9t\xe9");
    keyspace.db(1).setExpiry(keyspace.db(1).set("b", 300), 1_700_000_060_000);
    const written = [
      "93a86b657973706163659501cb4278bcfe56800000030101c400",
      "93a46b65797396000001010103c40461e974e9",
      "93a46b6579739701050103cb4278bcfe6526000001cd012cc40162",
      "93a3656e649103c400",
    ];
    expect(Array.from(keyspaceChunks(keyspace), (chunk) => Buffer.from(chunk).toString("hex"))).toEqual(
      written,
    );
    expectSame(
      loaded(
        written.map((hex) => Buffer.from(hex, "hex")),
        2,
      ),
      keyspace,
    );
  });
});

describe("KeyspaceLoader refuses", () => {
  const empty = new Uint8Array();

  function snapshot(): Uint8Array[] {
    const keyspace = new Keyspace(3);
    keyspace.beginEntry(1000);
    for (let index = 0; index < 5; index++) keyspace.db(0).set(`k${index}`, index);
    keyspace.db(0).set("long", "x".repeat(600_000));
    keyspace.db(1).setExpiry(keyspace.db(1).set("b", "text"), 5000);
    return [...keyspaceChunks(keyspace)];
  }

  /** The snapshot with the parts of one chunk changed. */
  function forged(at: number, change: (parts: { kind: string; numbers: number[] }) => void): Uint8Array[] {
    const chunks = snapshot();
    const [kind, numbers, bytes] = unpackr.unpack(chunks[at] ?? empty);
    const parts = { kind, numbers };
    change(parts);
    chunks[at] = packr.pack([parts.kind, parts.numbers, bytes]);
    return chunks;
  }

  /** The chunks at `places`, their count put right. */
  function reordered(places: number[]): Uint8Array[] {
    const chunks = snapshot();
    const end = packr.pack(["end", [places.indexOf(chunks.length - 1)], empty]);
    return places.map((place) => (place === chunks.length - 1 ? end : (chunks[place] ?? empty)));
  }

  const kinds = snapshot().map((chunk) => unpackr.unpack(chunk)[0]);

  test("nothing of the snapshot that the others are made from", () => {
    expect(kinds).toEqual(["keyspace", "text", "text", "text", "keys", "keys", "end"]);
    expect(loaded(snapshot()).db(0).size).toBe(6);
  });

  const newer: readonly [what: string, chunks: Uint8Array[], message: string][] = [
    ["a newer format", forged(0, ({ numbers }) => (numbers[0] = 2)), "format 2, known up to 1"],
    ["an unknown kind", forged(4, (parts) => (parts.kind = "functions")), 'chunk of kind "functions"'],
    ["an unknown type", forged(5, ({ numbers }) => (numbers[1] = 401)), "value of form 400"],
  ];
  test.each(newer)("%s, and names it", (_what, chunks, message) => {
    const error = errorOf(() => loaded(chunks));
    expect(error).toBeInstanceOf(SnapshotFormatError);
    expect(error).toMatchObject({ code: "newer", message: `snapshot of a newer version: ${message}` });
  });

  const without = (at: number): Uint8Array[] => snapshot().toSpliced(at, 1);
  const damaged: readonly [what: string, chunks: Uint8Array[]][] = [
    ["no chunk at all", []],
    ...kinds.map((kind, at): [string, Uint8Array[]] => [
      `a snapshot without chunk ${at}, ${kind}`,
      without(at),
    ]),
    ["a chunk after the end", reordered([0, 1, 2, 3, 4, 6, 5])],
    ["the pieces of a text in another order", reordered([0, 2, 1, 3, 4, 5, 6])],
    ["a text that belongs nowhere", reordered([0, 1, 2, 3, 1, 2, 3, 4, 5, 6])],
    ["the same keys twice", snapshot().toSpliced(5, 0, snapshot()[5] ?? empty)],
    ["an empty chunk", snapshot().toSpliced(4, 1, empty)],
    ["a chunk cut short", snapshot().toSpliced(4, 1, (snapshot()[4] ?? empty).subarray(0, -1))],
    ["another value of msgpack", snapshot().toSpliced(4, 1, packr.pack({ kind: "keys" }))],
    ["a chunk with other parts", snapshot().toSpliced(4, 1, packr.pack(["keys", "numbers", "bytes"]))],
    ["a database that is not there", forged(5, ({ numbers }) => (numbers[0] = 3))],
    ["more databases than there are", forged(0, ({ numbers }) => numbers.push(0))],
    ["a sequence above the last", forged(5, ({ numbers }) => (numbers[2] = 2))],
    ["a version above the revision", forged(5, ({ numbers }) => (numbers[3] = 1000))],
    ["a deadline that is no integer", forged(5, ({ numbers }) => (numbers[4] = 0.5))],
    ["a length beyond the bytes", forged(5, ({ numbers }) => (numbers[6] = 5))],
    ["bytes that belong to nothing", forged(5, ({ numbers }) => (numbers[6] = 3))],
  ];
  test.each(damaged)("%s", (_what, chunks) => {
    expect(errorOf(() => loaded(chunks))).toMatchObject({ name: "SnapshotFormatError", code: "damaged" });
  });

  test("a name that is there twice", () => {
    const keyspace = new Keyspace(1);
    keyspace.db(0).set("aa", "");
    keyspace.db(0).set("ab", "");
    const chunks = Array.from(keyspaceChunks(keyspace), (chunk) =>
      Buffer.from(Buffer.from(chunk).latin1Slice().replace("aaab", "aaaa"), "latin1"),
    );
    expect(errorOf(() => loaded(chunks, 1))).toMatchObject({
      message: "corrupt snapshot: duplicate key",
    });
  });

  test("whatever random bytes make of it, or loads values of the right types", () => {
    const random = new SeededRandom(Number(process.env.SEED ?? 8));
    const original = snapshot();
    const rounds = sized({ quick: 400, long: 1500 });
    let refused = 0;
    for (let round = 0; round < rounds; round++) {
      const at = [0, 4, 5, 6][random.below(4)] ?? 0;
      const chunk = Buffer.from(original[at] ?? empty);
      for (let change = random.below(3); change >= 0; change--)
        chunk[random.below(chunk.length)] = random.below(256);
      let keyspace: Keyspace;
      try {
        keyspace = loaded(original.toSpliced(at, 1, chunk));
      } catch (error) {
        expect(error).toBeInstanceOf(SnapshotFormatError);
        refused += 1;
        continue;
      }
      for (const db of keyspace.databases) {
        for (const entry of db.listing.storedEntries()) {
          expect(entry.key).toBeString();
          expect(["string", "number"]).toContain(typeof entry.value);
          expect(db.peek(entry.key)?.is(entry) === true || entry.expireAtMs <= keyspace.clockMs).toBe(true);
        }
      }
    }
    expect(refused).toBeGreaterThan((rounds * 2) / 3);
  });
});

function errorOf(run: () => unknown): unknown {
  try {
    run();
  } catch (error) {
    return error;
  }
  return null;
}

/** Applies entries of random commands; returns what their clients saw. */
function applyEntries(keyspace: Keyspace, random: Random, count: number): unknown[] {
  const replies: unknown[] = [];
  for (let entry = 0; entry < count; entry++) {
    keyspace.beginEntry(keyspace.clockMs + random.below(20));
    for (let command = random.below(30); command >= 0; command--) {
      keyspace.beginCommand();
      replies.push(applyCommand(keyspace, random));
    }
  }
  return replies;
}

function applyCommand(keyspace: Keyspace, random: Random): unknown {
  const db = keyspace.db(random.below(3));
  const key = `k${random.below(2000)}`;
  const entry = db.find(key);
  const choice = random.below(1000);
  if (choice === 0) return keyspace.swap(random.below(3), random.below(3));
  if (choice === 1) return db.clear();
  if (choice < 300) return db.remove(key);
  // What a script may do: remove what chance gives it.
  if (choice < 400) return db.remove(db.listing.randomEntry(random)?.key ?? "");
  if (choice < 450)
    return db.listing.scan(random.below(db.lastSequence + 1), 5).entries.map((found) => found.key);
  if (entry === undefined || choice < 600)
    return db.set(key, choice % 2 === 0 ? choice : `v${choice}`).version;
  if (choice < 800) return db.setExpiry(entry, keyspace.clockMs + random.below(1000));
  if (choice < 900) return db.clearExpiry(entry);
  db.replaceValue(entry, `${entry.value}+`);
  entry.rawEncoded = true;
  return entry.version;
}
