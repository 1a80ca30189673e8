// The memory of a virtual process: as much as its data take by the estimate of MEMORY USAGE. What they took at most since the last
// collection still counts as used, as garbage does that the runtime has yet to find.

import { memoryOfKey } from "../../../src/keyspace/key-memory.ts";
import type { Keyspace } from "../../../src/keyspace/keyspace.ts";
import type { Memory, MemoryUsage } from "../../../src/server/metrics/memory-usage.ts";

export class VirtualMemory implements Memory {
  readonly #keyspace: () => Keyspace | null;
  #usedBytes = 0;

  /** `keyspace` gives null while there are no data, or nobody has set a limit to them. */
  constructor(keyspace: () => Keyspace | null) {
    this.#keyspace = keyspace;
  }

  usage(): MemoryUsage {
    let live = 0;
    for (const database of this.#keyspace()?.databases ?? [])
      for (const entry of database.storedEntries()) live += memoryOfKey(entry, Infinity);
    this.#usedBytes = Math.max(live, this.#usedBytes);
    return { used: this.#usedBytes, live, rss: this.#usedBytes, files: 0 };
  }

  collect(): void {
    this.#usedBytes = 0;
  }

  collectYoung(): void {}

  collectOld(): void {}
}
