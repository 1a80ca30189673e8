// vlot's command layer without server, log and cluster: table, handlers, keyspace and reply encoder. Each command is an
// entry of its own, stamped with the time of the exchange.

import { byteStringOf } from "../../../src/base/byte-strings.ts";
import { nobody } from "../../../src/engine/call.ts";
import { Execution } from "../../../src/engine/execution.ts";
import { allCommands } from "../../../src/commands/all-commands.ts";
import { CommandTable } from "../../../src/engine/table.ts";
import { databaseCount } from "../../../src/keyspace/database-count.ts";
import { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { errors } from "../../../src/resp/errors.ts";
import { ReplyBuffer } from "../../../src/resp/reply-buffer.ts";
import { viewsFor } from "../../support/argument-views.ts";
import type { Args, Target } from "./target.ts";

/** As all nodes of a cluster have it by now. */
const caller = { ...nobody, mayRunLong: true };

export class InProcessTarget implements Target {
  readonly name = "vlot";
  readonly keyspace = new Keyspace(databaseCount);
  readonly #table = new CommandTable(allCommands);
  readonly #reply = new ReplyBuffer();
  readonly #execution = new Execution(this.keyspace, this.#table);
  #index = 0;
  #dbIndex = 0;

  /** Lookups so far that found their key, and that did not. */
  get hitsAndMisses(): number[] {
    const { hits, misses } = this.keyspace.counters;
    return [hits, misses];
  }

  /** What a node does when nobody asks for anything. */
  defragment(): void {
    while (this.keyspace.defragment());
  }

  exchange(commands: readonly Args[]): Promise<readonly string[]> {
    return Promise.resolve(commands.map((args) => this.run(args)));
  }

  close(): Promise<void> {
    return Promise.resolve();
  }

  run(args: Args): string {
    // The two commands about the connection that the tester itself sends.
    const name = args[0]?.toLowerCase();
    if (name === "select") this.#select(args[1] ?? "");
    else if (name === "hello") {
      this.#reply.protocol = args[1] === "3" ? 3 : 2;
      this.#reply.ok();
    } else this.#runData(args);
    return byteStringOf(this.#reply.takeAll());
  }

  #select(index: string): void {
    const dbIndex = Number(index);
    if (!(dbIndex >= 0 && dbIndex < databaseCount)) return this.#reply.error(errors.databaseOutOfRange);
    this.#dbIndex = dbIndex;
    this.#reply.ok();
  }

  #runData(args: Args): void {
    this.#execution.beginEntry(++this.#index, Date.now(), 1);
    const found = this.#table.lookup(args);
    if (found.kind === "error") return this.#reply.error(found.text);
    if (found.command.scope !== "data") throw new Error(`no data command: ${found.fullName}`);
    const { command } = found;
    const call = {
      command,
      args,
      views: viewsFor(command, args, this.#index),
      dbIndex: this.#dbIndex,
      caller,
    };
    // No logged command may read an index.
    if (command.group === "search" && !found.isWrite)
      return void this.#execution.read(call, this.#reply, { nowMs: Date.now() });
    const waiterId = this.#execution.run(call, this.#reply);
    // Its time has passed, as nobody else is here.
    if (waiterId !== 0) this.#execution.end(waiterId, () => this.#reply.nilArray());
  }
}
