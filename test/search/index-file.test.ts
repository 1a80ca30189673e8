// An index that starts from its file answers as one that was built from the keys, whatever has changed since.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { corrupt, IndexFileError, piecesOf, piecesToFill } from "../../src/search/index-file.ts";
import { indexesOf } from "../../src/search/indexes.ts";
import { sized } from "../support/long-tests.ts";
import { NodeState } from "./node-state.ts";
import { expectSameAsScan, scanDocuments } from "./plain-scan.ts";
import { definitions, randomWrite } from "./random-writes.ts";
import { clusteredVectors } from "./vectors/clustered-vectors.ts";
import {
  blobOf,
  expectVectorsAsScan,
  randomVectorWrite,
  vectorDefinitions,
} from "./vectors/random-vectors.ts";

const seed = Number(process.env["SEED"] ?? 1);

/** `between` runs after each piece, as other work does. */
function fileOf({ contents, definition, name }, between = () => undefined) {
  const release = contents.generations.retain();
  contents.generations.isBeingSaved = true;
  const copies = [];
  for (const piece of Iterator.from(piecesOf(contents, { owner: "", name, definition, index: 1, term: 1 }))) {
    copies.push(Buffer.from(piece));
    between();
  }
  contents.generations.isBeingSaved = false;
  release();
  return Buffer.concat(copies);
}

function contentsOf(file) {
  const pieces = piecesToFill(file.length, () => undefined);
  for (let offset = 0, step = pieces.next(); ; step = pieces.next()) {
    if (step.done) return step.value;
    if (offset + step.value.length > file.length) throw corrupt();
    step.value.set(file.subarray(offset, (offset += step.value.length)));
  }
}

function work(node, countMax = Infinity) {
  for (const index of indexesOf(node.keyspace).all) {
    index.advance(() => 0, 1, countMax);
    index.maintainGraphs(() => 0, 1, countMax);
  }
}

test(`queries equal a scan after a start from files of any age (SEED=${seed})`, () => {
  const random = new SeededRandom(seed);
  const node = new NodeState();
  for (const definition of [...Object.values(definitions), ...vectorDefinitions("HNSW")])
    node.ask(definition);
  const write = () => {
    node.ask(random.below(3) === 0 ? randomVectorWrite(random) : randomWrite(random, 30));
    node.pass(random.below(5));
    work(node, random.below(3));
  };
  let found = 0;
  for (let round = 0; round < sized({ quick: 5, long: 300 }); round++) {
    for (let count = 0; count < 100; count++) write();
    const { all } = indexesOf(node.keyspace);
    const files = all.map((index) => fileOf(index, () => random.below(20) === 0 && write()));
    for (let count = random.below(100); count > 0; count--) write();
    for (const [at, index] of all.entries()) index.startFrom(contentsOf(files[at]));
    for (let count = random.below(10); count > 0; count--) write();
    found += expectVectorsAsScan(random, [node.ask]);
    for (const index of ["hash", "json"]) {
      const documents = scanDocuments(node.ask, index);
      for (let count = 0; count < 5; count++) found += expectSameAsScan(random, [node.ask], index, documents);
    }
  }
  expect(found).toBeGreaterThan(100);
});

test("a loaded graph needs no work, and finds the same neighbours; a changed or cut file is refused", () => {
  const node = new NodeState();
  const next = clusteredVectors(48, 10);
  node.ask(
    "FT.CREATE i SCHEMA v VECTOR HNSW 10 TYPE FLOAT32 DIM 48 DISTANCE_METRIC L2 M 4 EF_CONSTRUCTION 8".split(
      " ",
    ),
  );
  for (let at = 0; at < 2000; at++) node.ask(["HSET", `k${at}`, "v", blobOf(next())]);
  work(node);
  const queries = Array.from({ length: 20 }, () => [
    "FT.SEARCH",
    "i",
    "*=>[KNN 10 @v $q]",
    "NOCONTENT",
    "PARAMS",
    "2",
    "q",
    blobOf(next()),
    "DIALECT",
    "2",
  ]);
  const expected = queries.map(node.ask);
  const index = indexesOf(node.keyspace).named("i");
  const { changeCount } = index;
  const file = fileOf(index);
  index.startFrom(contentsOf(file));
  work(node);
  expect([index.changeCount, queries.map(node.ask)]).toEqual([changeCount, expected]);
  const random = new SeededRandom(seed);
  for (let count = 0; count < 60; count++) {
    const at = count === 0 ? file.length - 1 : random.below(count % 2 === 0 ? file.length : 600);
    const changed = Buffer.from(file);
    changed[at] ^= 1 << random.below(8);
    expect(() => contentsOf(count % 3 === 2 ? file.subarray(0, at) : changed)).toThrow(IndexFileError);
  }
});
