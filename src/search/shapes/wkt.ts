// Reads a POINT or a POLYGON in the well-known text format. As in Redis, commas are optional, and a missing second coordinate is 0.

import { numberOf, shown } from "../arguments.ts";
import { SearchError, shapeLimits } from "../limits.ts";

export type Position = readonly [x: number, y: number];

/** A point has one ring with one position. The first ring of a polygon is its outline, and the others are holes. */
export interface Geometry {
  readonly isPoint: boolean;
  readonly rings: readonly (readonly Position[])[];
}

/** A text that is no valid shape. The message is the rest of an error reply. */
export class ShapeError extends SearchError {}

const tokenPattern = /\s*([(),]|[^\s(),]*)/y;

/** Throws ShapeError. */
export function parseGeometry(text: string): Geometry {
  const tokens = new Tokens(text);
  const type = /^POI/i.test(tokens.next) ? "POINT" : /^POL/i.test(tokens.next) ? "POLYGON" : null;
  if (type === null) throw new ShapeError("unknown geometry type");
  if (!tokens.take(type)) throw new ShapeError(`Should start with '${type}'`);
  tokens.expect("(");
  const rings: Position[][] = type === "POINT" ? [[tokens.position()]] : [];
  while (type === "POLYGON" && tokens.next !== ")") {
    const ring: Position[] = [];
    if (rings.push(ring) > shapeLimits.ringsMax)
      throw new ShapeError(`a polygon is limited to ${shapeLimits.ringsMax} rings`);
    for (tokens.expect("("); !tokens.take(")"); tokens.take(",")) ring.push(tokens.position());
    tokens.take(",");
  }
  tokens.expect(")");
  if (tokens.next !== "") throw new ShapeError(`Too many tokens at '${shown(tokens.next)}'`);
  return { isPoint: type === "POINT", rings };
}

class Tokens {
  /** "" at the end. */
  next = "";
  readonly #text: string;
  #end = 0;
  #positionCount = 0;

  constructor(text: string) {
    this.#text = text;
    this.#advance();
  }

  take(token: string): boolean {
    const isNext = this.next.length === token.length && this.next.toUpperCase() === token;
    if (isNext) this.#advance();
    return isNext;
  }

  expect(token: string): void {
    if (!this.take(token)) throw new ShapeError(`Expected '${token}' at '${shown(this.next)}'`);
  }

  position(): Position {
    if (++this.#positionCount > shapeLimits.pointsMax)
      throw new ShapeError(`a polygon is limited to ${shapeLimits.pointsMax} points`);
    return [this.#coordinate(), this.next === "," || this.next === ")" ? 0 : this.#coordinate()];
  }

  #coordinate(): number {
    const value = numberOf(this.next);
    if (value === null) throw new ShapeError(`bad lexical cast: '${shown(this.next)}' is no number`);
    if (Math.abs(value) > shapeLimits.coordinateMax)
      throw new ShapeError(`a coordinate is limited to ${shapeLimits.coordinateMax}`);
    this.#advance();
    return value;
  }

  #advance(): void {
    tokenPattern.lastIndex = this.#end;
    this.next = tokenPattern.exec(this.#text)![1]!;
    this.#end = tokenPattern.lastIndex;
  }
}
