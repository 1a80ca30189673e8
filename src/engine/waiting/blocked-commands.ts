// Ends the waiting of blocked commands: runs them again when their keys change, answers them when their time is up, and drops them when
// their clients have to retry. For logged commands every replica does the same.

import { rulesAt } from "../../base/level-rules.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { argsForTheRest, countedIdsFrom, type Wait, type Waiter } from "../../keyspace/waiters.ts";
import type { Reply } from "../../resp/reply.ts";
import { compareIds } from "../../values/stream/stream-id.ts";
import { StreamValue } from "../../values/stream/stream-value.ts";
import { type Value, valueType } from "../../values/value.ts";
import type { Call } from "../call.ts";
import type { ExecutionEvents } from "../execution-events.ts";
import { type Denial, denialFor } from "../permissions/permission.ts";
import { defaultUserName } from "../permissions/user.ts";
import { restrictedUser, usersOf } from "../permissions/users.ts";
import { lockRefusalOf, slotRefusalOf } from "../slots/refusals.ts";
import type { CommandTable, FoundCommand } from "../table.ts";
import type { NamedKey } from "../slots/text-lists.ts";
import { orCorrupt } from "../../base/corrupt-value.ts";
import { guardLoggedReply, takeBackReply } from "../interrupted-reply.ts";
import type { MemoryBudget } from "../../base/memory-budget.ts";

/** Runs a blocked command again, as a logged command if `isShared` and else as a read. True if it still waits. */
type Rerun = (call: Call, reply: Reply, isShared: boolean) => boolean;

export class BlockedCommands {
  /** The one that is being run again. */
  retried: Waiter | null = null;
  readonly keyspace: Keyspace;
  readonly commands: CommandTable;
  readonly #events: ExecutionEvents["waiting"];
  readonly #memory: MemoryBudget;
  readonly #rerun: Rerun;
  readonly #onLostKeys: Waiter[] = [];

  constructor(
    keyspace: Keyspace,
    commands: CommandTable,
    events: Pick<ExecutionEvents, "memoryBudget" | "waiting">,
    rerun: Rerun,
  ) {
    this.keyspace = keyspace;
    this.commands = commands;
    this.#events = events.waiting;
    this.#memory = events.memoryBudget;
    this.#rerun = rerun;
  }

  /** An entry of `term` has moved the clock: drops the commands of earlier terms, and ends those whose time is up. */
  beginEntry(term: number): void {
    const { clockMs, waiters } = this.keyspace;
    if (term !== waiters.term) {
      waiters.term = term;
      for (const waiter of [...waiters.shared()]) this.#drop(waiter);
    }
    if (waiters.count === 0) return;
    for (let due = waiters.dueBy(clockMs); due !== undefined; due = waiters.dueBy(clockMs)) {
      if (due.claim !== null && due.claim.atMs <= due.wait.deadlineMs) {
        waiters.setClaim(due, { ...due.claim, atMs: Infinity });
        this.#retry(due);
      } else if (!this.end(due.id, (reply) => reply.nilArray())) waiters.forgetShadowed();
    }
    // Keys that have expired.
    if (waiters.hasReady) this.serve();
  }

  /** Ids are counted from now on. In a log of more than 2^32 entries the old ids are not below the new ones, so their clients ask again. */
  beginCounting(): void {
    const { waiters } = this.keyspace;
    for (const waiter of [...waiters.shared()]) if (waiter.id > countedIdsFrom) this.#drop(waiter);
    waiters.forgetShadowed();
  }

  /** Retries the commands whose keys have changed, until no further key becomes ready. */
  serve(): void {
    const { shard, waiters } = this.keyspace;
    for (let ready = waiters.takeReady(); ready !== undefined; ready = waiters.takeReady()) {
      const { dbIndex, key, newestId, createdAs } = ready;
      // A command that is served leaves the set meanwhile; none is added to it.
      for (const waiter of waiters.waitingFor(ready)) {
        if (shard?.transactions.reserved.has(key) === true) break;
        const entry = this.keyspace.db(dbIndex).peek(key);
        if (entry === undefined && !waiters.someNeedKey) break;
        if (waiter.id > newestId || !isWokenBy(waiter.wait, createdAs, this.keyspace.level)) continue;
        if (entry?.isLost === true || mayBeServed(waiter, entry?.value)) this.#retry(waiter);
      }
    }
    for (let waiter = this.#onLostKeys.shift(); waiter !== undefined; waiter = this.#onLostKeys.shift())
      if (waiters.get(waiter.id) === waiter) this.#retry(waiter);
  }

  /** The key has got a lost value. The next `serve` retries the commands that wait for it, whatever type they wait for. */
  lost({ dbIndex, key }: NamedKey): void {
    for (const waiter of this.keyspace.waiters.all())
      if (waiter.dbIndex === dbIndex && waiter.wait.keys.includes(key)) this.#onLostKeys.push(waiter);
  }

  /** As `DataContext.end`. */
  end(waiterId: number, write: ((reply: Reply) => void) | null): boolean {
    const { waiters } = this.keyspace;
    const waiter = waiters.get(waiterId);
    if (waiter === undefined) return false;
    if (write === null) {
      this.#drop(waiter);
      return true;
    }
    waiters.remove(waiter);
    write(this.#events.replyTo(waiterId));
    this.#events.resolved(waiterId);
    return true;
  }

  /** Drops the reads that wait. */
  dropReads(): void {
    for (const waiter of this.keyspace.waiters.all()) if (!waiter.isShared) this.#drop(waiter);
  }

  #retry(waiter: Waiter): void {
    const { wait, dbIndex, caller } = waiter;
    const found = this.commands.lookup(wait.args);
    if (found.kind === "error" || found.command.scope !== "data") return;
    // A pop that is not in the log must take nothing: its client's node sends it again.
    if (!waiter.isShared && found.isWrite) return this.#drop(waiter);
    const denial = found.isForNodes ? null : denialOfWaiter(this.keyspace, this.commands, waiter, found);
    if (denial !== null) {
      this.#events.denied(waiter.id, { context: "toplevel", denial, found, args: wait.args });
      if (this.end(waiter.id, (reply) => reply.error(denial.text))) return;
    }
    const call: Call = { command: found.command, args: wait.args, dbIndex, caller };
    // The destination of a command such as BLMOVE may have been locked, or have migrated, while the command waited for its source.
    const hasMigrated = this.keyspace.rules.spansSlots && slotRefusalOf(this, call) !== null;
    if (hasMigrated || (!found.isForNodes && lockRefusalOf(this, call) !== null)) return this.#drop(waiter);
    const reply = this.#events.replyTo(waiter.id);
    this.retried = waiter;
    const { sizeBytes } = reply;
    if (waiter.isShared) guardLoggedReply(reply, call, this.keyspace, this.#memory);
    else reply.guard?.begin(this.#memory, "read");
    const isWaiting = orCorrupt(() => this.#rerun(call, reply, waiter.isShared));
    reply.guard?.end();
    if (takeBackReply(isWaiting, this.keyspace, call, { reply, sizeBytes }) !== null) throw isWaiting;
    this.retried = null;
    if (isWaiting === true) return;
    this.keyspace.waiters.remove(waiter);
    this.#events.resolved(waiter.id);
  }

  #drop(waiter: Waiter): void {
    this.keyspace.waiters.remove(waiter);
    const nowMs = Math.max(this.#events.wallMs(), this.keyspace.clockMs);
    this.#events.dropped(waiter.id, argsForTheRest(waiter.wait, nowMs));
  }
}

/** Whether the user of a blocked command has lost permissions while it waited; null if not. Decided from replicated state. */
function denialOfWaiter(
  { definitions, level }: Keyspace,
  commands: CommandTable,
  { caller, dbIndex, isShared, wait }: Waiter,
  found: FoundCommand,
): Denial | null {
  if (isShared && !rulesAt(level).checksWaiterPermissions) return null;
  // The log does not name the default user.
  const user = restrictedUser(caller.user || defaultUserName, usersOf(definitions, commands));
  return user === null ? null : denialFor(user, found, wait.args, dbIndex);
}

/**
 * A quick test of whether a changed key may satisfy a blocked command. Running the command again would tell for certain, but costs
 * some microseconds, and a new stream entry is for only one of a thousand waiting consumers.
 * `value` is what one of the keys holds now, undefined when it is gone. O(log groups).
 */
function mayBeServed({ wait: { type, group }, claim }: Waiter, value: Value | undefined): boolean {
  // A consumer is told that its group is gone.
  if (value === undefined || valueType(value) !== type) return group !== null;
  if (group === null || !(value instanceof StreamValue)) return true;
  const found = value.groups.find({ name: group });
  if (found === undefined || compareIds(found.lastId, value.lastId) < 0) return true;
  const idlest = found.byDelivery.first;
  return claim !== null && idlest !== undefined && idlest.deliveredMs + claim.idleMs < claim.atMs;
}

/**
 * Whether a signal for one of its keys wakes a blocked command; `createdAs` comes from the signal. Creating a key gives two
 * signals: the one of any change, and one with the key's type. As in Redis, only the second wakes a client that waits for a list
 * or a sorted set, so a STORE command that overwrites a value of another type does not. Below feature level 10 every change wakes
 * it.
 */
function isWokenBy({ type }: Wait, createdAs: string | null, level: number): boolean {
  if (createdAs === "any") return true;
  return rulesAt(level).wakesByType && type !== "stream" ? createdAs === type : createdAs === null;
}
