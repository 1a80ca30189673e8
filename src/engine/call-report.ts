// What the node of a client has to know of a call and cannot tell from its arguments or its reply: the keys that it has read, for
// CLIENT TRACKING, what its user was denied, for ACL LOG, and where it has published messages. The node that runs the call fills the report, and sends it along with
// the reply if the client is connected to another node. Nothing in it may influence replicated state.

import { shortened } from "../base/byte-strings.ts";
import { type KeyMark, markOf, mayHaveChanged } from "../keyspace/key-marks.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import type { DeniedAttempt } from "./permissions/denial-log.ts";
import { type Denial, deniedObjectOf } from "./permissions/permission.ts";
import type { DataCommand } from "./command.ts";
import { hasHiddenKeys, keysOf } from "./keys-of.ts";
import type { SlottedCall } from "./slots/ownership.ts";
import type { FoundCommand } from "./table.ts";

/** The same denial, `count` times in a row. */
export interface ReportedDenial extends Pick<DeniedAttempt, "context" | "kind" | "object"> {
  count: number;
}

export interface ReportedReads {
  /** Keys that have not changed since the call read them last. */
  readonly current: readonly string[];
  /** Keys that the call has read and then changed. */
  readonly rewritten: readonly string[];
}

/** A command that has run within the call. */
export interface ReportedInnerCall {
  readonly args: readonly string[];
  readonly dbIndex: number;
  /** Of a script, and not of a transaction. */
  readonly isOfScript: boolean;
}

/** A call that a report can be attached to. */
export interface ReportedCall {
  /** Null or missing while there is nothing to report, and nobody wants to know the reads. */
  report?: CallReport | null;
}

/** Limits of one report. A key counts as its length plus `keyOverheadBytes`. */
const keyBytesMax = 4 * 1024 * 1024;
const keyOverheadBytes = 32;
const denialsMax = 128;
const objectBytesMax = 512;
const noCalls: readonly ReportedInnerCall[] = [];

interface ReadVersion {
  readonly dbIndex: number;
  readonly mark: KeyMark;
}

/** The report of one run of one call. Its size is limited. */
export class CallReport {
  readonly wantsReads: boolean;
  /** Null until the call has ended, and if it has read more keys than a report holds. */
  reads: ReportedReads | null = null;
  readonly denials: ReportedDenial[] = [];
  /** Only for a gateway that has clients in MONITOR mode. */
  innerCalls: readonly ReportedInnerCall[] = noCalls;
  /** For each shard that has to relay messages of the call, the index of their entry. */
  readonly published = new Map<string, number>();
  readonly #versions = new Map<string, ReadVersion>();
  readonly #rewritten = new Set<string>();
  #keyBytes = 0;
  /** What the parts of a cross-shard call have read; null once that is unknown for one of them. */
  #readsOfParts: Set<string> | null | undefined = undefined;

  constructor(wantsReads: boolean) {
    this.wantsReads = wantsReads;
  }

  /** As in Redis, a script counts by the commands that it calls, and not by the keys that it is given. */
  recordKeysOf(keyspace: Keyspace, { args, command, dbIndex }: SlottedCall): void {
    if (command.runsOthers === true || !command.flags.includes("readonly")) return;
    for (const at of keysOf(command, args)) this.recordRead(keyspace, dbIndex, args[at] ?? "");
  }

  /** The call is about to read `key`. */
  recordRead(keyspace: Keyspace, dbIndex: number, key: string): void {
    if (this.#keyBytes > keyBytesMax) return;
    const known = this.#versions.get(key);
    if (known === undefined) this.#keyBytes += key.length + keyOverheadBytes;
    else if (hasChanged(keyspace, key, known)) this.#rewritten.add(key);
    this.#versions.set(key, { dbIndex, mark: markOf(keyspace, dbIndex, key) });
  }

  /** The call has ended, and no other has run yet. */
  endReads(keyspace: Keyspace): void {
    const current: string[] = [];
    for (const [key, known] of this.#versions) {
      if (hasChanged(keyspace, key, known)) this.#rewritten.add(key);
      else current.push(key);
    }
    this.reads = this.#keyBytes > keyBytesMax ? null : { current, rewritten: [...this.#rewritten] };
  }

  /** Blocked clients were served before the call's reply leaves: the reads count as unknown if that has changed one of the keys. */
  checkReads(keyspace: Keyspace): void {
    if (this.reads?.current.some((key) => hasChanged(keyspace, key, this.#versions.get(key)!)) === true)
      this.reads = null;
  }

  /** A shard has answered a part of this call, and has reported these reads. */
  addPart(reads: ReportedReads | null): void {
    if (reads === null || this.#readsOfParts === null) return void (this.#readsOfParts = null);
    this.#readsOfParts ??= new Set();
    for (const keys of [reads.current, reads.rewritten]) for (const key of keys) this.#readsOfParts.add(key);
  }

  /** A cross-shard call has ended. Its own changes are announced like any others. */
  endParts(): void {
    if (this.#readsOfParts != null) this.reads ??= { current: [...this.#readsOfParts], rewritten: [] };
  }

  addDenial(denial: ReportedDenial): void {
    const last = this.denials.at(-1);
    if (last?.kind === denial.kind && last.context === denial.context && last.object === denial.object)
      last.count += denial.count;
    else if (this.denials.length < denialsMax) this.denials.push(denial);
  }
}

/** Whether the keys that a call of `command` reads, in the sense of CLIENT TRACKING, are known only when it has run. */
export function readsIndirectly(command: DataCommand): boolean {
  return command.runsOthers === true || (command.flags.includes("readonly") && hasHiddenKeys(command));
}

/** A command that was denied, and where it stood. */
export interface DeniedCall {
  readonly context: DeniedAttempt["context"];
  readonly denial: Pick<Denial, "position" | "reason">;
  readonly found: Pick<FoundCommand, "fullName">;
  readonly args: readonly string[];
}

/** The denial of the keys behind an index or a change feed. ACL LOG shows its name as the object. */
export function indirectDenial(
  fullName: string,
  name: string,
  reason: "database" | "key" = "key",
): DeniedCall {
  return {
    context: "toplevel",
    denial: { reason, position: 1 },
    found: { fullName },
    args: [fullName, name],
  };
}

/** Adds a denial to the report of `call`, which gets one if it has none. */
export function reportDenial(call: ReportedCall, { context, denial, found, args }: DeniedCall): void {
  const { reason } = denial;
  // Redis does not log these.
  if (reason === "pattern") return;
  const object = shortened(deniedObjectOf(denial, found.fullName, args), objectBytesMax);
  (call.report ??= new CallReport(false)).addDenial({ kind: reason, context, object, count: 1 });
}

/** Adds to the report of `call` that it has published in the entry at `index` of that shard. */
export function reportMessage(call: ReportedCall, shardId: string, index: number): void {
  (call.report ??= new CallReport(false)).published.set(shardId, index);
}

function hasChanged(keyspace: Keyspace, key: string, { dbIndex, mark }: ReadVersion): boolean {
  return mayHaveChanged(keyspace, dbIndex, key, mark);
}
