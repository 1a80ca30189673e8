// A keyspace that applies commands by a clock of its own and keeps their effects.

import { allCommands } from "../../../src/commands/all-commands.ts";
import type { Effect } from "../../../src/engine/effects/effect.ts";
import { nobody } from "../../../src/engine/call.ts";
import { Execution } from "../../../src/engine/execution.ts";
import { CommandTable } from "../../../src/engine/table.ts";
import { databaseCount } from "../../../src/keyspace/database-count.ts";
import { Keyspace } from "../../../src/keyspace/keyspace.ts";
import type { Reply } from "../../../src/resp/reply.ts";
import type { Args } from "../targets/target.ts";

export const table = new CommandTable(allCommands);

const caller = { ...nobody, mayRunLong: true };

export interface Entry {
  readonly stampMs: number;
  readonly dbIndex: number;
  readonly args: Args;
}

export class EffectSource {
  readonly keyspace = new Keyspace(databaseCount);
  readonly #execution = new Execution(this.keyspace, table);
  #steps: Effect[][] = [];
  #index = 0;

  constructor() {
    this.#execution.effects.consumers.push({
      wantsEffects: true,
      stepEnded: (effects) => this.#steps.push([...effects]),
    });
  }

  /** Returns the effects of each step that the entry has caused. A command that waits stays waiting. */
  apply({ stampMs, dbIndex, args }: Entry, reply: Reply): Effect[][] {
    this.#steps = [];
    this.#execution.beginEntry(++this.#index, stampMs, 1);
    const found = table.lookup(args);
    if (found.kind === "command" && found.command.scope === "data")
      this.#execution.run({ command: found.command, args, dbIndex, caller }, reply);
    return this.#steps;
  }
}
