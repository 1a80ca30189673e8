// Whether rings make a valid polygon: none meets itself, they touch each other only in points, and the inside is connected.

import { shapeLimits } from "../limits.ts";
import { distanceOf, type Edge, type Point, type Surface } from "./surface.ts";
import { ShapeError } from "./wkt.ts";

type Ring = readonly Edge[];

/** An edge with the box around it. The axes are ordered by the extent of the polygon along them. */
interface Boxed {
  readonly edge: Edge;
  readonly ring: number;
  readonly low: readonly [number, number, number];
  readonly high: readonly [number, number, number];
}

/** The first ring is the outline. Throws ShapeError. */
export function checkRings(rings: readonly Ring[], surface: Surface): void {
  for (const ring of rings) {
    if (ring.length < 3) throw invalidGeometry("too few points");
    for (const [at, [from, to]] of ring.entries()) {
      const [, next] = ring[(at + 1) % ring.length]!;
      if (surface.isOnEdge(from, to, next) || surface.isOnEdge(to, next, from))
        throw invalidGeometry("spikes");
    }
  }
  checkContacts(rings, surface);
  for (let hole = 1; hole < rings.length; hole++)
    for (const [at, ring] of rings.entries()) {
      if (at === hole) continue;
      // The two rings have one common point at most.
      const corners = rings[hole]![0]!;
      const corner = corners[Number(ring.some(([from, to]) => surface.isOnEdge(from, to, corners[0])))]!;
      if (surface.encloses(ring, corner) === (at === 0)) continue;
      throw invalidGeometry(
        at === 0 ? "interior rings defined outside the outer boundary" : "nested interior rings",
      );
    }
}

/** With Redis' text. */
export function invalidGeometry(problem: string): ShapeError {
  return new ShapeError(`invalid geometry: Geometry has ${problem}`);
}

/** Rings and the points in which they touch are the nodes of a graph. A cycle in it would cut off a part of the inside. */
function checkContacts(rings: readonly Ring[], surface: Surface): void {
  const components = rings.map((_, at) => at);
  const contacts: { readonly point: Point; readonly rings: number[] }[] = [];
  const touch = (point: Point, ring: number): void => {
    const contact = contacts.find((each) => surface.areEqual(each.point, point));
    if (contact === undefined) return void contacts.push({ point, rings: [ring] });
    if (contact.rings.includes(ring)) return;
    const [joined, kept] = [components[ring]!, components[contact.rings[0]!]!];
    if (joined === kept) throw invalidGeometry("disconnected interior");
    for (const [at, component] of components.entries()) if (component === joined) components[at] = kept;
    contact.rings.push(ring);
  };
  forEachNearPair(rings, surface, (one, other) => {
    if (one.edge[1] === other.edge[0] || other.edge[1] === one.edge[0]) return;
    const common = [
      ...one.edge.filter((end) => surface.isOnEdge(...other.edge, end)),
      ...other.edge.filter((end) => surface.isOnEdge(...one.edge, end)),
    ];
    if (surface.crosses(one.edge, other.edge) || (common.length > 0 && one.ring === other.ring))
      throw invalidGeometry("invalid self-intersections");
    for (const point of common) for (const { ring } of [one, other]) touch(point, ring);
  });
}

/** The pairs of edges whose boxes overlap, by a sweep along the first axis. */
function forEachNearPair(
  rings: readonly Ring[],
  surface: Surface,
  visit: (one: Boxed, other: Boxed) => void,
): void {
  const extentOn = (axis: keyof Point): number =>
    rings[0]!.reduce((most, [from]) => Math.max(most, Math.abs(from[axis] - rings[0]![0]![0][axis])), 0);
  const [first, second, third] = (["x", "y", "z"] as const).toSorted(
    (one, other) => extentOn(other) - extentOn(one),
  );
  const boxed = rings.flatMap((edges, ring) =>
    edges.map((edge): Boxed => {
      const [from, to] = edge;
      // An arc bulges beyond its ends.
      const margin = surface.tolerance + (surface.isSphere ? distanceOf(from, to) ** 2 / 4 : 0);
      const low = (axis: keyof Point): number => Math.min(from[axis], to[axis]) - margin;
      const high = (axis: keyof Point): number => Math.max(from[axis], to[axis]) + margin;
      return {
        edge,
        ring,
        low: [low(first!), low(second!), low(third!)],
        high: [high(first!), high(second!), high(third!)],
      };
    }),
  );
  boxed.sort((one, other) => one.low[0] - other.low[0]);
  let steps = 0;
  for (const [at, one] of boxed.entries()) {
    const { high, low } = one;
    for (let next = at + 1; next < boxed.length && boxed[next]!.low[0] <= high[0]; next++, steps++) {
      const other = boxed[next]!;
      if (
        other.low[1] > high[1] ||
        other.high[1] < low[1] ||
        other.low[2] > high[2] ||
        other.high[2] < low[2]
      )
        continue;
      steps += 30;
      visit(one, other);
    }
    if (steps > shapeLimits.checkStepsMax)
      throw new ShapeError("too many edges of the polygon lie side by side: simplify it");
  }
}
