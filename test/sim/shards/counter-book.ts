// What clients were told of their increments, and so which values their counters may have.

import { assert } from "../../../src/base/assert.ts";

export class CounterBook {
  /** By key: the increments that were acknowledged, and those that were not refused. */
  #counters = new Map();

  /** To be called when a command that increments the keys is sent. Returns what gets the kind of its `Ending`, and the first key's new value. */
  sent(...keys) {
    const counters = keys.map((key) => this.#counters.getOrInsert(key, { least: 0, most: 0 }));
    const leastBefore = counters[0].least;
    for (const counter of counters) counter.most++;
    return (kind, value) => {
      if (kind === "answered") {
        const { most } = counters[0];
        assert(value > leastBefore && value <= most, `${keys[0]} in (${leastBefore}, ${most}], not ${value}`);
      }
      for (const counter of counters) {
        if (kind === "answered") counter.least++;
        if (kind === "refused") counter.most--;
      }
    };
  }

  /** To be called at rest. Returns the values by key. */
  check(world) {
    const keyspaces = Array.from(world.invariants.committedStates.values(), ({ keyspace }) => keyspace);
    const values = new Map();
    for (const [key, { least, most }] of this.#counters) {
      const found = keyspaces.flatMap((keyspace) => keyspace.db(0).peekStored(key)?.value ?? []);
      const value = Number(found[0] ?? 0);
      assert(
        found.length <= 1 && value >= least && value <= most,
        `${key} in [${least}, ${most}], not ${found}`,
      );
      values.set(key, value);
    }
    return values;
  }
}
