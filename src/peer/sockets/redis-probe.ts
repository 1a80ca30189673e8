// Finds out whether a server that does not answer a TLS handshake is a Redis, which waits for the end of what it takes for a command.

import { byteStringOf, bytesOf } from "../../base/byte-strings.ts";
import type { Connection, Dial, DialHandlers } from "../connection.ts";

export const redisFault = "the remote end is a Redis or a similar server, and no vlot node";

/** `dial` opens a plain connection. `found` is called only for a server that does not know the command of a node's hello. */
export function probeForRedis(dial: (handlers: DialHandlers) => Dial, found: () => void): Dial {
  let connection: Connection | null = null;
  let isOver = false;
  const cancel = (): void => {
    if (isOver) return;
    isOver = true;
    if (connection === null) attempt.cancel();
    else connection.close();
  };
  const attempt = dial({
    resolved: () => undefined,
    connected: (opened) => void (connection = opened).write(bytesOf("RAFT.PEER\r\n")),
    failed: () => undefined,
    data: (chunk) => {
      const isRedis = !isOver && byteStringOf(chunk).startsWith("-ERR unknown command");
      cancel();
      if (isRedis) found();
    },
    drain: () => undefined,
    closed: () => undefined,
  });
  return { cancel };
}
