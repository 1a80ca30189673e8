// Whether the other end of a connection has closed it, asked of the system: word of that comes with the other events of a turn, and on
// a busy node that is too late for what is about to be answered. Only Linux tells; elsewhere word has to do.

import { dlopen } from "bun:ffi";
import { lazily } from "../../base/lazily.ts";
import { fromSystemLibrary } from "../system-library.ts";

const tcpProtocol = 6;
const tcpInfo = 11;
const established = 1;
/** Places in `struct tcp_info`, whose first byte is the state. Milliseconds since data went, data came, and anything came. */
const dataSentAt = 44;
const dataReceivedAt = 52;
const anythingReceivedAt = 56;
const infoBytes = 60;

const openLibrary = lazily(() =>
  fromSystemLibrary(
    (name) =>
      dlopen(name, { getsockopt: { args: ["i32", "i32", "i32", "ptr", "ptr"], returns: "i32" } }).symbols,
  ),
);

const info = Buffer.alloc(infoBytes);
const infoLength = new Uint32Array(1);

/** False also when the system does not say. Takes 2 to 4 µs. */
export function hasHungUp(fileDescriptor: number): boolean {
  return ask(fileDescriptor) && info[0] !== established;
}

/**
 * For a connection whose input has ended: how many milliseconds after the last data in either direction that was. Null when the system
 * does not say. Unlike the node's own clock, this does not count the time that a busy node took to notice the end.
 */
export function idleBeforeEnd(fileDescriptor: number): number | null {
  if (!ask(fileDescriptor)) return null;
  const sinceDataMs = Math.min(info.readUInt32LE(dataReceivedAt), info.readUInt32LE(dataSentAt));
  return Math.max(0, sinceDataMs - info.readUInt32LE(anythingReceivedAt));
}

function ask(fileDescriptor: number): boolean {
  if (fileDescriptor < 0) return false;
  const library = openLibrary();
  if (typeof library === "string") return false;
  infoLength[0] = infoBytes;
  return library.getsockopt(fileDescriptor, tcpProtocol, tcpInfo, info, infoLength) === 0;
}
