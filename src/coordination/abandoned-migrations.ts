// A cancelled slot migration ends at its source without the target's answer if the target is silent for long. The target would keep the keys
// that it has staged, so the source's leader repeats the cancellation, one migration at a time, until the target answers.

import { migrationEntryCommand, parseStatus } from "../shard-entries/migration-entries.ts";
import type { PastMigration } from "../shard-state/migration.ts";
import type { Shard } from "../shard-state/shard.ts";
import { formatSlots } from "../shard-state/slots.ts";
import type { CoordinationOptions } from "./member.ts";

export type AbandonedMigrationsOptions = CoordinationOptions<"clock", "disposition" | "replica">;

const pollIntervalMs = 2000;

/** One for each member. */
export class AbandonedMigrations {
  readonly #options: AbandonedMigrationsOptions;
  /** Migrations that their targets are known to have forgotten. */
  readonly #forgotten = new WeakSet<PastMigration>();
  /** The targets to which a call is in flight. */
  readonly #busy = new Set<string>();
  #polledAtMs: number;

  constructor(options: AbandonedMigrationsOptions) {
    this.#options = options;
    this.#polledAtMs = options.clock.monotonicMs();
  }

  /** To be called periodically. */
  tick(): void {
    const { clock, member } = this.#options;
    const { shard } = member.replica.stateMachine.keyspace;
    if (shard === null || shard.past.length === 0 || clock.monotonicMs() - this.#polledAtMs < pollIntervalMs)
      return;
    this.#polledAtMs = clock.monotonicMs();
    for (const target of shard.remoteShards.keys()) if (!this.#busy.has(target)) this.#sendNext(target);
  }

  #sendNext(target: string): void {
    const { member } = this.#options;
    const { shard } = member.replica.stateMachine.keyspace;
    this.#busy.delete(target);
    if (shard === null || member.disposition !== "serve") return;
    const migration = shard.past.findLast(
      (each) => each.target === target && !each.isDone && !this.#forgotten.has(each),
    );
    if (migration === undefined || shard.outgoingMigrations.has(migration.id)) return;
    this.#busy.add(target);
    // With epoch 0, a target that does not know the migration records nothing.
    this.#send(shard, migration, ["refuse", migration.id, shard.id, formatSlots(migration.slots), "0"]);
  }

  #send(shard: Shard, migration: PastMigration, words: readonly string[]): void {
    const { target } = migration;
    this.#options.calls.relay({ shardId: target, args: [migrationEntryCommand.name, ...words] }, (answer) => {
      const stage = answer?.kind === "bulk" ? parseStatus(answer.text)?.stage : undefined;
      if (stage === "refused" && words[0] === "refuse")
        return this.#send(shard, migration, ["forget", migration.id, "now"]);
      if (stage === undefined) return void this.#busy.delete(target);
      this.#forgotten.add(migration);
      this.#sendNext(target);
    });
  }
}
