// Points and edges on a plane or on a sphere. Both have points in space, so that one set of formulas serves: the plane is z = 1, the sphere
// has radius 1, and an edge is the shortest line between its ends. Whatever is nearer than the tolerance counts as touching.

import { arcsine, cosine, sine } from "../../base/numbers/trigonometry.ts";

export const coordinateSystems = ["FLAT", "SPHERICAL"] as const;
export type CoordinateSystem = (typeof coordinateSystems)[number];

export interface Point {
  readonly x: number;
  readonly y: number;
  readonly z: number;
}

export type Edge = readonly [from: Point, to: Point];

/** Some rounding errors of the largest coordinate. On the earth it is 0.1 µm. */
const relativeTolerance = 2 ** -46;

/** For shapes whose coordinates in space are at most `extent`. */
export class Surface {
  readonly isSphere: boolean;
  readonly tolerance: number;

  constructor(system: CoordinateSystem, extent: number) {
    this.isSphere = system === "SPHERICAL";
    this.tolerance = relativeTolerance * (this.isSphere ? 1 : extent);
  }

  /** 1 if the point is left of the line through the edge, -1 if it is right of it, and 0 if it is on it. */
  sideOf(from: Point, to: Point, point: Point): number {
    const volume = volumeOf(from, to, point);
    return Math.abs(volume) <= this.tolerance * distanceOf(from, to) ? 0 : Math.sign(volume);
  }

  areEqual(one: Point, other: Point): boolean {
    return distanceOf(one, other) <= this.tolerance;
  }

  /** Its ends included. */
  isOnEdge(from: Point, to: Point, point: Point): boolean {
    if (this.sideOf(from, to, point) !== 0) return false;
    const reach = distanceOf(from, to) + this.tolerance;
    if (distanceOf(from, point) > reach || distanceOf(to, point) > reach) return false;
    // Two ends that are far apart are also near some points of the rest of their great circle.
    return !this.isSphere || dot(from, point) + dot(to, point) > 0;
  }

  /** Whether they have a common point that is no end of either. */
  crosses({ 0: from, 1: to }: Edge, { 0: otherFrom, 1: otherTo }: Edge): boolean {
    const side = this.sideOf(from, to, otherFrom);
    return (
      side !== 0 &&
      this.sideOf(from, to, otherTo) === -side &&
      this.sideOf(otherFrom, otherTo, to) === side &&
      this.sideOf(otherFrom, otherTo, from) === -side
    );
  }

  /** The point of the surface that is halfway between two points in space. */
  middleOf(one: Point, other: Point): Point {
    const x = one.x + other.x;
    const y = one.y + other.y;
    const z = one.z + other.z;
    const length = this.isSphere ? Math.sqrt(x * x + y * y + z * z) : 2;
    return { x: x / length, y: y / length, z: z / length };
  }

  /** Counts the crossings with a ray from the point, which is not on the ring. On the sphere the ray ends at the opposite point. */
  encloses(ring: readonly Edge[], point: Point): boolean {
    const { x, y, z } = point;
    const up = !this.isSphere || Math.abs(x) < 0.5 ? { x: 0, y: z, z: -y } : { x: -y, y: x, z: 0 };
    const ahead = this.isSphere
      ? { x: up.y * z - up.z * y, y: up.z * x - up.x * z, z: up.x * y - up.y * x }
      : { x: 1, y: 0, z: 0 };
    const offsetOf = (corner: Point, axis: Point): number =>
      (corner.x - x) * axis.x + (corner.y - y) * axis.y + (corner.z - z) * axis.z;
    let isInside = false;
    for (const { 0: from, 1: to } of ring) {
      const fromHeight = offsetOf(from, up);
      const toHeight = offsetOf(to, up);
      if (fromHeight > 0 === toHeight > 0) continue;
      // As a weighted mean of the ends, the crossing is also right for an edge that lies along the ray.
      const crossing =
        Math.abs(toHeight) * offsetOf(from, ahead) + Math.abs(fromHeight) * offsetOf(to, ahead);
      if (crossing > 0) isInside = !isInside;
    }
    return isInside;
  }
}

/** On the sphere, `x` is the longitude and `y` the latitude, in degrees. */
export function pointAt(x: number, y: number, system: CoordinateSystem): Point {
  if (system === "FLAT") return { x, y, z: 1 };
  const [longitude, latitude] = [((x % 360) * Math.PI) / 180, (y * Math.PI) / 180];
  const radius = Math.cos(latitude);
  return { x: radius * Math.cos(longitude), y: radius * Math.sin(longitude), z: Math.sin(latitude) };
}

/** The determinant of the three: positive if they are counterclockwise. Differences keep it accurate for points that are near each other. */
export function volumeOf(origin: Point, one: Point, other: Point): number {
  const ax = one.x - origin.x;
  const ay = one.y - origin.y;
  const az = one.z - origin.z;
  const bx = other.x - origin.x;
  const by = other.y - origin.y;
  const bz = other.z - origin.z;
  return origin.x * (ay * bz - az * by) + origin.y * (az * bx - ax * bz) + origin.z * (ax * by - ay * bx);
}

/** In a straight line through space. */
export function distanceOf(one: Point, other: Point): number {
  const x = one.x - other.x;
  const y = one.y - other.y;
  const z = one.z - other.z;
  return Math.sqrt(x * x + y * y + z * z);
}

/** The inner product. */
export function dot(one: Point, other: Point): number {
  return one.x * other.x + one.y * other.y + one.z * other.z;
}

/** Redis' values. */
export const earthRadiusMetres = 6372797.560856;

export const radiansPerDegree = Math.PI / 180;

/** The distance between two positions on the Earth, by the haversine formula. */
export function metresBetween(
  centre: { readonly latitude: number; readonly longitude: number },
  longitude: number,
  latitude: number,
): number {
  const east = sine(((longitude - centre.longitude) * radiansPerDegree) / 2);
  const north = sine(((latitude - centre.latitude) * radiansPerDegree) / 2);
  const cosines = cosine(latitude * radiansPerDegree) * cosine(centre.latitude * radiansPerDegree);
  return 2 * earthRadiusMetres * arcsine(Math.min(1, Math.sqrt(north * north + cosines * east * east)));
}
