// Where to search: the members of an area are among those of up to nine cells, the one around the centre and its neighbours,
// with cells just large enough. Each cell is one range of scores. Redis' order of the cells is the order in which members are
// found, and so that of a reply nobody asked to sort.

import { degreesEast, degreesNorth, distance, distanceNorth } from "./distance.ts";
import {
  type Cell,
  cellAt,
  cellStart,
  halvingsMax,
  interleaved,
  latitudeMax,
  longitudeMax,
  type Position,
} from "./geohash.ts";
import { type Bounds, encloses, type PolygonArea } from "./polygon.ts";

export type SearchArea = CentredArea | PolygonArea;

/** A circle or a box that follows the meridians; lengths in metres. */
export interface CentredArea {
  readonly kind: "circle" | "box";
  readonly centre: Position;
  /** From the centre to the edge, east and north; in a circle both are the radius. */
  readonly halfWidth: number;
  readonly halfHeight: number;
  /** From the centre to the farthest point. */
  readonly radius: number;
}

/** Scores in `[from, to)`. */
export interface ScoreRange {
  readonly from: number;
  readonly to: number;
}

/** Half the length of the equator on the map, in metres. */
const halfEquator = 20037726.37;

/** How many columns and rows to go. */
interface Direction {
  readonly east: number;
  readonly north: number;
}

/** As Redis goes through them. */
const neighbours: readonly Direction[] = [
  { east: 0, north: 1 },
  { east: 0, north: -1 },
  { east: 1, north: 0 },
  { east: -1, north: 0 },
  { east: 1, north: 1 },
  { east: -1, north: 1 },
  { east: 1, north: -1 },
  { east: -1, north: -1 },
];

/** How far `position` is from the centre; null if it is outside. */
export function distanceInside(area: SearchArea, position: Position): number | null {
  const { centre } = area;
  if (area.kind === "polygon") return encloses(area, position) ? distance(centre, position) : null;
  if (area.kind === "box") {
    if (distanceNorth(position.latitude, centre.latitude) > area.halfHeight) return null;
    const beside = { longitude: centre.longitude, latitude: position.latitude };
    if (distance(position, beside) > area.halfWidth) return null;
    return distance(centre, position);
  }
  const metres = distance(centre, position);
  return metres > area.radius ? null : metres;
}

/** The ranges of scores in which all members of the area are, in the order to search them. */
export function rangesOf(area: SearchArea): ScoreRange[] {
  const centre = area.kind === "polygon" ? onTheMap(area.centre) : area.centre;
  let halvings = halvingsFor(area);
  // Cells of half the world: the neighbours are all there is.
  const bounds = halvings === 1 ? null : area.kind === "polygon" ? area.bounds : boundsOf(area);
  if (bounds !== null && !neighboursCover(bounds, centre, halvings)) halvings -= 1;
  const cell = cellAt(centre, halvings);
  const ranges = [rangeOf(cell, halvings)];
  for (const direction of neighbours) {
    if (bounds !== null && halvings > 1 && isNeedless(bounds, cell, halvings, direction)) continue;
    const range = rangeOf(neighbourOf(cell, halvings, direction), halvings);
    // Where two cells go around the earth or from pole to pole, both neighbours are the same one.
    if (range.from !== ranges.at(-1)?.from) ranges.push(range);
  }
  return ranges;
}

/** The centre of a polygon may lie nearer to a pole than any of its vertices. */
function onTheMap({ longitude, latitude }: Position): Position {
  const limit = latitudeMax - 1e-7;
  return { longitude, latitude: Math.max(-limit, Math.min(limit, latitude)) };
}

/** How often to halve the world so that a cell is about as large as the area. */
function halvingsFor({ radius, centre }: SearchArea): number {
  if (radius === 0) return halvingsMax;
  let halvings = -1;
  for (let metres = radius; metres < halfEquator; metres *= 2) halvings += 1;
  // Towards the poles, cells are narrower.
  const latitude = Math.abs(centre.latitude);
  if (latitude > 66) halvings -= 1;
  if (latitude > 80) halvings -= 1;
  return Math.min(halvingsMax, Math.max(1, halvings));
}

function boundsOf({ centre, halfWidth, halfHeight }: CentredArea): Bounds {
  const { longitude, latitude } = centre;
  const up = degreesNorth(halfHeight);
  // A box is widest, in degrees, on its side towards the pole.
  const aside = degreesEast(halfWidth, latitude < 0 ? latitude - up : latitude + up);
  return {
    west: longitude - aside,
    east: longitude + aside,
    south: latitude - up,
    north: latitude + up,
  };
}

/** Whether the cell around the centre and its neighbours reach as far as the bounds. They do not across the world's edge. */
function neighboursCover(bounds: Bounds, centre: Position, halvings: number): boolean {
  const cell = cellAt(centre, halvings);
  const northEast = neighbourOf(cell, halvings, { east: 1, north: 1 });
  const southWest = neighbourOf(cell, halvings, { east: -1, north: -1 });
  return !(
    cellStart(northEast.row + 1, latitudeMax, halvings) < bounds.north ||
    cellStart(southWest.row, latitudeMax, halvings) > bounds.south ||
    cellStart(northEast.column + 1, longitudeMax, halvings) < bounds.east ||
    cellStart(southWest.column, longitudeMax, halvings) > bounds.west
  );
}

/** Whether the bounds end in `cell` before they reach the neighbour. */
function isNeedless(bounds: Bounds, cell: Cell, halvings: number, { east, north }: Direction): boolean {
  return (
    (north < 0 && cellStart(cell.row, latitudeMax, halvings) < bounds.south) ||
    (north > 0 && cellStart(cell.row + 1, latitudeMax, halvings) > bounds.north) ||
    (east < 0 && cellStart(cell.column, longitudeMax, halvings) < bounds.west) ||
    (east > 0 && cellStart(cell.column + 1, longitudeMax, halvings) > bounds.east)
  );
}

/** Behind the last column or row comes the first. */
function neighbourOf({ column, row }: Cell, halvings: number, { east, north }: Direction): Cell {
  const last = 2 ** halvings - 1;
  return {
    column: east === 0 ? column : (column + east) & last,
    row: north === 0 ? row : (row + north) & last,
  };
}

function rangeOf(cell: Cell, halvings: number): ScoreRange {
  const scores = 2 ** (2 * (halvingsMax - halvings));
  return { from: interleaved(cell) * scores, to: interleaved(cell, 1) * scores };
}
