// Operations on unix sockets that neither Node nor Bun offers: a test for a listener, and datagrams. None of them blocks.

import { closeSync } from "node:fs";
import { lazily } from "../../base/lazily.ts";
import { isConnectionRefused, streamSocket, unixFamily } from "../posix.ts";
import { systemFunctions } from "../system-library.ts";

const datagram = 2;
const nonBlocking = 0o4000;
const closeOnExec = 0o2000000;
const noSignal = 0x4000;

/** Bytes of an address: its family, and a path with the zero behind it. */
const pathBytesMax = 108;

const openLibrary = lazily(() =>
  systemFunctions({
    socket: { args: ["i32", "i32", "i32"], returns: "i32" },
    sendto: { args: ["i32", "buffer", "u64", "i32", "buffer", "u32"], returns: "i64" },
  }),
);

/** Whether the socket file at `path` was left behind by a process that is gone. False when the system does not say. */
export function isAbandoned(path: string): boolean {
  const address = addressOf(path);
  return address !== null && isConnectionRefused(address, streamSocket | nonBlocking | closeOnExec);
}

/** Sends `text` to the socket at `path`, which begins with @ for an abstract socket. False if it was not sent. */
export function sendDatagram(path: string, text: string): boolean {
  const library = openLibrary();
  const address = addressOf(path);
  if (typeof library === "string" || address === null) return false;
  const socket = library.socket(unixFamily, datagram | nonBlocking | closeOnExec, 0);
  if (socket < 0) return false;
  const bytes = Buffer.from(text);
  const sent = library.sendto(socket, bytes, bytes.length, noSignal, address, address.length);
  closeSync(socket);
  return Number(sent) === bytes.length;
}

/** `struct sockaddr_un`; null when the path does not fit. The name of an abstract socket ends where the address does. */
function addressOf(path: string): Buffer | null {
  const isAbstract = path.startsWith("@");
  const name = Buffer.from(isAbstract ? `\0${path.slice(1)}` : `${path}\0`);
  return name.length > pathBytesMax ? null : Buffer.concat([Buffer.from([unixFamily, 0]), name]);
}
