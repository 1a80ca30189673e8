// The figures in INFO about all clients together: their buffers, and the keys on which they are blocked.

import type { Client } from "./client.ts";
import { keyAccesses } from "../../engine/key-access.ts";
import type { Request } from "../../engine/requests/request.ts";

export interface ClientFigures {
  readonly blockedClients: number;
  /** The largest buffer of any client. */
  readonly inputBytesMax: number;
  readonly outputBytesMax: number;
  /** Of all together. */
  readonly clientBytes: number;
}

/** O(clients). */
export function figuresOf(clients: Iterable<Client>): ClientFigures {
  let blockedClients = 0;
  let inputBytesMax = 0;
  let outputBytesMax = 0;
  let clientBytes = 0;
  for (const client of clients) {
    const { inputBytes, outputBytes } = client;
    if (client.isBlocked) blockedClients++;
    inputBytesMax = Math.max(inputBytesMax, inputBytes);
    outputBytesMax = Math.max(outputBytesMax, outputBytes);
    clientBytes += inputBytes + outputBytes + client.argumentBytes + client.connection.socketBytes;
  }
  return { blockedClients, inputBytesMax, outputBytesMax, clientBytes };
}

export interface BlockingFigures {
  readonly blockingKeys: number;
  /** The keys whose deletion also unblocks a client. */
  readonly blockingKeysOnNoKey: number;
  /** Blocked clients whose wait has a timeout. */
  readonly timedClients: number;
}

/** O(clients + keys that they are blocked on). */
export function blockingFiguresOf(clients: Iterable<Client>): BlockingFigures {
  const keys = new Set<string>();
  const groupKeys = new Set<string>();
  let timedClients = 0;
  for (const { wait } of clients) {
    const request = wait.blocked;
    if (request === null) continue;
    if (Number(timeoutOf(request)) > 0) timedClients++;
    for (const { key, flags } of keyAccesses(request.command, request.args)) {
      // The destination of BLMOVE.
      if (flags.includes("insert")) continue;
      keys.add(`${request.dbIndex} ${key}`);
      if (request.command.group === "stream" && request.isWrite) groupKeys.add(`${request.dbIndex} ${key}`);
    }
  }
  return { blockingKeys: keys.size, blockingKeysOnNoKey: groupKeys.size, timedClients };
}

function timeoutOf({ command: { group, pop }, args }: Request): string | undefined {
  if (group !== "stream") return pop?.countAt === 2 ? args[1] : args.at(-1);
  return args.find((arg, at) => args[at - 1]?.toLowerCase() === "block" && /^\d+$/.test(arg));
}
