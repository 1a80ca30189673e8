// TCP keepalive probes, spaced as in Redis: the first after the idle time, then two more at intervals of a third of that time. Bun
// sets only the idle time, and then sends ten probes a second apart, so a client would lose its connection in a longer network
// outage.

import { type OpenSocket, setTcpOption } from "./tcp-option.ts";

const probes = 3;

/**
 * Has the other end of `socket` probed after `idleSeconds` without traffic, from 1. Where the system does not let us space the probes,
 * they follow as Bun sends them.
 */
export function keepAlive(socket: OpenSocket, idleSeconds: number): void {
  socket.setKeepAlive(true, idleSeconds * 1000);
  setTcpOption(socket, "probeInterval", Math.max(1, Math.floor(idleSeconds / probes)));
  setTcpOption(socket, "probeCount", probes);
}
