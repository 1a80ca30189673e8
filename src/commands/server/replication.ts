// What a Redis and its replicas say to each other, as far as it serves to take all data once: `redis-cli --rdb`, and whoever
// reads a Redis that way. There is nothing to follow after that, so a Redis that wants to replicate is refused.
//
//   redis-cli --rdb    REPLCONF capa eof, REPLCONF rdb-only 1 (from 7.0 on), SYNC
//   --functions-rdb    the same with REPLCONF rdb-filter-only functions
//   a replica          REPLCONF listening-port …, REPLCONF capa …, PSYNC, and SYNC when that fails

import { bytesOf } from "../../base/byte-strings.ts";
import { functionsFile } from "../../rdb/function-payload.ts";
import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import type { Command, LocalCommand } from "../command.ts";
import type { ClientPort, LocalContext } from "../context.ts";

const facts = { group: "server", keySpecs: [], scope: "local" } as const;

const replicationConfiguration: LocalCommand = {
  ...facts,
  name: "replconf",
  summary: "An internal command for configuring the replication stream.",
  since: "3.0.0",
  internal: true,
  complexity: "O(1)",
  arity: -1,
  flags: ["admin", "noscript", "loading", "stale", "allow_busy"],
  arguments: [],
  run({ reply, client }, args) {
    if (args.length % 2 === 0) return reply.error(errors.syntax);
    for (let at = 1; at < args.length; at += 2) {
      const option = (args[at] as string).toLowerCase();
      // Both are never answered.
      if (option === "ack" || option === "getack") return;
      const error = note(client, option, args[at + 1] as string);
      if (error !== null) return reply.error(error);
    }
    reply.ok();
  },
};

/** Notes what matters here of one option; an error reply, or null. */
function note(client: ClientPort, option: string, value: string): string | null {
  switch (option) {
    case "capa":
    case "ip-address":
      return null;
    case "listening-port": {
      const port = parseSafeInteger(value);
      if (port === null) return errors.notAnInteger;
      client.isReplica = port !== 0;
      return null;
    }
    case "rdb-only":
      if (parseSafeInteger(value) === null) return errors.notAnInteger;
      if (value !== "0" && value !== "1") return errorFor.outOfRangeBetween(0, 1);
      client.wantsDataOnce = value === "1";
      return null;
    case "rdb-filter-only":
      if (value.toLowerCase() !== "functions") return errorFor.unsupportedFilter(value);
      client.wantsFunctionsOnly = true;
      return null;
    default:
      return errorFor.unrecognizedReplicaOption(option);
  }
}

const sync: LocalCommand = {
  ...facts,
  name: "sync",
  summary: "Internal command used for replication.",
  since: "1.0.0",
  complexity: "O(N) where N is the size of all data, in another process",
  arity: 1,
  flags: ["admin", "noscript", "no_async_loading", "no_multi"],
  arguments: [],
  run(context) {
    const error = refusalOf(context, context.client.isReplica && !context.client.wantsDataOnce);
    if (error === null) sendFile(context);
    else context.reply.error(error);
  },
};

const partialSync: LocalCommand = {
  ...facts,
  name: "psync",
  summary: "Internal command used for replication.",
  since: "2.8.0",
  complexity: "O(N) where N is the size of all data, in another process",
  arity: -3,
  flags: ["admin", "noscript", "no_async_loading", "no_multi"],
  arguments: [
    { name: "replicationid", type: "string" },
    { name: "offset", type: "integer" },
  ],
  run(context) {
    const { client, cluster, reply } = context;
    const error = refusalOf(context, !client.wantsDataOnce);
    if (error !== null) return reply.error(error);
    // An id of 40 characters, and where the stream stands that never comes.
    reply.simple(`FULLRESYNC ${cluster.clusterId.padEnd(40, "0")} 0`);
    sendFile(context);
  },
};

function refusalOf({ cluster }: LocalContext, wantsStream: boolean): string | null {
  return wantsStream ? errors.noRedisReplicas : cluster.stateError();
}

/** Sends the RDB file, and ends the connection. */
function sendFile({ client, cluster }: LocalContext): void {
  if (!client.wantsFunctionsOnly) return client.sendRdb();
  const later = client.answerLater();
  cluster.ask({ args: ["FUNCTION", "DUMP"], dbIndex: 0 }, (answer) =>
    later.answer((reply) => {
      if (answer.kind !== "bulk")
        return reply.error(answer.kind === "error" ? answer.text : errors.snapshotFailed);
      const file = functionsFile(answer.text);
      client.pass(
        bytesOf(`$${file.length}
${file}`),
      );
      client.closeAfterReplies();
    }),
  );
}

export const replicationCommands: readonly Command[] = [partialSync, replicationConfiguration, sync];
