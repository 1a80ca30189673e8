// Options and state of a TCP socket that the runtime does not offer. The runtime reports a closed connection only with the other events
// of a turn, which on a busy node is too late for a reply that is about to be sent. Linux can be asked at any time.

import { lazily } from "../../base/lazily.ts";
import type { EndOfInput, TcpOption } from "../calls.ts";
import { systemFunctions } from "../system-library.ts";

const tcpProtocol = 6;
const tcpInfo = 11;
const established = 1;
/**
 * Offsets in `struct tcp_info`, whose first byte is the state: milliseconds since data were sent, data were received, and any packet was
 * received.
 */
const dataSentAt = 44;
const dataReceivedAt = 52;
const anythingReceivedAt = 56;
const infoBytes = 60;

const openLibrary = lazily(() =>
  systemFunctions({ getsockopt: { args: ["i32", "i32", "i32", "ptr", "ptr"], returns: "i32" } }),
);

const info = Buffer.alloc(infoBytes);
const infoLength = new Uint32Array(1);

/** False also when the system does not say. Takes 2 to 4 µs. */
export function hasHungUp(fileDescriptor: number): boolean {
  return ask(fileDescriptor) && info[0] !== established;
}

/** As in `Platform`. Unlike the node's own clock, the kernel's times do not depend on when a busy node has read the socket. */
export function endOfInput(fileDescriptor: number): EndOfInput | null {
  if (!ask(fileDescriptor)) return null;
  const quietMs = Math.min(info.readUInt32LE(dataReceivedAt), info.readUInt32LE(dataSentAt));
  return { idleMs: Math.max(0, quietMs - info.readUInt32LE(anythingReceivedAt)), quietMs };
}

function ask(fileDescriptor: number): boolean {
  if (fileDescriptor < 0) return false;
  const library = openLibrary();
  if (typeof library === "string") return false;
  infoLength[0] = infoBytes;
  return library.getsockopt(fileDescriptor, tcpProtocol, tcpInfo, info, infoLength) === 0;
}

/** The numbers of the options on Linux. */
const options = { probeInterval: 5, probeCount: 6, quickAcknowledgement: 12 } as const;

const openSetter = lazily(() =>
  systemFunctions({ setsockopt: { args: ["i32", "i32", "i32", "ptr", "u32"], returns: "i32" } }),
);

const value = new Int32Array(1);

/** Does nothing where the system does not let us. */
export function setTcpOption(fd: number, option: TcpOption, wanted: number): void {
  const library = openSetter();
  if (typeof library === "string") return;
  value[0] = wanted;
  library.setsockopt(fd, tcpProtocol, options[option], value, value.byteLength);
}

/** FIONREAD and POLLIN. */
const countUnread = 0x541b;
const readable = 1;

const openCounter = lazily(() =>
  systemFunctions({
    ioctl: { args: ["i32", "u64", "ptr"], returns: "i32" },
    poll: { args: ["ptr", "u64", "i32"], returns: "i32" },
  }),
);

/** A `struct pollfd`. */
const polled = new Int32Array(2);

/** As in `Platform`. It works for Unix sockets too. */
export function unreadBytes(fd: number): number | null {
  const library = fd < 0 ? null : openCounter();
  if (library === null || typeof library === "string") return null;
  polled[0] = fd;
  polled[1] = readable;
  return library.poll(polled, 1, 0) > 0 && library.ioctl(fd, countUnread, value) === 0 ? value[0]! : null;
}
