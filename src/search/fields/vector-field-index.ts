// A VECTOR field: turns the values of documents and the parameters of queries into vectors for a `VectorIndex`.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import type { Sliced } from "../../base/slices.ts";
import { isNumber, type Json, numericOf } from "../../values/json/json.ts";
import { badArguments, numberOf, shown } from "../arguments.ts";
import { notSupported, SearchError } from "../limits.ts";
import { listed, type MatchContext, type Matcher, nothing } from "../query/matcher.ts";
import type { FieldNode, Knn, TextNode } from "../query/syntax.ts";
import { graphDefaults, type Schema, type VectorField } from "../schema.ts";
import { type Neighbour, VectorIndex } from "../vectors/vector-index.ts";
import type { Vector } from "../vectors/vector-store.ts";
import { type FieldIndex, invalidValue } from "./field-index.ts";
import type { Image } from "../storage/image.ts";
import type { Generations } from "../storage/generations.ts";

export class VectorFieldIndex implements FieldIndex {
  readonly vectors: VectorIndex;
  readonly #field: VectorField;
  readonly #keyType: Schema["keyType"];

  constructor(field: VectorField, keyType: Schema["keyType"], generations: Generations) {
    const { algorithm, dimensions, elementType, metric, tuning } = field;
    const m = tuning.get("M") ?? graphDefaults.M;
    const efConstruction = Math.max(m, tuning.get("EF_CONSTRUCTION") ?? graphDefaults.EF_CONSTRUCTION);
    const graph = algorithm === "HNSW" ? { m, efConstruction } : null;
    this.vectors = new VectorIndex({ type: elementType, dimensions, metric }, graph, generations);
    this.#field = field;
    this.#keyType = keyType;
  }

  get bytes(): number {
    return this.vectors.memoryBytes;
  }

  get recordCount(): number {
    return this.vectors.size;
  }

  set(document: number, values: readonly Json[]): void {
    const vectors = values.map((value) => this.#vectorIn(value));
    // A write to another field of the document must not cost a change of the graph.
    if (this.vectors.has(document, vectors)) return;
    this.vectors.remove(document);
    for (const vector of vectors) this.vectors.add(document, vector);
  }

  remove(document: number): void {
    this.vectors.remove(document);
  }

  *match(node: FieldNode | TextNode, { budget, distances }: MatchContext): Sliced<Matcher> {
    if (node.kind !== "vector-range") return nothing;
    if (node.radius < 0)
      throw new SearchError(
        `Error parsing vector similarity query: negative radius (${node.radius}) given in a range query`,
      );
    for (const [name, text] of node.attributes) {
      if (name !== "EPSILON") throw notSupported(`the attribute ${shown(name)} of a range query`);
      // The search is exact, which is what the largest EPSILON asks for.
      if ((numberOf(text) ?? 0) <= 0) throw badArguments(name, "Value is outside acceptable bounds");
    }
    const found = yield* this.vectors.within(this.#queryIn(node.vector), node.radius, budget);
    if (node.distanceName !== null) distances.set(node.distanceName, found);
    return listed(found, budget);
  }

  nearest(knn: Knn, among: Matcher | null, { budget }: MatchContext): Sliced<Neighbour[]> {
    const { algorithm, tuning } = this.#field;
    let ef = tuning.get("EF_RUNTIME") ?? graphDefaults.EF_RUNTIME;
    let isExact = false;
    for (const [name, text] of knn.attributes) {
      if (name === "HYBRID_POLICY") isExact = isExactPolicy(text);
      else if (name === "EF_RUNTIME" && algorithm === "HNSW") ef = positive(name, text);
      // The graph is searched until enough documents pass the filter, so there are no batches to size.
      else if (name === "BATCH_SIZE") positive(name, text);
      else throw notSupported(`the attribute ${shown(name)} of a KNN query on a ${algorithm} field`);
    }
    return this.vectors.nearest(this.#queryIn(knn.vector), { count: knn.count, ef, among, isExact, budget });
  }

  transfer(image: Image): void {
    this.vectors.transfer(image);
  }

  #vectorIn(value: Json): Vector {
    const vector = this.#newVector();
    if (this.#keyType === "HASH" && typeof value === "string" && value.length === vector.byteLength)
      Buffer.from(vector.buffer).write(value, "latin1");
    else if (Array.isArray(value) && value.length === vector.length)
      for (let at = 0; at < value.length; at++) {
        const element = value[at]!;
        vector[at] = isNumber(element) ? Number(numericOf(element)) : NaN;
      }
    else throw invalidValue(this.#field);
    if (!isAllFinite(vector)) throw invalidValue(this.#field);
    return vector;
  }

  #queryIn(bytes: string): Vector {
    const vector = this.#newVector();
    if (bytes.length !== vector.byteLength)
      throw new SearchError(
        `Error parsing vector similarity query: query vector blob size (${bytes.length}) does not match index's expected size (${vector.byteLength}).`,
      );
    Buffer.from(vector.buffer).write(bytes, "latin1");
    if (isAllFinite(vector)) return vector;
    throw new SearchError(
      "Error parsing vector similarity query: the query vector has an infinite or NaN element",
    );
  }

  #newVector(): Vector {
    const { dimensions, elementType } = this.#field;
    return elementType === "FLOAT32" ? new Float32Array(dimensions) : new Float64Array(dimensions);
  }
}

function isAllFinite(vector: Vector): boolean {
  for (let at = 0; at < vector.length; at++) if (!Number.isFinite(vector[at])) return false;
  return true;
}

function positive(name: string, text: string): number {
  const value = parseSafeInteger(text);
  if (value === null || value < 1) throw badArguments(name, "Value is outside acceptable bounds");
  return value;
}

function isExactPolicy(text: string): boolean {
  const policy = text.toUpperCase();
  if (policy !== "ADHOC_BF" && policy !== "BATCHES") throw notSupported(`HYBRID_POLICY ${shown(text)}`);
  return policy === "ADHOC_BF";
}
