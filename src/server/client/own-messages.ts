// Finds the command of a subscriber's transaction that has caused a message. The data commands run before the transaction's changes of
// subscriptions, and a message does not name its cause, so this goes by its channel and text.

import { stringsOf } from "../../base/argument-views.ts";
import { keysOf } from "../../engine/keys-of.ts";
import type { QueuedCommand } from "../../engine/transactions/transaction.ts";
import type { Publication } from "../messaging/push-message.ts";

/** One for each such transaction. A position is an index of its queued commands. */
export class OwnMessages {
  /** The positions of the PUBLISH commands, by `idOf` their channel and text. */
  readonly #publishing = new Map<string, number[]>();
  /** By key, the position of the first write. */
  readonly #firstWrites = new Map<string, number>();
  readonly #firstScript: number;
  /** How often each subscription has got each of those messages. */
  readonly #counts = new Map<string, number>();

  constructor(queued: readonly QueuedCommand[]) {
    this.#firstScript = queued.findIndex(({ command }) => command.scope === "data" && command.runsOthers);
    for (const [at, { command, isWrite, sent }] of queued.entries()) {
      if (command.scope !== "data" || !isWrite) continue;
      const args = stringsOf(sent);
      if (command.channels === "first") this.#publishing.getOrInsert(idOf(args[1]!, args[2]!), []).push(at);
      else for (const keyAt of keysOf(command, args)) this.#firstWrites.getOrInsert(args[keyAt]!, at);
    }
  }

  /** Whether a PUBLISH of the transaction has this channel and text. */
  isPublished({ channel, text }: Publication): boolean {
    return this.#publishing.has(idOf(channel, text));
  }

  /**
   * The position of the cause of the next message; Infinity if no command can have caused it. Where several scripts or writes can have, it
   * is the first of them, so that a message from before an UNSUBSCRIBE is not taken for a later one.
   */
  positionOf({ channel, kind, name, text }: Publication): number {
    const id = idOf(channel, text);
    const countId = `${kind} ${idOf(name, id)}`;
    const count = this.#counts.get(countId) ?? 0;
    const published = this.#publishing.get(id)?.[count];
    if (published !== undefined) {
      this.#counts.set(countId, count + 1);
      return published;
    }
    const [, form, rest] = /^__key(space|event)@\d+__:(.*)$/s.exec(channel) ?? [];
    const written = form === undefined ? undefined : this.#firstWrites.get(form === "space" ? rest! : text);
    return Math.min(written ?? Infinity, this.#firstScript < 0 ? Infinity : this.#firstScript);
  }
}

function idOf(channel: string, text: string): string {
  return `${channel.length} ${channel}${text}`;
}
