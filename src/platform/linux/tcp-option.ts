// Options of TCP that the runtime does not set.

import { dlopen } from "bun:ffi";
import { lazily } from "../../base/lazily.ts";
import type { TcpOption } from "../platform.ts";
import { fromSystemLibrary } from "../system-library.ts";

/** Linux' numbers of them, and of their level. */
const tcpLevel = 6;
const options = { probeInterval: 5, probeCount: 6, quickAcknowledgement: 12 } as const;

const openLibrary = lazily(() =>
  fromSystemLibrary(
    (name) =>
      dlopen(name, { setsockopt: { args: ["i32", "i32", "i32", "ptr", "u32"], returns: "i32" } }).symbols,
  ),
);

const value = new Int32Array(1);

/** Does nothing where the system does not let us. */
export function setTcpOption(fd: number, option: TcpOption, wanted: number): void {
  const library = openLibrary();
  if (typeof library === "string") return;
  value[0] = wanted;
  library.setsockopt(fd, tcpLevel, options[option], value, value.byteLength);
}
