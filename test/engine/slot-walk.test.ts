// The walk over the keys of some slots: what copies of them go by, also under another leader.

import { expect, test } from "bun:test";
import { keySlot } from "../../src/base/key-slot.ts";
import { SlotWalk, type WalkPlace, walkStart } from "../../src/engine/slots/slot-keys.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";

interface FoundKey {
  readonly dbIndex: number;
  readonly key: string;
  readonly sequence: number;
}

const slots = ["a", "b"].map((tag) => keySlot(tag)).sort((one, other) => one - other);
const ranges = slots.map((slot) => ({ first: slot, last: slot }));

/** `count` keys in each of three slots, two of which are walked over, in two databases. */
function keyspaceWith(count: number): Keyspace {
  const keyspace = new Keyspace(4);
  for (const index of [0, 2])
    for (let at = 0; at < count; at++)
      for (const tag of ["a", "b", "c"]) keyspace.db(index).set(`{${tag}}${at}`, at);
  return keyspace;
}

/** All that is found from `place` on, and where each step went on. */
function walked(keyspace: Keyspace, start: WalkPlace): { found: FoundKey[]; places: WalkPlace[] } {
  const walk = new SlotWalk(ranges);
  const found: FoundKey[] = [];
  const places: WalkPlace[] = [];
  for (let place: WalkPlace | null = start; place !== null;) {
    const step = walk.step(keyspace, place);
    const { dbIndex } = step;
    found.push(...step.found.map(({ key, sequence }) => ({ dbIndex, key, sequence })));
    if (step.next !== null && step.next !== place) places.push(step.next);
    place = step.next;
  }
  return { found, places };
}

for (const [count, title] of [
  [700, "known by name"],
  [13_000, "too many for that"],
] as const)
  test(`keys of some slots come once each, newest first, and from any place on: ${title}`, () => {
    const keyspace = keyspaceWith(count);
    const { found, places } = walked(keyspace, walkStart);
    const expected = [0, 2].flatMap((dbIndex) =>
      Array.from(keyspace.db(dbIndex).listing.entries(), ({ key, sequence }) => ({ dbIndex, key, sequence }))
        .filter(({ key }) => !key.startsWith("{c}"))
        .toReversed(),
    );
    expect(found).toEqual(expected);
    const middle = places[Math.floor(places.length / 2)] as WalkPlace;
    const rest = walked(keyspace, middle).found;
    expect(rest.length).toBeGreaterThan(0);
    expect(rest).toEqual(expected.slice(-rest.length));
    // What the steps before have found and these make up the whole.
    const isBefore = ({ dbIndex, sequence }: FoundKey): boolean =>
      dbIndex < middle.dbIndex ||
      (dbIndex === middle.dbIndex && middle.cursor !== 0 && sequence > middle.cursor);
    expect(expected.filter(isBefore).length + rest.length).toBe(expected.length);
  });

test("keys that have gone since are left out, and those that lie elsewhere are found", () => {
  const keyspace = keyspaceWith(700);
  const database = keyspace.db(0);
  const walk = new SlotWalk(ranges);
  while (walk.step(keyspace, walkStart).found.length === 0);
  // With most of the others gone their rows and names move together.
  for (let at = 0; at < 700; at++)
    if (at % 10 !== 0) for (const tag of ["a", "b", "c"]) database.remove(`{${tag}}${at}`);
  database.set("{a}1", "anew");
  while (database.defragment(1000));
  const { found } = walk.step(keyspace, walkStart);
  expect(found.map(({ key }) => key)).toEqual(
    Array.from({ length: 70 }, (_, at) => 690 - 10 * at).flatMap((at) => [`{b}${at}`, `{a}${at}`]),
  );
  database.clear();
  expect(walk.step(keyspace, walkStart).found).toEqual([]);
});
