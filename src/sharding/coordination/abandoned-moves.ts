// A cancelled slot migration ends at its source without the target's answer if the target is silent for long. The target would keep what it
// has staged, so the source's leader tells it again, one migration at a time, until it answers.

import { migrationEntryCommand, parseStatus } from "../entries/migration-entries.ts";
import type { PastMigration } from "../state/migration.ts";
import type { Shard } from "../state/shard.ts";
import { formatSlots } from "../state/slots.ts";
import type { ShardEnvironment, ShardMember } from "./member.ts";
import type { ShardCalls } from "./shard-calls.ts";

export interface AbandonedMovesOptions extends Pick<ShardEnvironment, "clock"> {
  readonly calls: ShardCalls;
  readonly member: Pick<ShardMember, "disposition" | "replica">;
}

const lookIntervalMs = 2000;

/** One for each member. */
export class AbandonedMoves {
  readonly #options: AbandonedMovesOptions;
  /** Those that their targets are known to have forgotten. */
  readonly #forgotten = new WeakSet<PastMigration>();
  /** The targets that are being told. */
  readonly #busy = new Set<string>();
  #lookedMs: number;

  constructor(options: AbandonedMovesOptions) {
    this.#options = options;
    this.#lookedMs = options.clock.monotonicMs();
  }

  /** To be called now and then. */
  look(): void {
    const { clock, member } = this.#options;
    const { shard } = member.replica.stateMachine.keyspace;
    if (shard === null || shard.past.length === 0 || clock.monotonicMs() - this.#lookedMs < lookIntervalMs)
      return;
    this.#lookedMs = clock.monotonicMs();
    for (const target of shard.remoteShards.keys()) if (!this.#busy.has(target)) this.#tellNext(target);
  }

  #tellNext(target: string): void {
    const { member } = this.#options;
    const { shard } = member.replica.stateMachine.keyspace;
    this.#busy.delete(target);
    if (shard === null || member.disposition !== "serve") return;
    const move = shard.past.findLast(
      (each) => each.target === target && !each.isDone && !this.#forgotten.has(each),
    );
    if (move === undefined || shard.outgoingMigrations.has(move.id)) return;
    this.#busy.add(target);
    // With epoch 0, a target that does not know the migration records nothing.
    this.#tell(shard, move, ["refuse", move.id, shard.id, formatSlots(move.slots), "0"]);
  }

  #tell(shard: Shard, move: PastMigration, words: readonly string[]): void {
    const { target } = move;
    this.#options.calls.relay({ shardId: target, args: [migrationEntryCommand.name, ...words] }, (answer) => {
      const stage = answer?.kind === "bulk" ? parseStatus(answer.text)?.stage : undefined;
      if (stage === "refused" && words[0] === "refuse")
        return this.#tell(shard, move, ["forget", move.id, "now"]);
      if (stage === undefined) return void this.#busy.delete(target);
      this.#forgotten.add(move);
      this.#tellNext(target);
    });
  }
}
