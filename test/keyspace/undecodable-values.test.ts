// Loading a snapshot around values that cannot be decoded.

import { expect, test } from "bun:test";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { keyspaceChunks, snapshotLoader, stateDigest } from "../../src/keyspace/snapshots/snapshot.ts";
import { recordOf, typeRecords } from "../../src/values/table.ts";
import { InProcessTarget } from "../differential/targets/in-process-target.ts";

const words = (length, make) => Array.from({ length }, (_, at) => make(at)).join(" ");
const many = 5000;
/** Every form and encoding; the large ones take several chunks. */
const lines = [
  "SET text v",
  "RPUSH list a b",
  `RPUSH long-list ${words(many, (at) => `${"e".repeat(40)}${at}`)} ${"x".repeat(70_000)}`,
  "SADD integers 1 2",
  "SADD set a b",
  `SADD large-set ${words(many, (at) => `m${at}`)}`,
  "HSET hash f v",
  "HSET hash-with-ttl f v g w",
  "HPEXPIREAT hash-with-ttl 4000000000000 FIELDS 1 f",
  `HSET large-hash ${words(many, (at) => `f${at} value`)}`,
  "ZADD ranks 1 a",
  `ZADD large-ranks inf a -0 b ${words(many, (at) => `${at / 3} m${at}`)}`,
  ...["stream", "extended"].flatMap((key) => [
    `XADD ${key} 1-1 f ${"v".repeat(5000)}`,
    `XADD ${key} 2-1 f v`,
    `XGROUP CREATE ${key} g 0`,
    `XREADGROUP GROUP g c COUNT 2 STREAMS ${key} >`,
  ]),
  "XADD extended IDMP producer one * f 1",
  'JSON.SET document $ {"a":[1]}',
  `JSON.SET large-document $ [${words(4 * many, (at) => `${at},`).replaceAll(" ", "")}0]`,
  "BF.INSERT filter CAPACITY 1 ITEMS a b",
  "BF.RESERVE large-filter 0.01 200000",
  "CF.INSERT cuckoo CAPACITY 4 ITEMS a b c d e",
  "CMS.INITBYDIM counts 10000 2",
  "TOPK.RESERVE top 3",
  "TOPK.ADD top a b",
  "TS.ADD series 1 1 LABELS a b",
  "TS.CREATE compacted",
  "TS.CREATERULE series compacted AGGREGATION twa 5",
  "TS.MADD series 4 2 series 9 0.3",
  "TDIGEST.CREATE digest",
  "TDIGEST.ADD digest 1 2.5",
  "FT.SUGADD suggestions a 1 PAYLOAD p",
  "FT.SUGADD suggestions B 2",
  "SET last v",
];

function filled() {
  const target = new InProcessTarget();
  for (const line of lines) expect(target.run(line.split(" "))).not.toStartWith("-");
  return target;
}

function loadDropping(chunks) {
  const keyspace = new Keyspace(databaseCount);
  const loader = snapshotLoader(keyspace);
  loader.dropped = [];
  for (const chunk of chunks) loader.load(chunk);
  loader.finish();
  return { keyspace, dropped: loader.dropped };
}

test("the layout of every form agrees with its reader", () => {
  const { keyspace } = filled();
  const values = lines.flatMap((line) => keyspace.db(0).peek(line.split(" ")[1])?.value ?? []);
  const forms = values.map((value) => String(recordOf(value).snapshot.formOf(value)));
  expect(forms).toEqual(
    expect.arrayContaining(typeRecords.flatMap(({ snapshot }) => Object.keys(snapshot.readers))),
  );
  const loaded = loadDropping(keyspaceChunks(keyspace));
  expect(loaded.dropped).toEqual([]);
  expect(stateDigest(loaded.keyspace)).toBe(stateDigest(keyspace));
});

test("values that cannot be decoded are left out with all their bytes, and all other keys are loaded", () => {
  const { keyspace: original } = filled();
  const chunks = Array.from(keyspaceChunks(original), (chunk) => Buffer.from(chunk));
  for (const [before, after] of [
    ["f2001value", "f2000value"],
    ["12345,", "12345]"],
  ]) {
    const chunk = chunks.find((each) => each.includes(before));
    chunk.write(after, chunk.indexOf(before));
  }
  const { keyspace, dropped } = loadDropping(chunks);
  expect(dropped.map(({ key }) => key)).toEqual(["large-hash", "large-document"]);
  expect(dropped[0].problem).toContain('a field is there twice (key "large-hash" of database 0)');
  expect(dropped[0].items).toHaveLength(2 * many + 2);
  expect(keyspace.db(0).size).toBe(original.db(0).size - 2);
  expect(keyspace.db(0).peek("last").value).toBe("v");
});
