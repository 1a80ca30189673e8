// The format and the names of an archive's objects, and what follows from a listing.

import { expect, test } from "bun:test";
import { createHmac } from "node:crypto";
import { ArchiveError } from "../../src/archive/archive-error.ts";
import { Catalog } from "../../src/archive/catalog.ts";
import { noKey, parseKeyRing, seal, unseal } from "../../src/archive/envelope.ts";
import { mergeGroups } from "../../src/archive/merging.ts";
import { folderName, gapName, logName, snapshotName, startName } from "../../src/archive/object-names.ts";
import { archiveExitStatuses } from "../../src/cli/failures.ts";
import { fillRandom } from "../../src/platform/system-random.ts";

const contents = Buffer.from("the contents of an object");
const keys = parseKeyRing(`# a comment\n${"ab".repeat(32)}\r\n${"CD".repeat(32)}\n`, "keys");
const sealed = (key) =>
  seal("a/b", { bytes: Bun.zstdCompressSync(contents), sizeBytes: contents.length }, key, fillRandom);

function codeOf(action) {
  try {
    action();
    return null;
  } catch (error) {
    if (!(error instanceof ArchiveError)) throw error;
    return error.code;
  }
}

test.each([noKey, ...keys])(
  "unseal() finds every changed byte, truncation and rename, with key $id",
  (key) => {
    const object = sealed(key);
    const ring = [...keys, noKey];
    expect(Buffer.from(unseal("a/b", object, ring, "x"))).toEqual(contents);
    expect(codeOf(() => unseal("a/c", object, ring, "x"))).toBe("CORRUPT");
    for (let at = 0; at < object.length; at++) {
      expect(codeOf(() => unseal("a/b", object.with(at, object[at] ^ 4), ring, "x"))).toBe("CORRUPT");
      expect(codeOf(() => unseal("a/b", object.subarray(0, at), ring, "x"))).toBe("CORRUPT");
    }
  },
);

test("unseal() refuses a forged object whose checksum is right", () => {
  const object = Buffer.from(sealed(keys[0]));
  const checksum = (name) =>
    Bun.hash.crc32(Buffer.concat([Buffer.from(name), object.subarray(0, 36), object.subarray(40)]));
  object.writeUInt32LE(checksum("a/c"), 36);
  expect(() => unseal("a/c", object, keys, "x")).toThrow("fails authentication");
  expect(codeOf(() => unseal("a/b", sealed(noKey), keys, "x"))).toBe("WRONG_KEY");
  expect(codeOf(() => unseal("a/b", sealed(keys[1]), [keys[0]], "x"))).toBe("WRONG_KEY");
});

test("seal() never repeats a nonce", () => {
  expect(sealed(keys[0]).subarray(24, 36)).not.toEqual(sealed(keys[0]).subarray(24, 36));
});

test("parseKeyRing() names a bad line without quoting it", () => {
  expect(() => parseKeyRing("none\nsecret\n", "keys")).toThrow(
    /^line 2 of keys is not a key\. A key is 64 hex digits/,
  );
  expect(() => parseKeyRing("\n", "keys")).toThrow("contains no key");
});

test("folderName() keeps any id within its folder", () => {
  expect(folderName("../a b!")).toBe("!2e!2e!2fa!20b!21");
});

const log = (first, last, stampMs = last, sizeBytes = 100) => ({
  first,
  last,
  stampMs,
  crc: 7,
  sizeBytes,
  hasSkip: false,
});
const snapshot = (last) => ({ last, stampMs: last, crc: 7, sizeBytes: 1, uploadId: "ab", keyId: noKey.id });

test("Catalog finds chains through overlapping objects, and the holes between them", () => {
  const logs = [log(6, 9), log(8, 12), log(10, 11), log(13, 20), log(31, 40), log(46, 50)];
  const names = [
    ...logs.map(logName),
    gapName({ first: 21, last: 30 }),
    ...[5, 15, 33].map((last) => snapshotName(snapshot(last))),
  ];
  const catalog = Catalog.of([...names, "log/README"]);
  expect(catalog.redundant).toEqual([log(10, 11)]);
  expect(catalog.chains.map(({ start, end }) => [start.last, end.last])).toEqual([
    [5, 20],
    [33, 40],
  ]);
  expect([19, 20, 40, 50].map((index) => catalog.holeAfter(index))).toEqual([
    null,
    { first: 21, last: 30 },
    { first: 41, last: 45 },
    null,
  ]);
  expect([21, 41].map((index) => catalog.isRecordedGap(index))).toEqual([true, false]);
  expect(catalog.lastIndex).toBe(50);
});

test("Catalog takes a hole before the start of a later leader for recorded, and none after it", () => {
  const logs = [log(1, 17), log(21, 30), log(41, 50)];
  const catalog = Catalog.of([...logs.map(logName), startName(20), snapshotName(snapshot(15))]);
  expect([18, 20, 31].map((index) => catalog.isRecordedGap(index))).toEqual([true, true, false]);
  expect(Catalog.of([startName(20)]).lastIndex).toBe(20);
});

test("mergeGroups() leaves a day of writes in fewer than 150 objects", () => {
  let logs = [];
  let mostCount = 0;
  for (let second = 1; second <= 86_400; second++) {
    logs.push(log(second, second, 1000 * second));
    if (second % 60 !== 0) continue;
    mostCount = Math.max(mostCount, logs.length);
    const merged = mergeGroups(logs, 1000 * second, 60_000).map((group) =>
      log(
        group[0].first,
        group.at(-1).last,
        group.at(-1).stampMs,
        group.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
      ),
    );
    logs = new Catalog([], logs.concat(merged), []).logs;
  }
  expect(mostCount).toBeLessThan(150);
  expect(new Catalog([snapshot(0)], logs, []).chains[0].end.last).toBe(86_400);
});

test("mergeGroups() leaves large objects alone, and does not reach over a hole", () => {
  const logs = [log(1, 1), log(2, 2), log(3, 3, 3, 2e6), log(4, 4), log(6, 6), log(7, 7)];
  expect(mergeGroups(logs, 1e9, 60_000)).toEqual([logs.slice(0, 2), logs.slice(4)]);
});

test("a key's id is the one that the documented openssl command prints", () => {
  const hmac = createHmac("sha256", Buffer.from("ab".repeat(32), "hex")).update("vlot archive key id");
  expect(keys[0].id).toBe(hmac.digest("hex").slice(0, 16));
});

test("unseal() refuses an object of a newer format", () => {
  const object = Buffer.from(sealed(noKey));
  object.writeUInt32LE(2, 8);
  object.writeUInt32LE(
    Bun.hash.crc32(Buffer.concat([Buffer.from("a/b"), object.subarray(0, 36), object.subarray(40)])),
    36,
  );
  expect(archiveExitStatuses[codeOf(() => unseal("a/b", object, [noKey], "x"))]).toBe(3);
});
