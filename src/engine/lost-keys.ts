// Keeps commands from the lost values of a keyspace (keyspace/records/cold-records.ts). It decides from replicated state alone, before a
// command has changed anything, so every replica refuses the same.
//
// When the log is replayed after a loss, a command may already have been answered with a result that came from the bytes. Nobody can compute
// that result again, so the keys that the command may have written become lost too. docs/internals/safety.md has the argument.

import { corruptValueText } from "../base/corrupt-value.ts";
import { mayHaveChanged } from "../keyspace/key-marks.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import { callsIn, carriedBy, neededKeyAmong, type UnreadableKeys, writtenKeysOf } from "./needed-values.ts";
import { type FoundCall, namedKeysOf } from "./slots/named-keys.ts";
import type { NamedKey } from "./slots/text-lists.ts";
import type { CommandTable } from "./table.ts";
import { type GivenArguments, stringsOf } from "../base/argument-views.ts";
import type { DataContext } from "./context.ts";
import type { Reply } from "../resp/reply.ts";
import { idOfKey } from "./slots/footprint.ts";

/** More than any replay counts, so that no version or WATCH token from before a loss means something else after it. Part of feature level 17. */
const skippedRevisions = 2 ** 32;

/** One for each execution. */
export class LostKeys {
  /** The running command may have been answered before a value was lost. */
  wasAnswered = false;
  /** With `wasAnswered`: that answer may have been a refusal, for an earlier loss. */
  mayHaveBeenRefused = false;
  /** The revision before the first such command was left out; null if none was. Later revisions differ from those that clients have seen. */
  exactRevision: number | null = null;
  /** Is told of each such command that is left out, and of the keys that become lost by that. */
  leftOut: (call: FoundCall, keys: readonly NamedKey[], hasScript: boolean) => void = () => undefined;
  readonly keyspace: Keyspace;
  readonly commands: CommandTable;
  readonly #lost: UnreadableKeys;
  /** Is called for each key that has become lost. */
  readonly #changed: (key: NamedKey) => void;
  /** What the calls within the running command may have written, while `wasAnswered`. */
  #written: NamedKey[] = [];
  #isStopped = false;
  /** The running command needs no value, but names a lost key. */
  #namedKey: NamedKey | null = null;

  constructor(keyspace: Keyspace, commands: CommandTable, changed: (key: NamedKey) => void) {
    this.keyspace = keyspace;
    this.commands = commands;
    this.#changed = changed;
    this.#lost = { has: ({ isLost }) => isLost, entriesIn: (dbIndex) => keyspace.db(dbIndex).lostEntries };
  }

  /** False while no call can be refused. O(1) if no value was ever lost. */
  get isOn(): boolean {
    return this.wasAnswered || this.keyspace.hasLostKeys;
  }

  /** Gives lost values to those of the keys that exist. To be called between commands. */
  lose(keys: readonly NamedKey[]): void {
    for (const { dbIndex, key } of keys)
      if (this.keyspace.db(dbIndex).peek(key, true) !== undefined) this.#lose({ dbIndex, key }, true);
  }

  /** The error reply to a command that is within no other; null if it may run, and `end` has to follow then. */
  refusalOf(call: FoundCall, isLogged: boolean): string | null {
    if (!this.isOn) return null;
    const isReplayed = isLogged && this.wasAnswered;
    // The calls of a script are checked one by one. So are those of a transaction that has run before, whose other results stay.
    const hasRun = isReplayed && !this.mayHaveBeenRefused;
    const isCheckedInside = call.command.script !== undefined || (hasRun && call.command.runsOthers === true);
    const lost = isCheckedInside ? null : neededKeyAmong(this, call, this.#lost);
    if (!isReplayed) return lost === null ? null : refusalFor(lost);
    const unknown = lost ?? this.#uncertainWatchOf(call);
    if (unknown !== null) this.#leaveOut(call);
    else if (call.command.runsOthers !== true) this.#namedKey = this.#lostKeyNamedBy(call);
    return unknown === null ? null : refusalFor(unknown);
  }

  /** Runs a logged command between `refusalOf` and `end`. */
  run(call: FoundCall, reply: Reply, perform: () => void): void {
    const refusal = this.refusalOf(call, true);
    if (refusal === null) perform();
    else reply.error(refusal);
    this.end(call);
  }

  /** As `refusalOf`, for a call within another command. A refusal stops that command, if it can be rolled back. */
  innerRefusalOf(call: FoundCall, context: DataContext, isOfScript: boolean): string | null {
    const { attempts, isLogged, part } = context;
    const isReplayed = isLogged && this.wasAnswered;
    // After SWAPDB, a transaction can reach a lost key that `refusalOf` has not found. One that has run before keeps its other results.
    const isLimited = attempts.isLimited && part === null && (!isReplayed || this.mayHaveBeenRefused);
    const needed = call.command.script === undefined ? neededKeyAmong(this, call, this.#lost) : null;
    // A script may act on whether the key exists, which is not known either.
    const lost = needed ?? (isReplayed && isOfScript ? this.#lostKeyNamedBy(call) : null);
    if (isReplayed && (attempts.isForKeys || isLimited)) {
      for (const key of writtenKeysOf(this.commands, call)) this.#written.push(key);
      this.#isStopped ||= lost !== null;
    } else if (isReplayed && lost !== null) this.#leaveOut(call);
    if (lost === null) return null;
    const refusal = refusalFor(lost);
    if (attempts.isForKeys) attempts.stop(refusal);
    else if (isLimited) attempts.stopAtLimit(refusal);
    return refusal;
  }

  /** To be called after a logged command that is within no other. */
  end(call: FoundCall): void {
    if (!this.wasAnswered || this.keyspace.savepoint !== null) return;
    const named = this.#namedKey;
    // A write that has left the key as it was, such as RENAMENX, may have done otherwise if the key did not exist.
    if (named !== null && this.#isLost(named) && namedKeysOf(call).length > 1) this.#leaveOut(call);
    if (this.#isStopped) this.#leaveOut(call, this.#written);
    this.#written = [];
    this.#isStopped = false;
    this.#namedKey = null;
  }

  /** A watched key that has changed since the revisions differ: its token cannot tell whether the transaction ran. */
  #uncertainWatchOf(call: FoundCall): NamedKey | null {
    const { exactRevision: revision, keyspace } = this;
    if (revision === null) return null;
    const hasChanged = ({ dbIndex, key }: NamedKey): boolean =>
      mayHaveChanged(keyspace, dbIndex, key, {
        revision,
        exists: keyspace.db(dbIndex).peek(key, true) !== undefined,
      });
    return carriedBy(call)?.watched.find(hasChanged) ?? null;
  }

  /** Only after a command was left out, which may have created or removed the key. */
  #lostKeyNamedBy(call: FoundCall): NamedKey | null {
    return this.exactRevision === null ? null : (namedKeysOf(call).find((key) => this.#isLost(key)) ?? null);
  }

  #isLost({ dbIndex, key }: NamedKey): boolean {
    return this.keyspace.databases[dbIndex]?.peek(key, true)?.isLost === true;
  }

  #leaveOut(call: FoundCall, alsoWritten: readonly NamedKey[] = []): void {
    const { keyspace } = this;
    const named = [...writtenKeysOf(this.commands, call), ...alsoWritten];
    const keys = [...new Map(named.map((key) => [idOfKey(key), key])).values()];
    const isWrite = call.command.effects !== undefined;
    if (isWrite && this.exactRevision === null) {
      this.exactRevision = keyspace.revision;
      keyspace.skipRevisions(skippedRevisions);
    }
    // The command may have extended a TTL, and the key must not vanish unnoticed.
    for (const key of keys) if (key.dbIndex < keyspace.databases.length) this.#lose(key, false);
    if (isWrite)
      this.leftOut(
        call,
        keys,
        callsIn(this.commands, call).some(({ command }) => command.script !== undefined),
      );
  }

  #lose(named: NamedKey, keepsExpiry: boolean): void {
    this.keyspace.db(named.dbIndex).lose(named.key, keepsExpiry);
    // Redis replicas have the old value, or the result of the command.
    this.keyspace.replicationStream = null;
    this.#changed(named);
  }
}

/** To be asked before a call within the running command is charged or executed: the error reply if it needs a lost value, which stops an attempt. */
export function innerRefusalForLostKey(
  context: DataContext,
  { args, command, dbIndex }: Omit<FoundCall, "args"> & { readonly args: GivenArguments },
  isOfScript: boolean,
): string | null {
  return context.lostKeys.innerRefusalOf({ command, args: stringsOf(args), dbIndex }, context, isOfScript);
}

function refusalFor({ key }: NamedKey): string {
  return `ERR ${corruptValueText(key)}`;
}
