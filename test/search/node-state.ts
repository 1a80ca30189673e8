// A keyspace with its commands and a clock that the test moves. Reads run as reads, and replies are plain values.

import { allCommands } from "../../src/commands/all-commands.ts";
import { nobody } from "../../src/engine/call.ts";
import { Execution } from "../../src/engine/execution.ts";
import { noEvents } from "../../src/engine/execution-events.ts";
import { builtInQueryDefaults } from "../../src/engine/query-defaults.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { ReplyBuffer } from "../../src/resp/reply-buffer.ts";
import { ReplyParser } from "../../src/resp/reply-parser.ts";
import { plain } from "../server/test-client.ts";

const commands = new CommandTable(allCommands);

/** The options with which search follows Redis. */
export const redisDefaults = {
  ...builtInQueryDefaults,
  isStrict: true,
  prefixBytesMin: 2,
  stemmedBytesMin: 4,
};

export class NodeState {
  readonly keyspace = new Keyspace(databaseCount);
  nowMs = 1_800_000_000_000;
  /** The monotonic clock moves by so much whenever it is read. */
  tickMs = 0;
  queryDefaults = builtInQueryDefaults;
  #monotonicMs = 0;
  #index = 0;
  readonly #reply = new ReplyBuffer();
  readonly #execution = new Execution(this.keyspace, commands, {
    ...noEvents,
    monotonicMs: () => (this.#monotonicMs += this.tickMs),
    queryDefaults: () => this.queryDefaults,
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
    return takeValue(this.#reply);
  };

  /** Runs the first slice of a query, and returns a function that runs the next one. That gives undefined, and at last the reply. */
  begin(args, sliceSteps) {
    const reply = new ReplyBuffer();
    const job = {};
    const continuation = {
      leave: null,
      run: (budget, work) => Object.assign(job, { budget, work: work(reply) }),
    };
    const call = { command: commands.lookup(args).command, args, dbIndex: 0, caller: nobody };
    this.#execution.read(call, reply, { nowMs: this.nowMs, continuation });
    const runSlice = () => {
      job.budget.beginSlice(() => 0, 1, sliceSteps);
      job.step = job.work.next();
      job.budget.endSlice();
    };
    runSlice();
    return () => {
      if (!job.step.done) return void runSlice();
      return job.step.value === null ? takeValue(reply) : `-${job.step.value}`;
    };
  }
}

function takeValue(reply) {
  const parser = new ReplyParser();
  parser.push(reply.takeAll());
  return plain(parser.next());
}
