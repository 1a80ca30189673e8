// A GEOSHAPE field. A query compares its bounds with those of every document, and then the shapes of the documents that are left.

import { assert } from "../../base/assert.ts";
import type { Budget } from "../../base/budget.ts";
import { type Sliced, unsliced } from "../../base/slices.ts";
import type { Json } from "../../values/json/json.ts";
import { SearchError } from "../limits.ts";
import type { MatchContext, Matcher } from "../query/matcher.ts";
import type { FieldNode } from "../query/syntax.ts";
import type { ShapeField } from "../schema.ts";
import { intersects, isWithin, mayMeet } from "../shapes/relations.ts";
import { type Bounds, ringOf, type Shape, shapeOf, surfaceFor } from "../shapes/shape.ts";
import type { Edge, Point } from "../shapes/surface.ts";
import { ShapeError } from "../shapes/wkt.ts";
import { FloatColumn, IntColumn } from "../storage/columns.ts";
import type { Image } from "../storage/image.ts";
import { Runs } from "../storage/runs.ts";
import { type FieldIndex, invalidValue } from "./field-index.ts";

/** A document has one shape, as a run of places: its centre, and then the corners. */
export class ShapeIndex implements FieldIndex {
  recordCount = 0;
  readonly #field: ShapeField;
  /** By place: the number of corners, at the first one of each ring. */
  readonly #cornerCounts = new IntColumn();
  readonly #runs = new Runs(this.#cornerCounts);
  /** Three for each place. */
  readonly #coordinates = new FloatColumn();
  /** By document. */
  readonly #radii = new FloatColumn();

  constructor(field: ShapeField) {
    this.#field = field;
  }

  get bytes(): number {
    return this.#cornerCounts.bytes + this.#runs.bytes + this.#coordinates.bytes + this.#radii.bytes;
  }

  /** The limits of a shape bound its time, so it has no pauses. */
  set(document: number, values: readonly Json[], budget: Budget): Sliced {
    const [text] = values;
    if (Array.isArray(text) || values.length > 1)
      throw new SearchError(
        "SEARCH_JSON_TYPE_INVALID Invalid JSON type: Array type cannot represent GEOMETRY field",
      );
    if (typeof text !== "string") throw invalidValue(this.#field);
    const { centre, radius, rings } = this.#shapeOf(text, "SEARCH_VALUE_BAD Error indexing geoshape");
    if (this.#runs.lengthOf(document) === 0) this.recordCount++;
    let place = this.#runs.resize(
      document,
      rings.reduce((count, { length }) => count + length, 1),
    );
    this.#radii.set(document, radius);
    this.#setPoint(place++, centre);
    for (const ring of rings) {
      this.#cornerCounts.set(place, ring.length);
      for (const [corner] of ring) this.#setPoint(place++, corner);
    }
    budget.spend(500 * this.#runs.lengthOf(document));
    return unsliced(undefined);
  }

  remove(document: number): Sliced {
    if (this.#runs.lengthOf(document) > 0) this.recordCount--;
    this.#runs.resize(document, 0);
    return unsliced(undefined);
  }

  *match(node: FieldNode, { budget, idLimit }: MatchContext): Sliced<Matcher> {
    assert(node.kind === "shape", "a shape for a GEOSHAPE field");
    const { relation } = node;
    const query = this.#shapeOf(node.text, "SEARCH_VALUE_BAD Error querying geoshape index");
    budget.reserve(idLimit);
    const isMatch = new Uint8Array(idLimit);
    let count = 0;
    budget.spend(20 * node.text.length);
    for (let document = 1; document < idLimit; document++) {
      budget.spend(8);
      if (budget.isSliceOver) yield;
      if (this.#runs.lengthOf(document) === 0) continue;
      const bounds = {
        centre: this.#pointAt(this.#runs.startOf(document)),
        radius: this.#radii.get(document),
      };
      const surface = surfaceFor(this.#field.system, bounds, query);
      let holds = false;
      if (mayMeet(bounds, query, surface)) {
        budget.spend(30 + 10 * this.#runs.lengthOf(document));
        const shape = this.#storedShape(document, bounds);
        if (relation === "WITHIN") holds = yield* isWithin(shape, query, surface, budget);
        else if (relation === "CONTAINS") holds = yield* isWithin(query, shape, surface, budget);
        else holds = yield* intersects(shape, query, surface, budget);
      }
      count += isMatch[document] = Number(holds !== (relation === "DISJOINT"));
    }
    return {
      estimate: count,
      *forEach(visit) {
        for (let document = isMatch.indexOf(1); document >= 0; document = isMatch.indexOf(1, document + 1)) {
          budget.spend(4);
          visit(document);
          if (budget.isSliceOver) yield;
        }
      },
      has: (document) => isMatch[document] === 1,
    };
  }

  transfer(image: Image): void {
    for (const part of [this.#cornerCounts, this.#runs, this.#coordinates, this.#radii]) part.transfer(image);
    this.recordCount = image.number(this.recordCount);
  }

  #shapeOf(text: string, errorStart: string): Shape {
    try {
      return shapeOf(text, this.#field.system);
    } catch (error) {
      throw error instanceof ShapeError ? new SearchError(`${errorStart}: ${error.message}`) : error;
    }
  }

  #storedShape(document: number, { centre, radius }: Bounds): Shape {
    const start = this.#runs.startOf(document);
    const rings: Edge[][] = [];
    for (let place = start + 1; place < start + this.#runs.lengthOf(document);)
      rings.push(ringOf(Array.from({ length: this.#cornerCounts.get(place) }, () => this.#pointAt(place++))));
    return { centre, radius, rings };
  }

  #pointAt(place: number): Point {
    const all = this.#coordinates;
    return { x: all.get(3 * place), y: all.get(3 * place + 1), z: all.get(3 * place + 2) };
  }

  #setPoint(place: number, { x, y, z }: Point): void {
    for (const [at, value] of [x, y, z].entries()) this.#coordinates.set(3 * place + at, value);
  }
}
