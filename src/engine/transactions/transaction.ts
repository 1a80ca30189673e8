// The transaction of one connection: the keys that it watches, and the commands that wait for EXEC. This is not replicated. Whether the
// transaction runs is decided when its log entry is applied (commands/transactions/execute.ts).

import { ArgumentViews, argumentsOf, type GivenArguments, stringsOf } from "../../base/argument-views.ts";
import type { ByteString } from "../../base/byte-range.ts";
import type { RunnableCommand } from "../command.ts";
import type { PlacedCommand } from "../ports/client-port.ts";
import { type InnerCall, transactionArgs } from "./codec.ts";
import type { WatchedKey } from "./watch-tokens.ts";

/** A queued command. */
export interface QueuedCommand {
  readonly command: RunnableCommand;
  /** Views are held. Whoever executes the transaction may release them afterwards. */
  readonly sent: GivenArguments;
  readonly dbIndex: number;
  readonly isWrite: boolean;
}

/** Later commands are kept as strings, which take less memory than views and the chunks that those refer to. */
const viewedCommandsMax = 32;
const argumentOverheadBytes = 24;
const watchedOverheadBytes = 200;

/** All operations are O(1) but `toArgs`. */
export class Transaction {
  /** Between MULTI and EXEC or DISCARD. */
  isOpen = false;
  /** A command could not be queued, so EXEC will refuse the rest. */
  isDoomed = false;
  /** Replaced by `end`, so whoever has taken it may keep it. */
  queued: QueuedCommand[] = [];
  /** By database and name. */
  readonly #watched = new Map<string, WatchedKey>();
  /** The database of the next queued command, which a queued SELECT changes. */
  #dbIndex = 0;
  #queuedBytes = 0;
  #argumentCount = 0;

  get isWatching(): boolean {
    return this.#watched.size > 0;
  }

  /** Keys watched now. */
  get watchedCount(): number {
    return this.#watched.size;
  }

  /** The memory of the watched keys. O(keys). */
  get watchedBytes(): number {
    return this.#watched.keys().reduce((bytes, id) => bytes + watchedOverheadBytes + 2 * id.length, 0);
  }

  /** What the queued commands take once they are one command. */
  get joinedBytes(): number {
    return this.#queuedBytes + this.#argumentCount * argumentOverheadBytes;
  }

  /** Bytes of the queued commands. */
  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  /** The database for which the next command needs permission. `selected` is the connection's, which as in Valkey counts again once a command was refused. */
  nextDatabase(selected: number): number {
    return this.isOpen && !this.isDoomed ? this.#dbIndex : selected;
  }

  open(dbIndex: number): void {
    this.isOpen = true;
    this.#dbIndex = dbIndex;
  }

  /** Keeps nothing that EXEC would refuse anyhow. Returns the arguments in a form that stays valid until the transaction has been executed. */
  queue(command: RunnableCommand, args: GivenArguments, isWrite: boolean): GivenArguments {
    if (this.isDoomed) return stringsOf(args);
    const staysBytes = args instanceof ArgumentViews && this.queued.length < viewedCommandsMax;
    const sent = staysBytes ? args.copy() : stringsOf(args);
    this.queued.push({ command, sent, isWrite, dbIndex: this.#dbIndex });
    const all = argumentsOf(sent);
    for (let at = 0; at < all.length; at++) this.#queuedBytes += all[at]!.length;
    this.#argumentCount += all.length + 1;
    if (command.scope === "local")
      this.#dbIndex = command.selectedDatabase?.(stringsOf(sent)) ?? this.#dbIndex;
    return sent;
  }

  /** Opens the transaction again with `queued`, which has no SELECT: its EXEC was not executed. */
  reopen(queued: readonly QueuedCommand[]): void {
    this.open(queued[0]?.dbIndex ?? 0);
    for (const { command, sent, isWrite } of queued) this.queue(command, sent, isWrite);
  }

  /** Whether the leader's reply to EXEC is all that the client gets, and nothing of the connection depends on it. */
  get isSelfContained(): boolean {
    return !this.isDoomed && !this.isWatching && this.queued.length > 0 && !this.concernsConnection;
  }

  /** It has a local command, or changes definitions and so perhaps the client's own user. O(queued commands). */
  get concernsConnection(): boolean {
    return this.queued.some(({ command }) => command.scope !== "data" || command.changesDefinitions === true);
  }

  /** A key watched twice keeps the token of the first time. */
  watch(keys: readonly WatchedKey[]): void {
    for (const watched of keys) {
      const id = `${watched.dbIndex} ${watched.key}`;
      if (!this.#watched.has(id)) this.#watched.set(id, watched);
    }
  }

  unwatch(): void {
    if (this.isWatching) this.#watched.clear();
  }

  /** A command of the client was refused. That dooms an open transaction, and a refused EXEC ends it. */
  refused(isExec: boolean): void {
    if (isExec) this.end();
    else if (this.isOpen) this.isDoomed = true;
  }

  /** After EXEC or DISCARD: nothing is queued or watched. */
  end(): void {
    this.isOpen = false;
    this.isDoomed = false;
    this.dropQueued();
    this.unwatch();
  }

  /** Also for a doomed transaction. */
  dropQueued(): void {
    if (this.queued.length > 0) this.queued = [];
    this.#queuedBytes = this.#argumentCount = 0;
  }

  /** The arguments of the one command that runs all queued data commands; null if there are none and no key is watched. */
  toArgs(): ByteString[] | null {
    const calls: InnerCall<ByteString>[] = [];
    let hasWrite = false;
    for (const { command, dbIndex, isWrite, sent } of this.queued) {
      if (command.scope === "data") calls.push({ dbIndex, args: argumentsOf(sent) });
      hasWrite ||= isWrite;
    }
    if (!this.isWatching) return calls.length === 0 ? null : transactionArgs([], calls, hasWrite);
    return transactionArgs([...this.#watched.values()], calls, hasWrite);
  }

  /** The commands that this node runs itself, each with its place among all. */
  localCommands(): readonly PlacedCommand[] {
    return this.queued.flatMap(({ command, sent }, at) =>
      command.scope === "local" ? [{ at, command, args: stringsOf(sent) }] : [],
    );
  }
}
