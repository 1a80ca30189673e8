// The random commands that several shards answer as one redis-server does, and the ways to send them.

import { allCommands } from "../../../src/commands/all-commands.ts";
import { routingKeysOf } from "../../../src/engine/slots/named-keys.ts";
import { CommandTable } from "../../../src/engine/table.ts";
import { noPins } from "../../../src/shard-state/pins.ts";
import { elementsOf } from "../../differential/comparison/reply-text.ts";
import { comparableCommands } from "../../differential/targets/oracle.ts";

const transactionLength = 3;

/** Shards refuse SWAPDB, and take a connection that sends CLUSTER for a cluster client. */
export const single = comparableCommands.filter(
  ({ group, name }) => group !== "cluster" && name !== "swapdb",
);
/** A transaction in which values travel cannot have SCRIPT and FUNCTION commands. */
export const queued = single.filter(({ scope, group }) => scope === "data" && group !== "scripting");
/** These scripts are pipelined, so they declare all their keys. whole-scripts.test.ts has those that do not. */
export const scriptable = queued.filter(
  ({ flags, name }) => !flags.includes("noscript") && !/^(move|copy|sort)/.test(name),
);
const commandTable = new CommandTable(allCommands);

/** Sends what follows the first command in transactions, and answers as if each had come alone. */
export function inTransactions(target) {
  return {
    name: target.name,
    async exchange([first, ...commands]) {
      const replies = [...(await target.exchange([first]))];
      for (let at = 0; at < commands.length; at += transactionLength) {
        const all = await target.exchange([
          ["MULTI"],
          ...commands.slice(at, at + transactionLength),
          ["EXEC"],
        ]);
        replies.push(...(elementsOf(all.at(-1)) ?? all.slice(1, -1).map((reply) => reply + all.at(-1))));
      }
      return replies;
    },
  };
}

/** The call, made by a script that declares its keys. A call without keys stays as it is. */
function scripted(args) {
  const { kind, command } = commandTable.lookup(args);
  const named = kind === "command" ? routingKeysOf({ command, args, dbIndex: 0 }, noPins) : [];
  const keys = named.map(({ key }) => key);
  if (keys.length === 0) return args;
  return ["EVAL", "return redis.pcall(unpack(ARGV))", String(keys.length), ...keys, ...args];
}

export function inScripts(target) {
  return {
    name: target.name,
    exchange: (calls) => target.exchange(calls.map(scripted)),
  };
}
