// GEOSHAPE fields. Each case is also projected to three places of the sphere, in a way that keeps straight lines straight.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { NodeState } from "./node-state.ts";

const degrees = 180 / Math.PI;
/** The plane touches the sphere at the given place, and has the pole or the date line at (2, 2). */
const projected = (longitude, latitude) => (x, y) => {
  const [east, north, tilt] = [(x - 2) / 10, (y - 2) / 10, latitude / degrees];
  const [out, up] = [Math.cos(tilt) - north * Math.sin(tilt), Math.sin(tilt) + north * Math.cos(tilt)];
  const turned = longitude + Math.atan2(east, out) * degrees;
  return `${turned > 180 ? turned - 360 : turned} ${Math.atan2(up, Math.hypot(east, out)) * degrees}`;
};
const places = [
  ["FLAT", (x, y) => `${x / 10} ${y / 10}`],
  ["SPHERICAL", projected(30, 50)],
  ["SPHERICAL", projected(180, -10)],
  ["SPHERICAL", projected(0, 90)],
];

/** Rings are separated by `|`, and each position is two digits. */
function textOf(shape, position) {
  const rings = shape
    .split("|")
    .map((ring) => ring.split(" ").map(([x, y]) => position(Number(x), Number(y))));
  return shape.length === 2
    ? `POINT(${rings[0]})`
    : `POLYGON(${rings.map((ring) => `(${ring},${ring[0]})`)})`;
}

const sites = places.map(([system, position]) => {
  const node = new NodeState();
  node.ask(["FT.CREATE", "i", "SCHEMA", "s", "GEOSHAPE", system]);
  const search = (relation, text) =>
    node.ask(["FT.SEARCH", "i", `@s:[${relation} $s]`, "PARAMS", "2", "s", text, "DIALECT", "2"]);
  return { node, position, search };
});

function expectRelations(stored, asked, expected) {
  for (const { node, position, search } of sites) {
    node.ask(["HSET", "k", "s", textOf(stored, position)]);
    const relations = ["WITHIN", "CONTAINS", "INTERSECTS", "DISJOINT"];
    const found = relations.filter((relation) => search(relation, textOf(asked, position))[0] === 1);
    expect([stored, asked, found.join(" ")]).toEqual([stored, asked, expected]);
  }
}

const frame = "00 60 66 06|22 42 44 24";
const notched = "00 60 66 46 33 26 06";

test.each([
  ["11", frame, "WITHIN INTERSECTS"],
  ["30", frame, "INTERSECTS"],
  ["33", frame, "DISJOINT"],
  ["33", "33", "INTERSECTS"],
  [frame, frame, "WITHIN CONTAINS INTERSECTS"],
  ["22 42 44 24", frame, "INTERSECTS"],
  ["11 51 55 15", frame, "INTERSECTS"],
  [frame, "11 51 55 15|22 42 44 24", "CONTAINS INTERSECTS"],
  ["00 80 88 08|11 71 77 17", "22 42 44", "DISJOINT"],
  ["26 33 46", notched, "INTERSECTS"],
  ["06 00 60 66", notched, "CONTAINS INTERSECTS"],
  ["32 41 24 23", "00 60 66 06|30 32 12", "WITHIN INTERSECTS"],
  ["13 53 30", notched, "WITHIN INTERSECTS"],
  ["14 54 30", notched, "INTERSECTS"],
])("%s to %s: %s", expectRelations);

const turn = ([ax, ay], [bx, by], [x, y]) => Math.sign((bx - ax) * (y - ay) - (by - ay) * (x - ax));
const sides = (one, other) =>
  one.map((from, at) => other.map((corner) => turn(from, one[(at + 1) % 3], corner)));

test("random triangles lie to each other as their corners say", () => {
  const random = new SeededRandom(1);
  const triangle = () => {
    const corners = [0, 1, 2].map(() => `${random.below(5)}${random.below(5)}`);
    return turn(...corners) > 0 ? corners : triangle();
  };
  for (let round = 0; round < 50; round++) {
    const [one, other] = [triangle(), triangle()];
    const [ofOne, ofOther] = [sides(one, other), sides(other, one)];
    const isApart = [...ofOne, ...ofOther].some((turns) => turns.every((each) => each < 0));
    const expected = `${ofOther.flat().includes(-1) ? "" : "WITHIN "}${ofOne.flat().includes(-1) ? "" : "CONTAINS "}`;
    expectRelations(
      one.join(" "),
      other.toReversed().join(" "),
      expected + (isApart ? "DISJOINT" : "INTERSECTS"),
    );
  }
});

test.each([
  ["00 11", "too few points"],
  ["00 40 20 22", "spikes"],
  ["00 44 40 04", "self-intersections"],
  ["00 40 22 44 04 22", "self-intersections"],
  ["00 40 44|55 65 66", "outside the outer boundary"],
  ["00 80 88 08|11 71 77|52 62 63", "nested interior rings"],
  ["00 40 44 04|20 32 24", "disconnected interior"],
])("the polygon %s is refused: %s", (shape, problem) => {
  for (const { position, search } of sites)
    expect(search("WITHIN", textOf(shape, position))).toContain(problem);
});

test("other types, wrong texts and shapes beyond the limits are refused, and level 14 has no shapes", () => {
  const { node, search } = sites[1];
  const comb = Array.from({ length: 9000 }, (_, at) => `${(at % 2) * 50} ${at / 1000 + (at % 2) * 20}`);
  for (const [text, problem] of [
    ["LINESTRING(0 0, 1 1)", "unknown geometry type"],
    ["POINT(1 2 3)", "Expected ')' at '3'"],
    ["POINT(1 inf)", "a coordinate is limited"],
    ["POINT(1 91)", "between -90 and 90"],
    ["POLYGON((0 0, 120 1, -120 1, 0 0))", "smaller than a hemisphere"],
    [`POLYGON((${"1 1,".repeat(10_001)}))`, "limited to 10000 points"],
    [`POLYGON((${comb}, 60 40, 60 0))`, "simplify it"],
  ])
    expect(search("WITHIN", text)).toContain(problem);
  node.keyspace.level = 14;
  expect(node.ask("FT.CREATE j SCHEMA s GEOSHAPE".split(" "))).toContain("GEOSHAPE needs feature level 15");
});
