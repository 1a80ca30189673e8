// Polygons as areas to search, as Valkey has them: the edges are straight lines in longitude and latitude, and distances count from
// the direction of the sum of the vertices as vectors.

import { arcsine, cosine, sine } from "../../base/numbers/trigonometry.ts";
import { distance } from "./distance.ts";
import { latitudeMax, longitudeMax, type Position } from "./geohash.ts";

/** In degrees. */
export interface Bounds {
  readonly west: number;
  readonly east: number;
  readonly south: number;
  readonly north: number;
}

export interface PolygonArea {
  readonly kind: "polygon";
  readonly vertices: readonly Position[];
  readonly centre: Position;
  readonly bounds: Bounds;
  /** From the centre to the farthest corner of the bounds, in metres. */
  readonly radius: number;
}

const radiansPerDegree = Math.PI / 180;

/** The area within at least three vertices. O(vertices). */
export function polygonOf(vertices: readonly Position[]): PolygonArea {
  const bounds = { west: longitudeMax, east: -longitudeMax, south: latitudeMax, north: -latitudeMax };
  for (const { longitude, latitude } of vertices) {
    bounds.west = Math.min(bounds.west, longitude);
    bounds.east = Math.max(bounds.east, longitude);
    bounds.south = Math.min(bounds.south, latitude);
    bounds.north = Math.max(bounds.north, latitude);
  }
  const centre = centreOf(vertices);
  const toCorners = [bounds.west, bounds.east].flatMap((longitude) =>
    [bounds.south, bounds.north].map((latitude) => distance(centre, { longitude, latitude })),
  );
  return { kind: "polygon", vertices, centre, bounds, radius: Math.max(...toCorners) };
}

/** Whether a line from `position` to the east crosses an odd number of edges. O(vertices). */
export function encloses({ vertices }: PolygonArea, { longitude, latitude }: Position): boolean {
  let crossings = 0;
  let to = vertices[vertices.length - 1]!;
  for (const from of vertices) {
    if (from.latitude > latitude !== to.latitude > latitude) {
      const east =
        ((to.longitude - from.longitude) * (latitude - from.latitude)) / (to.latitude - from.latitude);
      if (longitude < east + from.longitude) crossings++;
    }
    to = from;
  }
  return crossings % 2 === 1;
}

function centreOf(vertices: readonly Position[]): Position {
  let [x, y, z] = [0, 0, 0];
  for (const { longitude, latitude } of vertices) {
    const fromAxis = cosine(latitude * radiansPerDegree);
    x += fromAxis * cosine(longitude * radiansPerDegree);
    y += fromAxis * sine(longitude * radiansPerDegree);
    z += sine(latitude * radiansPerDegree);
  }
  return { longitude: degreesOf(x, y), latitude: degreesOf(Math.sqrt(x * x + y * y), z) };
}

/** The angle of the vector, as `Math.atan2` gives it, but with the same bits on every machine. */
function degreesOf(x: number, y: number): number {
  const length = Math.sqrt(x * x + y * y);
  if (length === 0) return 0;
  // The arcsine is precise for the shorter side.
  const acute =
    Math.abs(y) <= Math.abs(x) ? arcsine(Math.abs(y) / length) : Math.PI / 2 - arcsine(Math.abs(x) / length);
  return ((x < 0 ? Math.PI - acute : acute) * (y < 0 ? -1 : 1)) / radiansPerDegree;
}
