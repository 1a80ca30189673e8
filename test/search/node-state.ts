// A keyspace with its commands and a clock that the test moves. Reads run as reads, and replies are plain values.

import { allCommands } from "../../src/commands/all-commands.ts";
import { nobody } from "../../src/engine/call.ts";
import { Execution } from "../../src/engine/execution.ts";
import { noEvents } from "../../src/engine/execution-events.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { ReplyBuffer } from "../../src/resp/reply-buffer.ts";
import { ReplyParser } from "../../src/resp/reply-parser.ts";
import { plain } from "../server/test-client.ts";

const commands = new CommandTable(allCommands);

export class NodeState {
  readonly keyspace = new Keyspace(databaseCount);
  nowMs = 1_800_000_000_000;
  /** The monotonic clock moves by so much whenever it is read. */
  tickMs = 0;
  #monotonicMs = 0;
  #index = 0;
  readonly #reply = new ReplyBuffer();
  readonly #execution = new Execution(this.keyspace, commands, {
    ...noEvents,
    monotonicMs: () => (this.#monotonicMs += this.tickMs),
  });

  /** Applies an entry without commands. */
  pass(milliseconds) {
    this.nowMs += milliseconds;
    this.#execution.beginEntry(++this.#index, this.nowMs, 1);
  }

  readonly ask = (args) => {
    const found = commands.lookup(args);
    if (found.kind === "error") return `-${found.text}`;
    const call = { command: found.command, args, dbIndex: 0, caller: { ...nobody, mayRunLong: true } };
    if (found.isWrite) {
      this.pass(0);
      this.#execution.run(call, this.#reply);
    } else this.#execution.read(call, this.#reply, { nowMs: this.nowMs });
    const parser = new ReplyParser();
    parser.push(this.#reply.takeAll());
    return plain(parser.next());
  };
}
