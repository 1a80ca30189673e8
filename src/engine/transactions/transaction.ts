// What a connection remembers of its transaction: the keys it watches, and the commands that wait for EXEC. Of one connection
// and in memory only; what decides is in the log (commands/transactions/execute.ts).

import type { RunnableCommand } from "../command.ts";
import type { PlacedCommand } from "../ports/client-port.ts";
import { type InnerCall, transactionArgs } from "./codec.ts";
import type { WatchedKey } from "./watch-tokens.ts";

/** A queued command. */
export interface QueuedCommand extends InnerCall {
  readonly command: RunnableCommand;
  readonly isWrite: boolean;
}

/** All operations are O(1) but `toArgs`. */
export class Transaction {
  /** Between MULTI and EXEC or DISCARD. */
  isOpen = false;
  /** A command could not be queued, so EXEC will refuse the rest. */
  isDoomed = false;
  readonly queued: QueuedCommand[] = [];
  /** By database and name. */
  readonly #watched = new Map<string, WatchedKey>();
  /** Where the commands queued next will run: SELECT counts from its place on. */
  #dbIndex = 0;
  #queuedBytes = 0;

  get isWatching(): boolean {
    return this.#watched.size > 0;
  }

  /** It is open, and nothing has been watched, queued or refused. */
  get isEmpty(): boolean {
    return this.isOpen && this.queued.length === 0 && !this.isDoomed && !this.isWatching;
  }

  /** Keys watched now. */
  get watchedCount(): number {
    return this.#watched.size;
  }

  /** Bytes of the queued commands. */
  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  open(dbIndex: number): void {
    this.isOpen = true;
    this.#dbIndex = dbIndex;
  }

  /** Keeps nothing that EXEC would refuse anyhow. */
  queue(command: RunnableCommand, args: readonly string[], isWrite: boolean): void {
    if (this.isDoomed) return;
    this.queued.push({ command, args, isWrite, dbIndex: this.#dbIndex });
    for (const arg of args) this.#queuedBytes += arg.length;
    if (command.scope === "local") this.#dbIndex = command.selectedDatabase?.(args) ?? this.#dbIndex;
  }

  /** Opens the transaction again with `queued`, which has no SELECT: its EXEC was not executed. */
  reopen(queued: readonly QueuedCommand[]): void {
    this.open(queued[0]?.dbIndex ?? 0);
    for (const { command, args, isWrite } of queued) this.queue(command, args, isWrite);
  }

  /** Whether the leader's reply to EXEC is all that the client gets, and nothing of the connection depends on it. */
  get isSelfContained(): boolean {
    const { queued } = this;
    if (this.isDoomed || this.isWatching || queued.length === 0) return false;
    return queued.every(({ command }) => command.scope === "data");
  }

  /** A key watched twice keeps the token of the first time. */
  watch(keys: readonly WatchedKey[]): void {
    for (const watched of keys) {
      const id = `${watched.dbIndex} ${watched.key}`;
      if (!this.#watched.has(id)) this.#watched.set(id, watched);
    }
  }

  unwatch(): void {
    this.#watched.clear();
  }

  /** A command of the client was refused: no other may be done without it, and EXEC has no second try. */
  refused(isExec: boolean): void {
    if (isExec) this.end();
    else if (this.isOpen) this.isDoomed = true;
  }

  /** After EXEC or DISCARD: nothing is queued or watched. */
  end(): void {
    this.isOpen = false;
    this.isDoomed = false;
    this.queued.length = 0;
    this.#queuedBytes = 0;
    this.unwatch();
  }

  /** The command that does in one step what was queued, but for what this node does itself; null when nothing is left. */
  toArgs(): string[] | null {
    const calls = this.queued.filter(({ command }) => command.scope === "data");
    if (calls.length === 0 && !this.isWatching) return null;
    return transactionArgs(
      [...this.#watched.values()],
      calls,
      calls.some(({ isWrite }) => isWrite),
    );
  }

  /** The commands that this node runs itself, each with its place among all. */
  localCommands(): readonly PlacedCommand[] {
    return this.queued.flatMap(({ command, args }, at) =>
      command.scope === "local" ? [{ at, command, args }] : [],
    );
  }
}
