// A replica with all that can notice a write: clients of notifications and messages, a feed, a consumer of effects, and blocked clients.

import { allCommands } from "../../../src/commands/all-commands.ts";
import { nobody } from "../../../src/engine/call.ts";
import { noEvents } from "../../../src/engine/execution-events.ts";
import { Execution } from "../../../src/engine/execution.ts";
import { CommandTable } from "../../../src/engine/table.ts";
import { databaseCount } from "../../../src/keyspace/database-count.ts";
import { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { stateDigest } from "../../../src/keyspace/snapshots/snapshot.ts";
import { noReply } from "../../../src/resp/no-reply.ts";
import { ReplyBuffer } from "../../../src/resp/reply-buffer.ts";
import { viewsFor } from "../../support/argument-views.ts";

export const table = new CommandTable(allCommands);
export const nowMs = 1_700_000_000_000;
const plenty = 2 ** 30;

export class ObservedReplica {
  /** What has been noticed since the last `state`. */
  #noticed = [];
  #waiting = new ReplyBuffer();
  #counters = null;
  /** False for a follower, which writes no replies. */
  isHeard = true;
  protocol = 2;
  /** The room for temporary memory. With little, commands measure their replies in advance. */
  workBytes = plenty;

  constructor(keyspace = new Keyspace(databaseCount)) {
    this.keyspace = keyspace;
    this.execution = new Execution(keyspace, table, {
      ...noEvents,
      waiting: { ...noEvents.waiting, replyTo: () => this.#waiting },
      published: (channel, text) => (this.#noticed.push(`message ${channel} ${text}`), 0),
    });
  }

  /** `hasEffects`: commands then take another path. */
  observe(hasEffects) {
    const note = (text) => void this.#noticed.push(text);
    this.keyspace.observer = {
      commandBegins: () => undefined,
      keyMissed: () => undefined,
      // Clients hear nothing of a key that travels to another shard and back.
      keyChanged: ({ change, dbIndex, key, origin }) =>
        origin === "transaction" || note(`${change} ${dbIndex} ${key}`),
      keyNoticed: ({ event, key }) => note(`${event} ${key}`),
      databaseChanged: (dbIndex) => note(`database ${dbIndex}`),
    };
    if (hasEffects) {
      const stepEnded = (effects) =>
        note(`effects ${Bun.hash(JSON.stringify(effects.map(({ args }) => args)))}`);
      this.execution.effects.consumers.push({ wantsEffects: true, stepEnded });
    }
  }

  /** Applies the command as an entry, always at the same index and time. Returns the encoded reply. */
  apply(args) {
    const { execution, keyspace, protocol, workBytes } = this;
    const found = table.lookup(args);
    if (found.kind === "error") return `-${found.text}`;
    const { command } = found;
    const sizes = { baseBytes: keyspace.dataBytes, dataBytes: plenty, reserveBytes: 0, workBytes };
    execution.allowance.beginEntry({ ...sizes, lacksDisk: true, isTiered: false }, 0);
    execution.beginEntry(1, nowMs, 1);
    const reply = new ReplyBuffer();
    reply.protocol = protocol;
    const caller = { ...nobody, mayRunLong: true, speaksResp3: protocol === 3 };
    const views = viewsFor(command, args, 1);
    execution.run({ command, args, views, dbIndex: 0, caller }, this.isHeard ? reply : noReply);
    return Buffer.from(reply.takeAll()).latin1Slice();
  }

  /** A rollback does not give versions twice. This sets their counters back to where they stood at its first call. */
  rewind() {
    const { keyspace } = this;
    this.#counters ??= [keyspace.revision, keyspace.databases.map(({ lastSequence }) => lastSequence)];
    keyspace.resume(nowMs, ...this.#counters);
  }

  /** The replicated state but for the shard's, and what was noticed since the last call. */
  state() {
    const { keyspace } = this;
    const { removedKeys, shard } = keyspace;
    // A key that has travelled here counts as removed afterwards, which no WATCH of this shard can notice.
    if (shard !== null) Object.assign(keyspace, { removedKeys: null, shard: null });
    const digest = stateDigest(keyspace);
    Object.assign(keyspace, { removedKeys, shard });
    const served = Buffer.from(this.#waiting.takeAll()).latin1Slice();
    const { dataBytes, waiters } = keyspace;
    return { digest, dataBytes, waiterCount: waiters.count, served, noticed: this.#noticed.splice(0) };
  }
}
