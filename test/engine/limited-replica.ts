// A replica that applies entries with an allowance, without real memory behind it.

import { allCommands } from "../../src/commands/all-commands.ts";
import { featureLevel } from "../../src/base/version.ts";
import { nobody } from "../../src/engine/call.ts";
import { Execution } from "../../src/engine/execution.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { errors } from "../../src/resp/errors.ts";
import { ReplyRecorder, replyText } from "../commands/reply-recorder.ts";

const table = new CommandTable(allCommands);
export const megabyte = 2 ** 20;
export const oom = `(error) ${errors.outOfMemory}`;
const reserveBytes = 100_000;
/** How much of the three reserves is used up. */
export const full = (usedCount) => ({ dataBytes: (1 - usedCount) * reserveBytes, workBytes: 30 * megabyte });

export class Replica {
  keyspace = new Keyspace(databaseCount);
  #execution = new Execution(this.keyspace, table);
  #index = 0;

  constructor(level = featureLevel) {
    this.#execution.setLevel(level);
  }

  get room() {
    return this.#execution.room;
  }

  /** Applies the commands as one entry, and gives their replies. */
  entry(given, ...calls) {
    const base = { baseBytes: this.keyspace.dataBytes, reserveBytes, lacksDisk: false, isTiered: false };
    this.#execution.allowance.beginEntry(given && { ...base, ...given }, 0);
    this.#execution.beginEntry(++this.#index, 1000, 1);
    return calls.map((call) => {
      const args = typeof call === "string" ? call.split(" ") : call;
      const reply = new ReplyRecorder(2);
      const caller = { ...nobody, mayRunLong: true };
      this.#execution.run({ command: table.lookup(args).command, args, dbIndex: 0, caller }, reply);
      return replyText(reply.only, 2);
    });
  }

  one(given, call) {
    return this.entry(given, call)[0];
  }

  script(given, text, ...args) {
    return this.one(given, ["EVAL", text, "0", ...args]);
  }
}

export const free = (megabytes) => ({ dataBytes: megabytes * megabyte, workBytes: megabytes * megabyte });
export const fillKeys =
  "for at = 1, ARGV[1] do redis.call('set', 'k' .. at, string.rep('x', 10000)) end return 1";

export const worker =
  "local job = redis.call('lpop', 'jobs') redis.call('hset', 'done', job, ARGV[1]) return job";
