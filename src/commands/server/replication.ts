// The commands that a Redis replica, or a tool that acts as one, sends to its master. server/replicas sends it the data afterwards.
//
//   a replica            REPLCONF listening-port …, REPLCONF capa …, PSYNC, then REPLCONF ACK each second
//   redis-cli --replica  REPLCONF capa eof, REPLCONF rdb-filter-only "" (from 7.0 on), SYNC
//   --rdb                REPLCONF capa eof, REPLCONF rdb-only 1 (from 7.0 on), SYNC
//   --functions-rdb      the same with REPLCONF rdb-filter-only functions
//
// Capabilities are accepted and not used, so a replica gets the RDB file and the stream on one connection.

import { bytesOf } from "../../base/byte-strings.ts";
import { rulesAt } from "../../base/level-rules.ts";
import { functionsFile } from "../../rdb/function-payload.ts";
import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { replicationErrors } from "../../resp/replication-errors.ts";
import { type Command, localCommand } from "../../engine/command.ts";
import type { LocalContext } from "../../engine/context.ts";
import type { ReplicaHandshake, SyncRequest } from "../../engine/ports/redis-replicas.ts";
import { streamRenewalCommand } from "./stream-renewal.ts";

const facts = { group: "server", needsConnection: "for-state" } as const;

const replicationConfiguration = localCommand({
  ...facts,
  name: "replconf",
  onGateway: "refused",
  isSentByReplicas: true,
  summary: "Tells the node the settings and the progress of a Redis replica.",
  arity: -1,
  since: "3.0.0",
  internal: true,
  flags: ["admin", "noscript", "loading", "stale", "allow_busy"],
  run({ reply, client }, args) {
    if (args.length % 2 === 0) return reply.error(errors.syntax);
    for (let at = 1; at < args.length; at += 2) {
      const option = (args[at] as string).toLowerCase();
      // ACK and GETACK get no reply.
      if (option === "ack") return client.replica?.acknowledge(parseSafeInteger(args[at + 1] as string) ?? 0);
      if (option === "getack") return;
      const error = applyHandshakeOption(client.handshake, option, args[at + 1] as string);
      if (error !== null) return reply.error(error);
    }
    reply.ok();
  },
});

/** Records one option of a replica's handshake; returns an error reply, or null. */
function applyHandshakeOption(handshake: ReplicaHandshake, option: string, value: string): string | null {
  switch (option) {
    case "capa":
    case "version":
    case "rdb-no-compress":
    case "rdb-no-checksum":
      return null;
    case "ip-address":
      // The address is shown in INFO, so it must not contain separators.
      if (!/^[\w.:%-]{0,255}$/.test(value)) return replicationErrors.invalidAddress;
      handshake.host = value;
      return null;
    case "listening-port": {
      const port = parseSafeInteger(value);
      if (port === null) return errors.notAnInteger;
      handshake.listeningPort = port;
      return null;
    }
    case "rdb-only":
      if (parseSafeInteger(value) === null) return errors.notAnInteger;
      if (value !== "0" && value !== "1") return errorFor.outOfRangeBetween(0, 1);
      handshake.wantsDataOnce = value === "1";
      return null;
    case "rdb-filter-only":
      if (value !== "" && value.toLowerCase() !== "functions") return errorFor.unsupportedFilter(value);
      handshake.filter = value === "" ? "nothing" : "functions";
      return null;
    default:
      return errorFor.unrecognizedReplicaOption(option);
  }
}

const sync = localCommand({
  ...facts,
  name: "sync",
  databases: "all",
  needsData: true,
  onGateway: "refused",
  summary: "Sends a Redis replica all data, and then every write.",
  since: "1.0.0",
  complexity: "O(N) with N bytes of data, in another process",
  flags: ["admin", "noscript", "no_async_loading", "no_multi"],
  coversOneShard: (_args, { handshake }) => !acceptsOneShard(handshake),
  run(context) {
    synchronize(context, { kind: "sync" });
  },
});

const partialSync = localCommand({
  ...facts,
  name: "psync",
  databases: "all",
  needsData: true,
  onGateway: "refused",
  summary: "Sends a Redis replica all data or only what it has missed, and then every write.",
  since: "2.8.0",
  complexity: "O(N) with N bytes of data, in another process",
  flags: ["admin", "noscript", "no_async_loading", "no_multi"],
  arity: -3,
  syntax: "replicationid offset:int",
  coversOneShard: (_args, { handshake }) => !acceptsOneShard(handshake),
  run(context, [, id = "", offsetText = ""]) {
    const nextByte = parseSafeInteger(offsetText);
    if (nextByte === null) return context.reply.error(errors.notAnInteger);
    // Redis numbers the bytes from 1.
    synchronize(context, { kind: "psync", id: id.toLowerCase(), offset: nextByte - 1 });
  },
});

function synchronize(context: LocalContext, request: SyncRequest): void {
  const { client, cluster, reply } = context;
  if (client.replica !== null) return;
  const { filter, listeningPort, wantsDataOnce } = client.handshake;
  const wantsFileOnly = wantsDataOnce || filter === "functions";
  // Old versions of `redis-cli --rdb` send a plain SYNC, and leave after the file.
  const acceptsFileOnly =
    wantsFileOnly || (request.kind === "sync" && listeningPort === 0 && filter === "all");
  const error = cluster.stateError();
  if (error !== null) return reply.error(acceptsFileOnly ? error : replicationErrors.cannotSync(error));
  const hasStream = rulesAt(cluster.keyspace?.level ?? 0).hasReplicationStream;
  if (hasStream && !wantsFileOnly) return client.becomeReplica(request);
  if (!acceptsFileOnly) return reply.error(replicationErrors.levelTooLow);
  // An id of 40 characters that names no stream.
  if (request.kind === "psync") reply.simple(`FULLRESYNC ${cluster.clusterId.padEnd(40, "0")} 0`);
  sendFile(context);
}

/** Sends the RDB file, and ends the connection. */
function sendFile({ client, cluster }: LocalContext): void {
  if (client.handshake.filter !== "functions") return client.sendRdb();
  const later = client.answerLater();
  cluster.calls.ask({ args: ["FUNCTION", "DUMP"], dbIndex: 0 }, (answer) =>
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

/** A Redis replica follows one shard, and all shards have the same functions. A tool that copies the data would mistake one shard's keys for all keys. */
function acceptsOneShard({ filter, listeningPort, wantsDataOnce }: ReplicaHandshake): boolean {
  return filter === "functions" || (!wantsDataOnce && (listeningPort !== 0 || filter === "nothing"));
}

export const replicationCommands: readonly Command[] = [
  partialSync,
  replicationConfiguration,
  streamRenewalCommand,
  sync,
];
