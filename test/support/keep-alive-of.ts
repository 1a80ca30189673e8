// How another process has its sockets probed. No file of /proc tells it, so a copy of each descriptor is fetched and asked.

import { dlopen } from "bun:ffi";
import { closeSync, readdirSync } from "node:fs";
import { fromSystemLibrary } from "../../src/platform/system-library.ts";

/** Numbers of Linux: two system calls, the levels of options, and the options. */
const openProcess = 434;
const copyDescriptor = 438;
const socketLevel = 1;
const tcpLevel = 6;
const option = { keepAlive: 9, idle: 4, interval: 5, count: 6 };

/** `idle/interval/count`, in seconds, for every connection of the process that TCP probes; sorted. */
export function keepAliveOf(pid: number): string[] {
  const library = fromSystemLibrary(
    (name) =>
      dlopen(name, {
        syscall: { args: ["i64", "i64", "i64", "i64"], returns: "i64" },
        getsockopt: { args: ["i32", "i32", "i32", "ptr", "ptr"], returns: "i32" },
      }).symbols,
  );
  if (typeof library === "string") throw new Error(library);
  const call = (...args: [number, number, number, number]): number => Number(library.syscall(...args));
  const read = (socket: number, level: number, name: number): number => {
    const value = new Int32Array(1);
    const size = new Uint32Array([value.byteLength]);
    return library.getsockopt(socket, level, name, value, size) === 0 ? (value[0] ?? 0) : 0;
  };
  const process = call(openProcess, pid, 0, 0);
  if (process < 0) throw new Error(`process ${pid} cannot be looked into`);
  const found: string[] = [];
  // What is no socket has no options.
  for (const descriptor of readdirSync(`/proc/${pid}/fd`)) {
    const socket = call(copyDescriptor, process, Number(descriptor), 0);
    if (socket < 0) continue;
    const times = [option.idle, option.interval, option.count].map((name) => read(socket, tcpLevel, name));
    if (read(socket, socketLevel, option.keepAlive) !== 0) found.push(times.join("/"));
    closeSync(socket);
  }
  closeSync(process);
  return found.sort();
}
