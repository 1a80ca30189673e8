// What each member of a virtual world has been seen to take for committed, and the states that it had: never taken back
// while it runs. A node that is replaced to repair it becomes a new member in the same process.

import { expect } from "bun:test";
import type { VirtualWorld } from "../sim/world/virtual-world.ts";

export class CommittedStates {
  readonly #digests = new Map<object, Map<number, string>>();
  readonly #committed = new Map<object, number>();
  compared = 0;

  look(world: VirtualWorld): void {
    for (const { name, process } of world.running) {
      const { member } = process.node;
      if (member === null) continue;
      const { commitIndex } = process.node.raftStatus().log;
      expect(commitIndex).toBeGreaterThanOrEqual(this.#committed.get(member) ?? 0);
      this.#committed.set(member, commitIndex);
      const { appliedIndex, digest } = process.node.diagnostics.digest();
      const digests = this.#digests.get(member) ?? new Map<number, string>();
      const known = digests.get(appliedIndex);
      if (known !== undefined) this.compared++;
      expect(`${name} ${appliedIndex} ${digest}`).toBe(`${name} ${appliedIndex} ${known ?? digest}`);
      this.#digests.set(member, digests.set(appliedIndex, digest));
    }
  }
}
