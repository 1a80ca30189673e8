// Collects the effects of the running step and hands them to the consumers. Commands declare theirs (`DataCommand.effects`); expiry
// and eviction are reported by the keyspace. An expiry is recorded at once and a command's own effects when it ends, so the DEL of an
// expired key always precedes the effect that creates the key again.

import { argumentsOf } from "../../base/value-bytes.ts";
import type { ChangeRecorder } from "../../keyspace/change-recorder.ts";
import type { KeyChange } from "../../keyspace/keyspace-observer.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { DataCommand } from "../command.ts";
import type { DataContext } from "../context.ts";
import type { Effect, EffectConsumer } from "./effect.ts";

export class EffectRecorder implements ChangeRecorder {
  /** Called in this order. One that calls `add` from its `stepEnded` must come before the others. */
  readonly consumers: EffectConsumer[] = [];
  /** Some consumer wants the effects of the running step. */
  isOn = false;
  readonly #keyspace: Keyspace;
  /** The consumers that want the running step. */
  readonly #active: EffectConsumer[] = [];
  #step: Effect[] = [];
  /** Of the innermost running command. */
  #own: Effect[] = [];
  #hasChanged = false;
  /** A consumer is being called. */
  #isDelivering = false;

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
  }

  /**
   * Adds an effect to those of the running command. What a consumer adds while it is called goes to `stepEnded` alone. Does nothing
   * unless `isOn`. `args` must not change afterwards.
   */
  add(dbIndex: number, args: readonly string[]): void {
    if (this.isOn) (this.#isDelivering ? this.#step : this.#own).push({ dbIndex, args });
  }

  // ── For the execution ───────────────────────────────────────────────────────────────────────────────────────────

  beginStep(): void {
    if (this.consumers.length > 0 || this.isOn) this.#askConsumers();
  }

  endStep(): void {
    this.#deliverOwn();
    const step = this.#step;
    if (step.length === 0) return;
    this.#isDelivering = true;
    for (let at = 0; at < this.#active.length; at++) this.#active[at]!.stepEnded?.(step);
    this.#isDelivering = false;
    this.#step = [];
  }

  beginCommand(): void {
    this.#deliverOwn();
  }

  endCommand(context: DataContext, command: DataCommand, args: readonly string[]): void {
    if (this.#hasChanged && command.group !== "raft")
      this.add(context.dbIndex, argumentsOf({ args, value: context.value }));
    this.#deliverOwn();
  }

  endWithResults(): void {
    this.#deliverOwn();
  }

  // ── For the keyspace ────────────────────────────────────────────────────────────────────────────────────────────

  keyChanged(change: KeyChange, dbIndex: number, key: string): void {
    if (change === "expired" || change === "evicted") this.#deliver([{ dbIndex, args: ["DEL", key] }]);
    else if (!this.#isDelivering) this.#hasChanged = true;
  }

  fieldExpired(dbIndex: number, key: string, field: string): void {
    this.#deliver([{ dbIndex, args: ["HDEL", key, field] }]);
  }

  databaseChanged(): void {
    this.#hasChanged = true;
  }

  // ── Inside ──────────────────────────────────────────────────────────────────────────────────────────────────────

  #askConsumers(): void {
    const active = this.#active;
    let count = 0;
    for (let at = 0; at < this.consumers.length; at++)
      if (this.consumers[at]!.wantsEffects) active[count++] = this.consumers[at]!;
    if (active.length !== count) active.length = count;
    if (this.isOn === count > 0) return;
    this.isOn = count > 0;
    this.#keyspace.recorder = this.isOn ? this : null;
  }

  #deliverOwn(): void {
    this.#hasChanged = false;
    const own = this.#own;
    if (own.length === 0) return;
    this.#own = [];
    this.#deliver(own);
  }

  #deliver(effects: readonly Effect[]): void {
    for (let at = 0; at < effects.length; at++) this.#step.push(effects[at]!);
    if (this.#isDelivering) return;
    this.#isDelivering = true;
    for (let at = 0; at < this.#active.length; at++) this.#active[at]!.changed?.(effects);
    this.#isDelivering = false;
  }
}
