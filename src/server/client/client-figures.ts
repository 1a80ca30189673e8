// The figures in INFO about all clients together.

import type { Client } from "./client.ts";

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
