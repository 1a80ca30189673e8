// The index of each type of field.

import type { Field, Schema } from "../schema.ts";
import type { Generations } from "../storage/generations.ts";
import type { FieldIndex } from "./field-index.ts";
import { GeoIndex } from "./geo-index.ts";
import { NumericIndex } from "./numeric-index.ts";
import { ShapeIndex } from "./shape-index.ts";
import { TagIndex } from "./tag-index.ts";
import { TextIndex } from "./text-index.ts";
import { VectorFieldIndex } from "./vector-field-index.ts";

/** Null for a field that queries cannot ask for. */
export function newFieldIndex(field: Field, schema: Schema, generations: Generations): FieldIndex | null {
  // It also has the values to sort by.
  if (field.type === "NUMERIC") return new NumericIndex(field, schema.keyType);
  if (field.flags.has("NOINDEX")) return null;
  if (field.type === "TEXT") return new TextIndex(field, schema);
  if (field.type === "TAG") return new TagIndex(field);
  if (field.type === "GEOSHAPE") return new ShapeIndex(field);
  return field.type === "GEO" ? new GeoIndex(field) : new VectorFieldIndex(field, schema, generations);
}
