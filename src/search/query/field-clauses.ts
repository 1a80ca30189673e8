// Parses what follows a field name in braces or brackets: tag lists, ranges, circles and shapes.

import { shown } from "../arguments.ts";
import { SearchError } from "../limits.ts";
import type { Scanner } from "./scanner.ts";
import {
  type Circle,
  type FieldName,
  type FieldNode,
  type Pattern,
  type QueryNode,
  shapeRelations,
} from "./syntax.ts";

const metresPerUnit: ReadonlyMap<string, number> = new Map([
  ["m", 1],
  ["km", 1000],
  ["mi", 1609.34],
  ["ft", 0.3048],
]);

const moreOperators = /\s*[!<=>]/y;

/** `@name` */
export function parseFieldName(scanner: Scanner): FieldName {
  scanner.peek();
  const { offset } = scanner;
  return { field: scanner.name("@"), offset };
}

/** After `{`. Words in a row are one tag, with a space between them. */
export function parseTags(scanner: Scanner, name: FieldName): FieldNode {
  const patterns: Pattern[] = [];
  do {
    const { offset } = scanner;
    const pattern = parseTag(scanner);
    const other = scanner.redisReading(offset, parseTag);
    patterns.push(pattern);
    if (other !== null) patterns.push(other);
  } while (scanner.peek() === "|" && scanner.take("|"));
  scanner.expect("}");
  return { ...name, kind: "tags", patterns };
}

function parseTag(scanner: Scanner): Pattern {
  const isPlain = !/["'$]/.test(scanner.peek());
  const { offset } = scanner;
  const first = scanner.pattern(true);
  if (first === null) throw scanner.syntaxError();
  if (first.kind !== "exact") return first;
  const written = isPlain ? scanner.textFrom(offset) : first.text;
  const words = [first.text];
  for (let word = scanner.value(); word !== null; word = scanner.value()) words.push(word);
  return { kind: "exact", text: words.join(" "), words: words.with(0, written) };
}

/** After `[`. */
export function parseBrackets(scanner: Scanner, name: FieldName): FieldNode {
  const relation = scanner.dialect > 1 ? shapeRelations.find((each) => scanner.takeKeyword(each)) : undefined;
  if (relation !== undefined) {
    const text = scanner.parameter();
    scanner.expect("]");
    return { ...name, kind: "shape", relation, text };
  }
  const excludesMin = scanner.take("(");
  const min = scanner.number();
  if (scanner.dialect > 1 && !excludesMin && scanner.take("]"))
    return { ...name, kind: "range", min, max: min, excludesMin, excludesMax: false };
  const excludesMax = scanner.peek() === "(" && scanner.take("(");
  const max = scanner.number();
  if (scanner.take("]")) return { ...name, kind: "range", min, max, excludesMin, excludesMax };
  if (excludesMin || excludesMax) throw scanner.syntaxError();
  const radius = scanner.number();
  const unit = scanner.value();
  if (unit === null) throw scanner.syntaxError();
  const circle = circleOf(min, max, radius, unit);
  scanner.expect("]");
  return { ...name, ...circle, kind: "circle" };
}

/** `@name >= 5` and the like, after the name; null if no operator follows. */
export function parseComparison(scanner: Scanner, name: FieldName): QueryNode | null {
  const operator = ["==", "!=", ">=", "<=", ">", "<"].find((each) => scanner.take(each));
  if (operator === undefined) return null;
  if (scanner.isStrict && scanner.isAt(moreOperators)) throw scanner.syntaxError();
  const value = scanner.number();
  const range: FieldNode = {
    ...name,
    kind: "range",
    min: operator.startsWith("<") ? -Infinity : value,
    max: operator.startsWith(">") ? Infinity : value,
    excludesMin: operator === ">",
    excludesMax: operator === "<",
  };
  return operator === "!=" ? { kind: "not", child: range } : range;
}

/** Throws SearchError for what is not on the earth. */
export function circleOf(longitude: number, latitude: number, radius: number, unit: string): Circle {
  const metres = metresPerUnit.get(unit.toLowerCase());
  if (metres === undefined)
    throw new SearchError(`SEARCH_SYNTAX Invalid GeoFilter unit. Unknown distance unit ${shown(unit)}`);
  if (Math.abs(longitude) > 180 || Math.abs(latitude) > 90)
    throw new SearchError("SEARCH_SYNTAX Invalid GeoFilter lat/lon");
  if (radius <= 0) throw new SearchError("SEARCH_SYNTAX Invalid GeoFilter radius");
  return { longitude, latitude, radiusMetres: radius * metres, radius, unit: unit.toLowerCase() };
}

/** `=>{$name: value; …}`; empty if that does not follow. */
export function takeAttributes(scanner: Scanner): (readonly [name: string, value: string])[] {
  const attributes: [string, string][] = [];
  const { offset } = scanner;
  if (!scanner.take("=>") || !scanner.take("{")) {
    scanner.offset = offset;
    return attributes;
  }
  while (!scanner.take("}")) {
    const name = scanner.name("$");
    scanner.expect(":");
    const value = scanner.value();
    if (value === null || (!scanner.take(";") && scanner.peek() !== "}")) throw scanner.syntaxError();
    attributes.push([name, value]);
  }
  return attributes;
}
