// Runs the commands of an append-only file on a keyspace, as Redis does at startup: with the handlers that serve clients, with the
// clock stopped, and a transaction only if both its MULTI and its EXEC are there.
//
// Redis drops the replies. Here an error reply is recorded: the command had an effect where it was logged, so some data are
// missing.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { Execution } from "../../engine/execution.ts";
import { allCommands } from "../../commands/all-commands.ts";
import { CommandTable } from "../../engine/table.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { Caller } from "../../keyspace/waiters.ts";
import type { LoggedCommand } from "../../rdb/logged-commands.ts";
import { noReply } from "../../resp/no-reply.ts";
import type { Reply } from "../../resp/reply.ts";
import { knownCommands } from "../../commands/later-commands.ts";

const caller: Caller = { user: "", noMemory: false, mayRunLong: true };
const errorCharsMax = 80;

export class CommandHistory {
  /** How many commands have run. */
  count = 0;
  /** What could not be done, and how often: a command that vlot does not have, or one with its error. */
  readonly missing = new Map<string, number>();
  readonly #keyspace: Keyspace;
  readonly #commands = new CommandTable(allCommands);
  readonly #execution: Execution;
  readonly #nowMs: number;
  /** The selected database, which may be beyond those that vlot has. */
  #dbIndex = 0;
  /** The commands after a MULTI whose EXEC has not arrived yet. */
  #queue: LoggedCommand[] | null = null;
  #openedAt = 0;
  #error: string | null = null;
  readonly #reply: Reply = Object.assign(Object.create(noReply), {
    error: (text: string) => {
      this.#error ??= text;
    },
  });

  /** `nowMs` is the time of the commands that have no timestamp. */
  constructor(keyspace: Keyspace, nowMs: number) {
    this.#keyspace = keyspace;
    this.#nowMs = nowMs;
    this.#execution = new Execution(keyspace, this.#commands);
  }

  /** A MULTI has no EXEC yet. */
  get isInTransaction(): boolean {
    return this.#queue !== null;
  }

  run(command: LoggedCommand): void {
    const name = command.args.length === 1 ? command.args[0]!.toLowerCase() : "";
    if (name === "multi") {
      this.#queue = [];
      this.#openedAt = command.offset;
    } else if (name === "exec" || name === "discard") {
      const queue = this.#queue ?? [];
      this.#queue = null;
      if (name === "exec") for (const queued of queue) this.#runNow(queued);
    } else if (this.#queue !== null) this.#queue.push(command);
    else this.#runNow(command);
  }

  /** To be called at the end of a file, whose connection ends with it. Returns where a transaction began that has no end; null without one. */
  endFile(): number | null {
    const openedAt = this.#queue === null ? null : this.#openedAt;
    this.#queue = null;
    this.#dbIndex = 0;
    return openedAt;
  }

  #runNow({ args }: LoggedCommand): void {
    this.count += 1;
    if (args[0]!.toLowerCase() === "select") {
      this.#dbIndex = parseSafeInteger(args[1] ?? "") ?? -1;
      return;
    }
    const database = this.#keyspace.databases[this.#dbIndex];
    if (database === undefined) return this.#miss(`in database ${this.#dbIndex}`);
    for (const known of knownCommands(args, database)) this.#execute(known);
  }

  #execute(args: readonly string[]): void {
    const found = this.#commands.lookup(args);
    if (found.kind === "error" || found.command.scope !== "data" || found.isForNodes)
      return this.#miss(args[0]!.toUpperCase());
    this.#error = null;
    const call = { command: found.command, args, dbIndex: this.#dbIndex, caller };
    this.#execution.replay(call, this.#nowMs, this.#reply);
    if (this.#error !== null)
      this.#miss(`${found.fullName.replace("|", " ").toUpperCase()} (${shortened(this.#error)})`);
  }

  #miss(what: string): void {
    this.missing.set(what, (this.missing.get(what) ?? 0) + 1);
  }
}

/** An error text, shortened for a message. */
function shortened(error: string): string {
  return error.slice(0, errorCharsMax).replace(/[^\x20-\x7e]/g, "?");
}
