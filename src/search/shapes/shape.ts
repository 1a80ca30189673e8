// A point or a polygon on a surface, and how one is made from a text.

import { checkRings, invalidGeometry } from "./ring-checks.ts";
import {
  type CoordinateSystem,
  distanceOf,
  dot,
  type Edge,
  type Point,
  pointAt,
  Surface,
  volumeOf,
} from "./surface.ts";
import { parseGeometry, ShapeError } from "./wkt.ts";

/** No point of a shape is farther from `centre`, in a straight line through space, than `radius`. */
export interface Bounds {
  readonly centre: Point;
  readonly radius: number;
}

/** A point has no rings, and is its centre. The inside of a polygon is connected, and left of every edge. */
export interface Shape extends Bounds {
  readonly rings: readonly (readonly Edge[])[];
}

/** Just below the distance from a pole to the equator. */
const sphereRadiusMax = Math.SQRT2 - 1e-4;

/** Throws ShapeError. */
export function shapeOf(text: string, system: CoordinateSystem): Shape {
  const { isPoint, rings } = parseGeometry(text);
  if (system === "SPHERICAL" && rings.some((ring) => ring.some(([, latitude]) => Math.abs(latitude) > 90)))
    throw new ShapeError("a latitude must be between -90 and 90");
  const given = rings.map((ring) => ring.map(([x, y]) => pointAt(x, y, system)));
  if (isPoint) return { centre: given[0]![0]!, radius: 0, rings: [] };
  const all = given.flat();
  if (all.length < 3) throw invalidGeometry("too few points");
  const bounds = boundsOf(all, system);
  if (system === "SPHERICAL" && !(bounds.radius < sphereRadiusMax))
    throw new ShapeError("a spherical polygon must be smaller than a hemisphere");
  const surface = surfaceFor(system, bounds);
  const edges = given.map((points, at) => {
    const corners = withoutRepetitions(points, surface);
    const isCounterclockwise = areaOf(corners, bounds.centre, surface) > 0;
    return ringOf(isCounterclockwise === (at === 0) ? corners : corners.toReversed());
  });
  checkRings(edges, surface);
  return { ...bounds, rings: edges };
}

/** With the tolerance for these shapes. */
export function surfaceFor(system: CoordinateSystem, one: Bounds, other: Bounds = one): Surface {
  return new Surface(system, Math.max(extentOf(one), extentOf(other)));
}

/** The edges from each corner to the next, and from the last to the first. */
export function ringOf(corners: readonly Point[]): Edge[] {
  return corners.map((corner, at) => [corner, corners[(at + 1) % corners.length]!]);
}

function extentOf({ centre, radius }: Bounds): number {
  return Math.max(Math.abs(centre.x), Math.abs(centre.y)) + radius;
}

function boundsOf(points: readonly Point[], system: CoordinateSystem): Bounds {
  const cornerBy = (pick: (one: number, other: number) => number): Point =>
    points.reduce((one, other) => ({
      x: pick(one.x, other.x),
      y: pick(one.y, other.y),
      z: pick(one.z, other.z),
    }));
  const centre = new Surface(system, 0).middleOf(cornerBy(Math.min), cornerBy(Math.max));
  return { centre, radius: points.reduce((radius, point) => Math.max(radius, distanceOf(centre, point)), 0) };
}

function withoutRepetitions(points: readonly Point[], surface: Surface): Point[] {
  const corners: Point[] = [];
  for (const point of points)
    if (corners.length === 0 || !surface.areEqual(point, corners.at(-1)!)) corners.push(point);
  while (corners.length > 1 && surface.areEqual(corners[0]!, corners.at(-1)!)) corners.pop();
  return corners;
}

/** Twice the area, which is negative for a clockwise ring. On the sphere it is that of the projection to the plane that touches `centre`. */
function areaOf(corners: readonly Point[], centre: Point, { isSphere }: Surface): number {
  const heightOf = (point: Point): number => (isSphere ? dot(point, centre) : 1);
  const [origin = centre] = corners;
  return ringOf(corners).reduce(
    (area, [from, to]) => area + volumeOf(origin, from, to) / (heightOf(from) * heightOf(to)),
    0,
  );
}
