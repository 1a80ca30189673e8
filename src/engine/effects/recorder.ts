// Collects the effects of the running step and hands them to the consumers. Commands declare theirs (`DataCommand.effects`); expiry
// and eviction are reported by the keyspace.
//
// A Redis replica does not expire keys while it runs its master's commands, and here a key is gone at its expiry time, before it is
// freed. So an expiry is recorded at once and a command's own effects when it ends: the DEL precedes the effect that creates the key
// again. A command that only reads such a key gets a DEL in advance (`#deleteExpiredSources`).

import type { ChangeEvent, ChangeSubscriber } from "../../keyspace/change-events.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { slotOfKey } from "../../shard-state/pins.ts";
import type { DataCommand } from "../command.ts";
import type { DataContext } from "../context.ts";
import { idOfKey } from "../slots/footprint.ts";
import { foundCalls, namedKeysOf } from "../slots/named-keys.ts";
import type { NamedKey } from "../slots/text-lists.ts";
import { hasOneKeyAtMost, keysOf } from "../keys-of.ts";
import type { CommandTable } from "../table.ts";
import type { Effect, EffectConsumer } from "./effect.ts";
import { rebuildingCommands } from "./rebuilding.ts";

/** The most that is kept for one step: twice the longest string. Beyond it, see `EffectConsumer.stepDropped`. */
export const stepBytesMax = 1024 * 1024 * 1024;
/** The approximate memory of an argument in addition to its bytes. */
const argumentOverheadBytes = 32;

export class EffectRecorder implements ChangeSubscriber {
  /** Called in this order. One that calls `add` from its `stepEnded` must come before the others. */
  readonly consumers: EffectConsumer[] = [];
  /** Some consumer wants the effects of the running step. */
  isOn = false;
  /** While the home of a cross-shard transaction holds keys of other shards: whether a key is one of them. No effect may name such a key. */
  isForeign: ((key: NamedKey) => boolean) | null = null;
  readonly #keyspace: Keyspace;
  readonly #commands: CommandTable;
  /** The consumers that want the running step. */
  readonly #active: EffectConsumer[] = [];
  /** One of them needs `#step`. */
  #keepsStep = false;
  #step: Effect[] = [];
  #stepBytes = 0;
  /** Of the innermost running command: its effects so far, and the keys that it has changed, with repeats. */
  #own: Effect[] = [];
  #changedKeys: NamedKey[] = [];
  #hasChanged = false;
  /** A consumer is being called. */
  #isDelivering = false;

  constructor(keyspace: Keyspace, commands: CommandTable) {
    this.#keyspace = keyspace;
    this.#commands = commands;
  }

  // ── For commands and consumers. All of these do nothing unless `isOn`. ──────────────────────────────────────────

  /** Adds an effect of the running command; from a consumer, as {@link addToStep}. `args` must not change afterwards. */
  add(dbIndex: number, args: readonly string[]): void {
    if (this.isOn) this.addEffect({ dbIndex, args });
  }

  /** As {@link add}, for an effect that makes its arguments on demand. */
  addEffect(effect: Effect): void {
    if (!this.isOn) return;
    if (this.#isDelivering) this.#append(effect);
    else this.#own.push(effect);
  }

  /** Adds an effect that is no change for clients: it goes to `stepEnded` alone, before the effects of the running command. */
  addToStep(dbIndex: number, args: readonly string[]): void {
    if (this.isOn) this.#append({ dbIndex, args });
  }

  /** Whether some consumer needs the effects on a key of this name. */
  wantsKey(key: string): boolean {
    return this.#active.some((consumer) => consumer.wantsKey?.(key) ?? true);
  }

  /** The size of the step's effects so far, as far as they are kept. */
  get keptBytes(): number {
    return this.#keepsStep && this.#stepBytes <= stepBytesMax ? this.#stepBytes : 0;
  }

  /** Adds the running call as it is. */
  addAsCalled({ dbIndex }: DataContext, args: readonly string[]): void {
    this.add(dbIndex, args);
  }

  /** Adds effects that rebuild or delete each key that the running command has changed so far. O(size of these keys). */
  addResults(): void {
    if (!this.isOn) return;
    const done = new Set<string>();
    for (const named of this.#changedKeys) {
      if (done.has(idOfKey(named)) || this.isForeign?.(named) === true || !this.wantsKey(named.key)) continue;
      done.add(idOfKey(named));
      const { dbIndex, key } = named;
      const entry = this.#keyspace.db(dbIndex).peek(key, true);
      for (const args of rebuildingCommands(key, entry, this.#keyspace.level)) this.add(dbIndex, args);
    }
  }

  /** Treats `change` as a command of its own whose effects are its "result". */
  recordResultsOf(change: () => void): void {
    this.#deliverOwn();
    change();
    this.addResults();
    this.#deliverOwn();
  }

  // ── For the execution. Only `beginStep` may be called unless `isOn`. ────────────────────────────────────────────

  beginStep(): void {
    if (this.consumers.length > 0 || this.isOn) this.#askConsumers();
  }

  /** The next step has the same consumers, unless `beginStep` is called. */
  endStep(): void {
    this.#deliverOwn();
    if (this.#stepBytes === 0) return;
    this.#isDelivering = true;
    for (let at = 0; at < this.#active.length; at++) {
      if (this.#stepBytes > stepBytesMax) this.#active[at]!.stepDropped?.();
      else this.#active[at]!.stepEnded?.(this.#step);
    }
    this.#isDelivering = false;
    this.#step = [];
    this.#stepBytes = 0;
  }

  /** All changes of the step so far have been rolled back. May be called unless `isOn`. */
  dropStep(): void {
    this.#own = [];
    this.#changedKeys = [];
    this.#hasChanged = false;
    this.#step = [];
    this.#stepBytes = 0;
  }

  /** What an outer command has added so far precedes the effects of this one. */
  beginCommand(): void {
    this.#deliverOwn();
  }

  endCommand(context: DataContext, command: DataCommand, args: readonly string[]): void {
    const { effects } = command;
    if (this.#hasChanged) {
      if (effects === "as-called") this.addAsCalled(context, args);
      else if (effects === "result") this.addResults();
      else if (typeof effects === "function") effects(context, args);
    }
    if (this.#own.length > 0) {
      if (effects !== "result") this.#deleteExpiredSources(context, command, args);
      if (this.isForeign !== null) this.#leaveOutForeign(this.isForeign);
    }
    this.#deliverOwn();
  }

  /** The command was interrupted by the size limit of a collection, and may have changed a part of any key that it writes. */
  abortCommand({ dbIndex }: DataContext, command: DataCommand, args: readonly string[]): void {
    this.#own = [];
    const keySpecs = command.keySpecs.filter(({ flags }) => flags.includes("RW"));
    for (const at of keysOf({ ...command, keySpecs }, args))
      this.#changedKeys.push({ dbIndex, key: args[at]! });
    this.addResults();
    this.#deliverOwn();
  }

  // ── For the keyspace ────────────────────────────────────────────────────────────────────────────────────────────

  keyChanged({ change, dbIndex, expiredField, isStaged, key }: ChangeEvent): void {
    if (isStaged) return;
    if (change === "expired" || change === "evicted") this.#deliverRemoval(dbIndex, key, ["DEL", key]);
    if (expiredField !== null) this.#deliverRemoval(dbIndex, key, ["HDEL", key, expiredField]);
    else if (change !== "expired" && change !== "evicted" && !this.#isDelivering) {
      this.#hasChanged = true;
      this.#changedKeys.push({ dbIndex, key });
    }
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
    this.#keepsStep = active.some(needsSteps);
    if (this.isOn === count > 0) return;
    this.isOn = count > 0;
    this.#keyspace.changes.subscribe("effects", this.isOn ? this : null);
  }

  /** The expiry itself is reported later, when the key is freed. */
  #deleteExpiredSources({ db }: DataContext, command: DataCommand, args: readonly string[]): void {
    if (db.nextDeadlineMs > this.#keyspace.dueMs || hasOneKeyAtMost(command)) return;
    for (const at of keysOf(command, args)) {
      const key = args[at]!;
      if (db.peek(key, true) === undefined && db.peekStored(key) !== undefined)
        this.addToStep(db.index, ["DEL", key]);
    }
  }

  /** Drops the effects on foreign keys. If an effect names both kinds of keys, the command's results take the place of all. */
  #leaveOutForeign(isForeign: (key: NamedKey) => boolean): void {
    const effects = this.#own;
    this.#own = [];
    for (const effect of effects) {
      const keys = foundCalls(this.#commands, [effect]).flatMap(namedKeysOf);
      if (!keys.some(isForeign)) this.#own.push(effect);
      else if (!keys.every(isForeign)) {
        this.#own = [];
        return this.addResults();
      }
    }
  }

  #deliverRemoval(dbIndex: number, key: string, args: readonly string[]): void {
    if (this.isForeign?.({ dbIndex, key }) === true) return;
    const { pins, shard } = this.#keyspace;
    // The key of a released slot still exists on its new shard.
    const hasMigrated = shard !== null && !shard.table.isOwn(slotOfKey(pins, dbIndex, key));
    if (hasMigrated) this.addToStep(dbIndex, args);
    else this.#deliver([{ dbIndex, args }]);
  }

  #deliverOwn(): void {
    if (this.#isDelivering) return;
    this.#hasChanged = false;
    if (this.#changedKeys.length > 0) this.#changedKeys = [];
    const own = this.#own;
    if (own.length === 0) return;
    this.#own = [];
    this.#deliver(own);
  }

  #deliver(effects: readonly Effect[]): void {
    for (let at = 0; at < effects.length; at++) this.#append(effects[at]!);
    if (this.#isDelivering) return;
    this.#isDelivering = true;
    for (let at = 0; at < this.#active.length; at++) this.#active[at]!.changed?.(effects);
    this.#isDelivering = false;
  }

  #append(effect: Effect): void {
    const { args } = effect;
    for (let at = 0; at < args.length; at++) this.#stepBytes += args[at]!.length + argumentOverheadBytes;
    if (this.#keepsStep && this.#stepBytes <= stepBytesMax) this.#step.push(effect);
    else this.#step.length = 0;
  }
}

function needsSteps({ ignoresSteps }: EffectConsumer): boolean {
  return ignoresSteps !== true;
}
