// How two shapes lie to each other. For two polygons the time is the product of their numbers of edges.

import type { Budget } from "../../base/budget.ts";
import type { Sliced } from "../../base/slices.ts";
import type { Bounds, Shape } from "./shape.ts";
import { distanceOf, dot, type Edge, type Point, type Surface } from "./surface.ts";

const stepsPerEdge = 4;

/** False only if the shapes have no common point. */
export function mayMeet(one: Bounds, other: Bounds, { tolerance }: Surface): boolean {
  return distanceOf(one.centre, other.centre) <= one.radius + other.radius + 4 * tolerance;
}

/** Whether they have a common point, also one of a boundary. */
export function* intersects(one: Shape, other: Shape, surface: Surface, budget: Budget): Sliced<boolean> {
  if (one.rings.length + other.rings.length === 0) return surface.areEqual(one.centre, other.centre);
  if (one.rings.length > 0 && placeOf(anyPointOf(other), one, surface, budget) !== "outside") return true;
  if (other.rings.length > 0 && placeOf(anyPointOf(one), other, surface, budget) !== "outside") return true;
  if (other.rings.length === 0) return false;
  for (const edge of one.rings.flat()) {
    if (isNear(edge, other, surface, budget)) {
      const corners = cornersOn(edge, other, surface, budget);
      if (corners === null || corners.length > 0 || placeOf(edge[0], other, surface, budget) !== "outside")
        return true;
    }
    if (budget.isSliceOver) yield;
  }
  return false;
}

/** A polygon may touch the boundary of `outer`. As in Redis, a point may not, and nothing is within a point. */
export function* isWithin(inner: Shape, outer: Shape, surface: Surface, budget: Budget): Sliced<boolean> {
  if (outer.rings.length === 0) return false;
  const start = placeOf(anyPointOf(inner), outer, surface, budget);
  if (inner.rings.length === 0 || start === "outside") return start === "inside";
  for (const edge of outer.rings.flat()) {
    const middles = isNear(edge, inner, surface, budget) ? middlesOf(edge, inner, surface, budget) : [];
    if (middles === null) return false;
    for (const middle of middles) {
      if (placeOf(middle, inner, surface, budget) === "inside") return false;
      if (budget.isSliceOver) yield;
    }
    if (budget.isSliceOver) yield;
  }
  // No boundary divides the inside of `inner`, so the left side of any piece of an edge decides.
  const edge = inner.rings[0]![0]!;
  const [middle] = middlesOf(edge, outer, surface, budget) ?? [];
  const place = middle === undefined ? "outside" : placeOf(middle, outer, surface, budget);
  return typeof place === "string" ? place === "inside" : dot(directionOf(place), directionOf(edge)) > 0;
}

function anyPointOf({ centre, rings }: Shape): Point {
  return rings[0]?.[0]![0] ?? centre;
}

/** For a point of the polygon's boundary, an edge that has it. */
function placeOf(
  point: Point,
  polygon: Shape,
  surface: Surface,
  budget: Budget,
): "inside" | "outside" | Edge {
  if (!mayMeet({ centre: point, radius: 0 }, polygon, surface)) return "outside";
  let isInside = false;
  for (const ring of polygon.rings) {
    budget.spend(stepsPerEdge * ring.length);
    for (const edge of ring) if (surface.isOnEdge(edge[0], edge[1], point)) return edge;
    if (surface.encloses(ring, point)) isInside = !isInside;
  }
  return isInside ? "inside" : "outside";
}

function isNear([from, to]: Edge, shape: Shape, surface: Surface, budget: Budget): boolean {
  budget.spend(stepsPerEdge);
  return mayMeet({ centre: from, radius: distanceOf(from, to) }, shape, surface);
}

/** The corners of the polygon that are on the edge; null if it crosses one of the polygon's edges. */
function cornersOn(edge: Edge, polygon: Shape, surface: Surface, budget: Budget): Point[] | null {
  const corners: Point[] = [];
  for (const ring of polygon.rings) {
    budget.spend(stepsPerEdge * ring.length);
    for (const other of ring) {
      if (surface.crosses(edge, other)) return null;
      if (surface.isOnEdge(edge[0], edge[1], other[0])) corners.push(other[0]);
    }
  }
  return corners;
}

/** A point of each piece into which those corners divide the edge. A piece is inside the polygon, outside it, or on its boundary. */
function middlesOf(edge: Edge, polygon: Shape, surface: Surface, budget: Budget): Point[] | null {
  const [from, to] = edge;
  const corners = cornersOn(edge, polygon, surface, budget);
  if (corners === null) return null;
  const ends = [from, ...corners.sort((one, other) => distanceOf(from, one) - distanceOf(from, other)), to];
  return ends
    .slice(1)
    .flatMap((end, at) => (surface.areEqual(ends[at]!, end) ? [] : surface.middleOf(ends[at]!, end)));
}

function directionOf([from, to]: Edge): Point {
  return { x: to.x - from.x, y: to.y - from.y, z: to.z - from.z };
}
