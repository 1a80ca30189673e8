// A VECTOR field: turns the values of documents and the parameters of queries into vectors for a `VectorIndex`.

import type { Budget } from "../../base/budget.ts";
import type { Sliced } from "../../base/slices.ts";
import { isNumber, type Json, numericOf } from "../../values/json/json.ts";
import { shown } from "../arguments.ts";
import { SearchError } from "../limits.ts";
import { listed, type MatchContext, type Matcher, nothing } from "../query/matcher.ts";
import type { FieldNode, Knn, TextNode } from "../query/syntax.ts";
import { invalidOption, vectorQueryError } from "../query/vector-clauses.ts";
import type { Schema } from "../schema.ts";
import type { Generations } from "../storage/generations.ts";
import type { Image } from "../storage/image.ts";
import { elementTypes, type Vector } from "../vectors/element-types.ts";
import { graphDefaults, type VectorField } from "../vectors/vector-field.ts";
import { type Neighbour, VectorIndex } from "../vectors/vector-index.ts";
import { type FieldIndex, invalidValue } from "./field-index.ts";

/** For the blob that is being read. */
const blob = { bytes: Buffer.alloc(0), view: new DataView(new ArrayBuffer(0)) };

export class VectorFieldIndex implements FieldIndex {
  readonly vectors: VectorIndex;
  readonly #field: VectorField;
  readonly #schema: Schema;

  constructor(field: VectorField, schema: Schema, generations: Generations) {
    const { algorithm, dimensions, elementType, metric, tuning } = field;
    const m = tuning.get("M") ?? graphDefaults.M;
    const efConstruction = Math.max(m, tuning.get("EF_CONSTRUCTION") ?? graphDefaults.EF_CONSTRUCTION);
    const graph = algorithm === "HNSW" ? { m, efConstruction } : null;
    this.vectors = new VectorIndex({ type: elementType, dimensions, metric }, graph, generations);
    this.#field = field;
    this.#schema = schema;
  }

  get bytes(): number {
    return this.vectors.memoryBytes;
  }

  get recordCount(): number {
    return this.vectors.size;
  }

  *set(document: number, values: readonly Json[], budget: Budget): Sliced {
    const { vectors } = this;
    const only = values.length === 1 ? this.#vectorIn(values[0]!) : null;
    const vectorAt = (at: number): Vector => {
      budget.spend(100 + 4 * this.#field.dimensions);
      return only ?? this.#vectorIn(values[at]!);
    };
    // A write to another field of the document must not cost a change of the graph.
    if (yield* vectors.has(document, values.length, vectorAt, budget)) return;
    yield* vectors.remove(document, budget);
    for (let at = 0; at < values.length; at++) {
      vectors.add(document, vectorAt(at), budget);
      if (budget.isSliceOver) yield;
    }
  }

  remove(document: number, budget: Budget): Sliced {
    return this.vectors.remove(document, budget);
  }

  *match(node: FieldNode | TextNode, context: MatchContext): Sliced<Matcher> {
    if (node.kind !== "vector-range") return nothing;
    const { budget, distances } = context;
    const query = this.#queryIn(node.vector);
    if (node.radius < 0) throw vectorQueryError(`negative radius (${node.radius}) given in a range query`);
    if (node.distanceName !== null) this.#checkName(node.distanceName, context);
    const found = yield* this.vectors.within(query, node.radius, budget);
    if (node.distanceName !== null) distances.set(node.distanceName, found);
    return listed(found, budget);
  }

  nearest(knn: Knn, among: Matcher | null, context: MatchContext): Sliced<Neighbour[]> {
    const { algorithm, tuning } = this.#field;
    const { count, options } = knn;
    const query = this.#queryIn(knn.vector);
    if (options.ef !== null && algorithm !== "HNSW") throw invalidOption();
    this.#checkName(knn.distanceName!, context);
    const ef = options.ef ?? tuning.get("EF_RUNTIME") ?? graphDefaults.EF_RUNTIME;
    return this.vectors.nearest(query, {
      count,
      ef,
      among,
      isExact: options.isExact,
      budget: context.budget,
    });
  }

  transfer(image: Image): void {
    this.vectors.transfer(image);
  }

  #checkName(name: string, { distances, isStrict }: MatchContext): void {
    if (!isStrict) return;
    if (this.#schema.fields.has(name))
      throw new SearchError(`SEARCH_INDEX_EXISTS Property \`${shown(name)}\` already exists in schema`);
    if (distances.has(name))
      throw new SearchError(`SEARCH_FIELD_DUP Property \`${shown(name)}\` specified more than once`);
  }

  get #blobBytes(): number {
    return this.#field.dimensions * elementTypes[this.#field.elementType].bytes;
  }

  #vectorIn(value: Json): Vector {
    const { dimensions, elementType } = this.#field;
    let vector: Vector | null = null;
    if (this.#schema.keyType === "HASH" && typeof value === "string") {
      if (value.length !== this.#blobBytes)
        throw new SearchError(
          `SEARCH_VECTOR_BLOB_SIZE_MISMATCH Could not add vector with blob size ${value.length} (expected size ${this.#blobBytes})`,
        );
      vector = this.#decoded(value);
    } else if (Array.isArray(value)) {
      if (value.length !== dimensions)
        throw new SearchError(
          `SEARCH_VECTOR_LEN_BAD Invalid vector length. Expected ${dimensions}, got ${value.length}`,
        );
      const { nearest } = elementTypes[elementType];
      vector = this.#newVector();
      for (let at = 0; at < dimensions; at++) {
        const element = value[at]!;
        vector[at] = isNumber(element) ? nearest(Number(numericOf(element))) : NaN;
        if (!Number.isFinite(vector[at]))
          throw new SearchError(`SEARCH_GENERIC Invalid vector element at index ${at}`);
      }
    }
    if (vector === null) throw invalidValue(this.#field);
    return vector;
  }

  #queryIn(bytes: string): Vector {
    if (bytes.length !== this.#blobBytes)
      throw vectorQueryError(
        `query vector blob size (${bytes.length}) does not match index's expected size (${this.#blobBytes}).`,
      );
    const vector = this.#decoded(bytes);
    if (vector === null) throw vectorQueryError("the query vector has an infinite or NaN element");
    return vector;
  }

  #newVector(): Vector {
    const { dimensions, elementType } = this.#field;
    return elementType === "FLOAT64" ? new Float64Array(dimensions) : new Float32Array(dimensions);
  }

  /** Null unless all elements are finite. */
  #decoded(text: string): Vector | null {
    const { bytes, get } = elementTypes[this.#field.elementType];
    if (blob.bytes.length < text.length) {
      blob.bytes = Buffer.from(new ArrayBuffer(text.length));
      blob.view = new DataView(blob.bytes.buffer);
    }
    blob.bytes.write(text, "latin1");
    const { view } = blob;
    const vector = this.#newVector();
    for (let at = 0; at < vector.length; at++) {
      const element = get(view, at * bytes);
      if (!Number.isFinite(element)) return null;
      vector[at] = element;
    }
    return vector;
  }
}
