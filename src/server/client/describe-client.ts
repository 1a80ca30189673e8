// A client's line in CLIENT LIST and CLIENT INFO: Redis 7.2's fields in Redis' order.

import type { Client } from "./client.ts";
import { totalBytesOf } from "./client-memory.ts";

/** The line without its end; `nowMs` is monotonic. */
export function describeClient(client: Client, nowMs: number): string {
  const seconds = (sinceMs: number): number => Math.max(0, Math.floor((nowMs - sinceMs) / 1000));
  const { inputBytes, outputBytes, argumentBytes, replyBuffer } = client;
  const { queuedBytes } = client.transaction;
  const { subscriber, tracking } = client.inbox;
  const fields: readonly (readonly [string, string | number])[] = [
    ["id", client.id],
    ["addr", client.address],
    ["laddr", client.localAddress],
    ["fd", client.connection.fileDescriptor],
    ["name", client.name],
    ["age", seconds(client.createdAtMs)],
    ["idle", seconds(client.lastActiveAtMs)],
    ["flags", flagsOf(client)],
    ["db", client.dbIndex],
    ["sub", subscriber.count("channel")],
    ["psub", subscriber.count("pattern")],
    ["ssub", subscriber.count("shard")],
    ["multi", client.transaction.isOpen ? client.transaction.queued.length : -1],
    ["watch", client.transaction.watchedCount],
    ["qbuf", inputBytes],
    ["qbuf-free", 0],
    ["argv-mem", argumentBytes],
    ["multi-mem", queuedBytes],
    ["rbs", replyBuffer.bytes],
    ["rbp", replyBuffer.peakBytes],
    ["obl", outputBytes],
    ["oll", 0],
    ["omem", outputBytes + (client.replica?.unsentBytes ?? 0)],
    ["tot-mem", totalBytesOf(client)],
    ["events", `${client.connection.isReading ? "r" : ""}${outputBytes > 0 ? "w" : ""}`],
    ["cmd", client.lastCommand === "" ? "NULL" : client.lastCommand],
    // The user of the token has a space in its name.
    ["user", client.user.replace(" ", "-")],
    ["redir", tracking?.redirectId ?? -1],
    ["resp", client.protocol],
    ["lib-name", client.libraryName],
    ["lib-ver", client.libraryVersion],
  ];
  return fields.map(([name, value]) => `${name}=${value}`).join(" ");
}

function flagsOf(client: Client): string {
  let flags = "";
  const { subscriber, tracking, isMonitor } = client.inbox;
  if (isMonitor) flags += "O";
  if (client.replica !== null) flags += "S";
  if (subscriber.isActive) flags += "P";
  if (client.transaction.isOpen) flags += "x";
  if (client.isBlocked) flags += "b";
  if (tracking !== null) {
    flags += "t";
    if (tracking.isRedirectBroken) flags += "R";
    if (tracking.isBroadcast) flags += "B";
  }
  if (client.connection.isClosing) flags += "c";
  if (client.unixPath !== null) flags += "U";
  if (client.readOnly) flags += "r";
  if (client.noEvict) flags += "e";
  if (client.noTouch) flags += "T";
  return flags === "" ? "N" : flags;
}
