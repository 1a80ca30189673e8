// Keeps a loopback port for a server that is yet to listen there. The kernel gives no port of its own choice that a socket is bound to,
// and lets a server have it all the same if both allow that and this one does not listen. Neither Node nor Bun offers such a socket.

import { dlopen } from "bun:ffi";
import { closeSync } from "node:fs";
import { fromSystemLibrary } from "../../src/platform/system-library.ts";

const ipv4 = 2;
const stream = 1;
const closeOnExec = 0x8_0000;
const socketLevel = 1;
const reuseAddress = 2;

const library = fromSystemLibrary(
  (name) =>
    dlopen(name, {
      socket: { args: ["i32", "i32", "i32"], returns: "i32" },
      setsockopt: { args: ["i32", "i32", "i32", "buffer", "u32"], returns: "i32" },
      bind: { args: ["i32", "buffer", "u32"], returns: "i32" },
    }).symbols,
);

/** Until this process ends; false when somebody uses the port. */
export function holdPort(port: number): boolean {
  if (typeof library === "string") throw new Error(library);
  const socket = library.socket(ipv4, stream | closeOnExec, 0);
  if (socket < 0) throw new Error(`no socket to hold port ${port} with`);
  library.setsockopt(socket, socketLevel, reuseAddress, new Int32Array([1]), 4);
  const address = Buffer.alloc(16);
  address.set([ipv4, 0, port >> 8, port & 0xff, 127, 0, 0, 1]);
  if (library.bind(socket, address, address.length) === 0) return true;
  closeSync(socket);
  return false;
}
