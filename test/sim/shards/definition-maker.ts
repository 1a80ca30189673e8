// Whoever changes users and functions all the time, on any shard; in the end all shards must have the same.

import type { SeededRandom } from "../../../src/base/random.ts";
import { sharedKinds } from "../../../src/keyspace/definition-versions.ts";
import type { Keyspace } from "../../../src/keyspace/keyspace.ts";
import type { VirtualWorld } from "../world/virtual-world.ts";

const names = ["u", "v", "w"] as const;

export class DefinitionMaker {
  readonly #shards: readonly VirtualWorld[];
  readonly #random: SeededRandom;
  #count = 0;

  constructor(shards: readonly VirtualWorld[], random: SeededRandom) {
    this.#shards = shards;
    this.#random = random;
  }

  /** Changes something on one of the shards, if that has a leader. */
  act(): void {
    const leader = this.#shards[this.#random.below(this.#shards.length)]?.leader?.process ?? null;
    const name = names[this.#random.below(names.length)] ?? "";
    const args = this.#change(name);
    leader?.run(() => leader.node.calls.ask({ args, dbIndex: 0 }, () => undefined));
  }

  #change(name: string): readonly string[] {
    this.#count++;
    switch (this.#random.below(4)) {
      case 0:
        return ["ACL", "DELUSER", name];
      case 1:
        return ["FUNCTION", "DELETE", name];
      case 2:
        return ["FUNCTION", "LOAD", "REPLACE", libraryOf(name, this.#count)];
      default:
        return ["ACL", "SETUSER", name, "on", `~${this.#count}`];
    }
  }

  /** Whether these shards have the same, whoever was told last. */
  static agree(shards: readonly Keyspace[]): boolean {
    const shown = shards.map(({ definitions }) =>
      JSON.stringify(sharedKinds.map((kind) => [...definitions.entries(kind)].sort())),
    );
    return new Set(shown).size <= 1;
  }
}

function libraryOf(name: string, count: number): string {
  return `#!lua name=${name}\nredis.register_function('f${name}', function() return ${count} end)`;
}
