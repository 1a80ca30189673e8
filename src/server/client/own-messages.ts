// Recognizes the messages of the PUBLISH commands in a subscriber's transaction. The data commands run before the transaction ends any
// subscription, and a message does not name its command, so this goes by the channel and the text.

import { stringsOf } from "../../base/argument-views.ts";
import type { QueuedCommand } from "../../engine/transactions/transaction.ts";
import type { Publication } from "../messaging/push-message.ts";

/** One for each such transaction. A position is an index of its queued commands. */
export class OwnMessages {
  /** The positions of the PUBLISH commands, by `idOf` their message. */
  readonly #positions = new Map<string, number[]>();
  /** How often each subscription has got each of those messages. */
  readonly #counts = new Map<string, number>();

  constructor(queued: readonly QueuedCommand[]) {
    for (const [at, { command, sent }] of queued.entries()) {
      if (command.channels !== "first") continue;
      const [, channel = "", text = ""] = stringsOf(sent);
      const kind = command.keySpecs.length > 0 ? "shard" : "channel";
      this.#positions.getOrInsert(idOf({ kind, name: channel, channel, text }), []).push(at);
    }
  }

  has(publication: Publication): boolean {
    return this.#positions.has(idOf(publication));
  }

  /** The position of the command that has sent this message; -1 if there is none. To be called for each message, in their order. */
  positionOf(publication: Publication): number {
    const id = idOf(publication);
    const countId = JSON.stringify([publication.kind, publication.name, id]);
    const count = this.#counts.get(countId) ?? 0;
    const position = this.#positions.get(id)?.[count] ?? -1;
    if (position >= 0) this.#counts.set(countId, count + 1);
    return position;
  }
}

/** It is the same for a channel's subscribers and for those of patterns. */
function idOf({ channel, kind, text }: Publication): string {
  return `${kind === "shard"} ${channel.length} ${channel}${text}`;
}
