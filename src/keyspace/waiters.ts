// Commands that wait for keys (BLPOP and its kin), as all replicas know them: who waits is part of the state, so that an element
// goes to the same client on every node, in the same entry as the write that brought it. A waiter is its command, to be run
// again when one of its keys has changed; whoever waits longest comes first. A node also keeps its own reads here (XREAD, and
// pops that are not logged yet), which take nothing away: those are no part of the state.
//
// Waiters live for one term at most: with their leader they lose the way to the client that waits, and the first entry of the
// next leader drops them, so that no element is ever given to nobody.

import { assert } from "../base/assert.ts";
import { Heap } from "../base/heap.ts";
import { LockSet } from "../shard-state/lock-set.ts";
import type { ValueType } from "../values/value.ts";
import type { ChangeEvent, ChangeEvents, ChangeSubscriber } from "./change-events.ts";

/** What a command waits for. */
export interface Wait {
  /** Changes of keys that hold something else are nothing to it. */
  readonly type: ValueType;
  /** At least one. */
  readonly keys: readonly string[];
  /** Milliseconds since 1970; Infinity for ever. */
  readonly deadlineMs: number;
  /** The command as it is to be run again. */
  readonly args: readonly string[];
  /**
   * Which argument says for how long to wait, and in what unit: asked anew elsewhere, the command waits for the rest. Only the
   * node of the client needs it.
   */
  readonly timeout?: { readonly at: number; readonly unitMs: number };
  /** The consumer group that it reads a stream for: it hears as well when that is gone. Null for all others. */
  readonly group: string | null;
  /** The number of a waiter that has ended, whose number and place in the order of arrival this one takes. */
  readonly formerId?: number | undefined;
}

/** What XREADGROUP with CLAIM waits for beside new entries. */
export interface Claim {
  /** For how long a pending entry must have been idle. */
  readonly idleMs: number;
  /** When the first one will have been, and the command is tried again; Infinity while none is pending. */
  readonly atMs: number;
}

/** Who asked for the command: whose permissions count, and what it may take. */
export interface Caller {
  /** The id of the ACL user (engine/permissions/user-id.ts); "" for the node itself, which may do all. */
  readonly user: string;
  /** Only for a prepared part of a cross-shard transaction: `permissionsOfCaller` at its PREPARE. A later change of the user does not count. */
  readonly permissions?: string;
  /** With `permissions`: the user's definition when the part began to run. They count only until the part itself changes that. */
  readonly definition?: string;
  /** More memory than `maxmemory` was in use when the leader logged the command: none may need more. */
  readonly noMemory: boolean;
  /** With `noMemory`: the cause is not the memory, but a disk that is nearly full. From feature level 17 on. */
  readonly noDiskSpace?: boolean;
  /**
   * All nodes had feature level 5 when the leader logged the command: its scripts run under the wider limits. What else a command
   * does otherwise since that level goes by this as well.
   */
  readonly mayRunLong: boolean;
  /** To the client, all shards are one server. Only for a command that runs others, and in the log from feature level 15 on. */
  readonly seesOneServer?: boolean;
  /** The node itself has issued the command. From feature level 16 on, any other logged command without a `user` is the default user's. */
  readonly isNode?: boolean;
  /** The client speaks RESP3. Only for a transaction, and in the log from feature level 20 on: the size of its reply depends on it. */
  readonly speaksResp3?: boolean;
  /** The largest reply that the sender can hold (forwarding/reply-limits.ts). Only for a command that runs others, from feature level 20 on. */
  readonly replyBytesMax?: number | undefined;
}

/**
 * From feature level 9 on, shared waiters are numbered consecutively above this. Before that an id was `index * 2^20 + ordinal`, which
 * stays below this for the first 2^32 entries, so ids go on ascending across an upgrade. 2^52 more fit into a double.
 */
export const countedIdsFrom = 2 ** 52;

/** One command that waits. */
export class Waiter {
  /** Ascends with arrival. Above 0 for those that replicas share, below for this node's own reads. */
  readonly id: number;
  readonly dbIndex: number;
  readonly wait: Wait;
  readonly caller: Caller;
  /** Set by `Waiters.setClaim`. */
  claim: Claim | null = null;
  heapIndex = -1;

  constructor(id: number, dbIndex: number, wait: Wait, caller: Caller) {
    this.id = id;
    this.dbIndex = dbIndex;
    this.wait = wait;
    this.caller = caller;
  }

  get isShared(): boolean {
    return this.id > 0;
  }

  /** When it times out or is tried again, whichever is first. */
  get dueMs(): number {
    return Math.min(this.wait.deadlineMs, this.claim?.atMs ?? Infinity);
  }
}

interface ReadyKey {
  readonly dbIndex: number;
  readonly key: string;
  /**
   * Number of the newest shared waiter when it changed. Those who came later have seen the change, and must not be tried for
   * it: another node, where nobody waited for the key yet, has not even noted it.
   */
  readonly newestId: number;
  /** The type with which the key was created; "any" when its whole database was replaced; null when it has only changed. */
  readonly createdAs: string | null;
}

/** Subscribed to changes while anybody waits. Adding and removing are O(keys log waiters). */
export class Waiters implements ChangeSubscriber {
  /** The term in which all shared waiters came. */
  term = 0;
  /** How many ids `nextId` has given. Replicated. */
  issuedCount = 0;
  /** For `keysAwaitedBy`, by the names that it has been asked for. */
  readonly #keysByCommand = new Map<string, LockSet>();
  readonly #all = new Map<number, Waiter>();
  /** By `dbIndex:key`, in the order of arrival. */
  readonly #byKey = new Map<string, Set<Waiter>>();
  readonly #deadlines = new Heap<Waiter>(endsBefore);
  readonly #readDeadlines = new Heap<Waiter>(endsBefore);
  #ready: ReadyKey[] = [];
  #needingKey = 0;
  /** The highest number of a shared waiter so far; of this node alone, as a snapshot has only those that still wait. */
  #newestId = 0;
  readonly #changes: ChangeEvents;

  constructor(changes: ChangeEvents) {
    this.#changes = changes;
  }

  get count(): number {
    return this.#all.size;
  }

  /** Somebody wants to hear of keys that are gone. */
  get someNeedKey(): boolean {
    return this.#needingKey > 0;
  }

  /** Keys have changed that somebody waits for. */
  get hasReady(): boolean {
    return this.#ready.length > 0;
  }

  /** The earliest deadline of a shared waiter, milliseconds since 1970; Infinity when there is none. */
  get nextDeadlineMs(): number {
    return this.#deadlines.first?.dueMs ?? Infinity;
  }

  /** Of this node's own reads, the one with the earliest deadline. It needs no entry to end. */
  get firstDueRead(): Waiter | undefined {
    return this.#readDeadlines.first;
  }

  /** Those that replicas share, in the order of arrival. */
  *shared(): Generator<Waiter, void, undefined> {
    for (const waiter of this.#all.values()) if (waiter.isShared) yield waiter;
  }

  /** A list of its own. */
  all(): readonly Waiter[] {
    return [...this.#all.values()];
  }

  get(id: number): Waiter | undefined {
    return this.#all.get(id);
  }

  /** The keys that calls with this first word wait for. It is kept up to date from the first call on, which takes O(waiters). */
  keysAwaitedBy(name: string): LockSet {
    let awaited = this.#keysByCommand.get(name);
    if (awaited !== undefined) return awaited;
    this.#keysByCommand.set(name, (awaited = new LockSet()));
    for (const { wait } of this.#all.values())
      if (wait.args[0] === name) awaited.add({ keys: wait.keys, isWhole: false });
    return awaited;
  }

  /** The id of the next shared waiter. */
  nextId(): number {
    assert(this.issuedCount < Number.MAX_SAFE_INTEGER - countedIdsFrom, "fewer than 2^52 waiter ids");
    return countedIdsFrom + ++this.issuedCount;
  }

  /** `waiter` has the highest id of its sort so far, or a former id; that takes time by the number of waiters. */
  add(waiter: Waiter): void {
    if (waiter.wait.formerId === undefined) return this.#link(waiter);
    const later = [...this.shared()].filter(({ id }) => id > waiter.id);
    for (const each of later) this.remove(each);
    for (const each of [waiter, ...later]) this.#link(each);
  }

  #link(waiter: Waiter): void {
    this.#all.set(waiter.id, waiter);
    this.#changes.subscribe("waiters", this);
    if (waiter.isShared) this.#newestId = waiter.id;
    this.#keysByCommand.get(waiter.wait.args[0]!)?.add({ keys: waiter.wait.keys, isWhole: false });
    if (waiter.wait.group !== null) this.#needingKey++;
    for (const key of waiter.wait.keys) {
      const name = `${waiter.dbIndex}:${key}`;
      const others = this.#byKey.get(name);
      if (others === undefined) this.#byKey.set(name, new Set([waiter]));
      else others.add(waiter);
    }
    if (waiter.dueMs !== Infinity) this.#deadlinesOf(waiter).push(waiter);
  }

  /** `waiter` waits. */
  setClaim(waiter: Waiter, claim: Claim): void {
    if (waiter.heapIndex >= 0) this.#deadlinesOf(waiter).delete(waiter);
    waiter.claim = claim;
    if (waiter.dueMs !== Infinity) this.#deadlinesOf(waiter).push(waiter);
  }

  /** False when it waits no more. */
  remove(waiter: Waiter): boolean {
    if (!this.#all.delete(waiter.id)) return false;
    this.#unlink(waiter);
    if (this.#all.size === 0) this.#changes.subscribe("waiters", null);
    return true;
  }

  /**
   * Below feature level 9 and past index 2^33 two waiters may have got the same id, of which only one can be found by it. Forgets the
   * others, which would take elements for ever. O(keys waited for).
   */
  forgetShadowed(): void {
    const linked = new Set([...this.#byKey.values()].flatMap((waiters) => [...waiters]));
    for (const waiter of linked) if (this.#all.get(waiter.id) !== waiter) this.#unlink(waiter);
  }

  #deadlinesOf({ isShared }: Waiter): Heap<Waiter> {
    return isShared ? this.#deadlines : this.#readDeadlines;
  }

  #unlink(waiter: Waiter): void {
    this.#keysByCommand.get(waiter.wait.args[0]!)?.delete({ keys: waiter.wait.keys, isWhole: false });
    if (waiter.wait.group !== null) this.#needingKey--;
    for (const key of waiter.wait.keys) {
      const name = `${waiter.dbIndex}:${key}`;
      const others = this.#byKey.get(name);
      others?.delete(waiter);
      if (others?.size === 0) this.#byKey.delete(name);
    }
    if (waiter.heapIndex >= 0) this.#deadlinesOf(waiter).delete(waiter);
  }

  /** A key that is created becomes ready twice: as for any change, and with its type. */
  keyChanged({ createdAs, dbIndex, isStaged, key }: ChangeEvent): void {
    if (isStaged || !this.#byKey.has(`${dbIndex}:${key}`)) return;
    const newestId = this.#newestId;
    this.#ready.push({ dbIndex, key, newestId, createdAs: null });
    if (createdAs !== null) this.#ready.push({ dbIndex, key, newestId, createdAs });
  }

  /** O(keys waited for). */
  databaseChanged(dbIndex: number): void {
    const prefix = `${dbIndex}:`;
    for (const name of this.#byKey.keys())
      if (name.startsWith(prefix))
        this.#ready.push({
          dbIndex,
          key: name.slice(prefix.length),
          newestId: this.#newestId,
          createdAs: "any",
        });
  }

  /** The key's reservation has ended, so those who wait for it are tried again. */
  keyReleased(dbIndex: number, key: string): void {
    if (this.#byKey.has(`${dbIndex}:${key}`))
      this.#ready.push({ dbIndex, key, newestId: this.#newestId, createdAs: "any" });
  }

  /** Returns what forgets the keys that become ready from now on. */
  saved(): () => void {
    const { length } = this.#ready;
    return () => void this.#ready.splice(length);
  }

  /** The key that changed first of those not taken yet. */
  takeReady(): ReadyKey | undefined {
    return this.#ready.shift();
  }

  /** Who waits for the key, longest first, as it is while one looks. */
  waitingFor({ dbIndex, key }: Pick<ReadyKey, "dbIndex" | "key">): Iterable<Waiter> {
    return this.#byKey.get(`${dbIndex}:${key}`) ?? [];
  }

  /** The one whose deadline is the earliest and has come by `clockMs`; undefined when there is none. */
  dueBy(clockMs: number): Waiter | undefined {
    const first = this.nextDeadlineMs <= clockMs ? this.#deadlines.first : this.firstDueRead;
    return first !== undefined && first.dueMs <= clockMs ? first : undefined;
  }
}

/** The command of a waiter as it is to be asked anew at `nowMs`: it waits for the rest of its time. */
export function argsForTheRest({ args, timeout, deadlineMs }: Wait, nowMs: number): readonly string[] {
  if (timeout === undefined || deadlineMs === Infinity) return args;
  const rest = args.slice();
  rest[timeout.at] = String(Math.max(1, deadlineMs - nowMs) / timeout.unitMs);
  return rest;
}

function endsBefore(a: Waiter, b: Waiter): boolean {
  const difference = a.dueMs - b.dueMs;
  return difference < 0 || (difference === 0 && a.id < b.id);
}
