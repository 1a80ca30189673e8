// GEO fields: positions in the order of their latitudes. A query measures the distance to each position in the circle's band of latitudes.

import { assert } from "../../base/assert.ts";
import type { Budget } from "../../base/budget.ts";
import { type Sliced, unsliced } from "../../base/slices.ts";
import type { Json } from "../../values/json/json.ts";
import { numberOf } from "../arguments.ts";
import { SearchError } from "../limits.ts";
import type { MatchContext, Matcher } from "../query/matcher.ts";
import type { FieldNode } from "../query/syntax.ts";
import type { Field } from "../schema.ts";
import { earthRadiusMetres, metresBetween, radiansPerDegree } from "../shapes/surface.ts";
import { FloatColumn } from "../storage/columns.ts";
import { OrderedNumbers } from "../storage/ordered-numbers.ts";
import { elementsOf, type FieldIndex, invalidValue } from "./field-index.ts";
import { rangeMatcher } from "./numeric-index.ts";
import type { Image } from "../storage/image.ts";

const latitudeMax = 85.05112878;
const positionBytesMax = 128;

/** A position is the text `longitude,latitude`. */
export class GeoIndex implements FieldIndex {
  readonly #latitudes = new OrderedNumbers();
  /** By the entries of the latitudes. */
  readonly #longitudes = new FloatColumn();
  readonly #field: Field;

  constructor(field: Field) {
    this.#field = field;
  }

  get bytes(): number {
    return this.#latitudes.bytes + this.#longitudes.bytes;
  }

  get recordCount(): number {
    return this.#latitudes.count;
  }

  *set(document: number, values: readonly Json[], budget: Budget): Sliced {
    const longitudes: number[] = [];
    const latitudes: number[] = [];
    for (const value of elementsOf(values)) {
      if (typeof value !== "string") throw invalidValue(this.#field, values, value);
      if (value.length > positionBytesMax)
        throw new SearchError(`SEARCH_PARSE_ARGS Geo string cannot be longer than ${positionBytesMax} bytes`);
      const parts = value.trim().split(/ *[, ] */);
      const [longitude = null, latitude = null] = parts.length === 2 ? parts.map(numberOf) : [];
      if (longitude === null || latitude === null)
        throw new SearchError("SEARCH_PARSE_ARGS Invalid geo string");
      if (Math.abs(longitude) > 180 || Math.abs(latitude) > latitudeMax)
        throw new SearchError(
          `SEARCH_GEO_COORDINATES_INVALID Invalid geo coordinates: ${longitude.toFixed(6)}, ${latitude.toFixed(6)}`,
        );
      longitudes.push(longitude);
      latitudes.push(latitude);
      budget.spend(150);
      if (budget.isSliceOver) yield;
    }
    const start = yield* this.#latitudes.set(document, latitudes, budget);
    for (let at = 0; at < longitudes.length; at++) {
      this.#longitudes.set(start + at, longitudes[at]!);
      budget.spend(2);
      if (budget.isSliceOver) yield;
    }
  }

  remove(document: number, budget: Budget): Sliced<unknown> {
    return this.#latitudes.set(document, [], budget);
  }

  match(node: FieldNode, context: MatchContext): Sliced<Matcher> {
    assert(node.kind === "circle", "a circle for a GEO field");
    // A little more, so that rounding leaves the decision to the distance.
    const degrees = node.radiusMetres / earthRadiusMetres / radiansPerDegree + 1e-9;
    const band = {
      min: node.latitude - degrees,
      max: node.latitude + degrees,
      excludesMin: false,
      excludesMax: false,
    };
    const isInside = (entry: number): boolean =>
      metresBetween(node, this.#longitudes.get(entry), this.#latitudes.values.get(entry)) <=
      node.radiusMetres;
    return unsliced(rangeMatcher(this.#latitudes, band, isInside, context));
  }

  transfer(image: Image): void {
    this.#latitudes.transfer(image);
    this.#longitudes.transfer(image);
  }
}
