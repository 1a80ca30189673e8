// The heartbeat thread itself; peer/heartbeats/heartbeat-thread.ts says what it is for, and peer/heartbeats/busy-watch.ts when it speaks.

import { dlopen } from "bun:ffi";
import { openSync, readSync } from "node:fs";
import { assert } from "./base/assert.ts";
import { fromSystemLibrary } from "./base/system-library.ts";
import { systemClock } from "./node/system-clock.ts";
import { HeartbeatLinks } from "./peer/heartbeat-links.ts";
import { BusyWatch, type Sight } from "./peer/heartbeats/busy-watch.ts";
import { HeartbeatBoard } from "./peer/heartbeats/heartbeat-board.ts";
import type { LinkOrder } from "./peer/heartbeats/heartbeat-thread.ts";

const looksPerInterval = 4;

/** More than the name of a process, and what stands around its state. */
const statusBytes = 64;
const running = "R".charCodeAt(0);

const dontWait = 0x40;
const noSignal = 0x4000;
const bothWays = 2;

/** Clocks of Linux: the processor time of the whole process, and that of the thread that asks. */
const processTime = 2;
const threadTime = 3;

const links = new HeartbeatLinks(systemClock, (line) => postMessage(line));
let ordersObeyed = 0;

addEventListener("message", ({ data }: MessageEvent<SharedArrayBuffer | LinkOrder>) => {
  if (data instanceof SharedArrayBuffer) return void run(new HeartbeatBoard(data));
  links.obey(data);
  // Wraps as the board's count of orders does.
  ordersObeyed = (ordersObeyed + 1) | 0;
});

async function run(board: HeartbeatBoard): Promise<never> {
  const library = fromSystemLibrary(
    (name) =>
      dlopen(name, {
        send: { args: ["i32", "buffer", "u64", "i32"], returns: "i32" },
        shutdown: { args: ["i32", "i32"], returns: "i32" },
        clock_gettime: { args: ["i32", "buffer"], returns: "i32" },
      }).symbols,
  );
  assert(typeof library !== "string", "the library that the main thread has found");
  const say = (socket: number, frame: Uint8Array): void => {
    if (socket < 0) return links.send(socket, Buffer.from(frame));
    const taken = library.send(socket, Buffer.from(frame), frame.length, dontWait | noSignal);
    // Half a frame would garble what follows: the link is made anew.
    if (taken > 0 && taken < frame.length) library.shutdown(socket, bothWays);
  };

  const watch = new BusyWatch(board, sightOf(library), systemClock.monotonicMs());
  for (;;) {
    const pauseMs = Math.max(1, board.intervalMs / looksPerInterval);
    // Nothing arrives while the thread sleeps.
    const isExpecting = links.areOpening || board.orders !== ordersObeyed;
    if (isExpecting || (links.count > 0 && !board.isResting)) await passed(pauseMs);
    else board.sleep(pauseMs);
    if (watch.isDue(systemClock.monotonicMs())) board.speak(say);
  }
}

function passed(pauseMs: number): Promise<void> {
  return new Promise((resolve) => void systemClock.after(pauseMs, resolve));
}

/** Without /proc the main thread passes for one that runs. */
function sightOf(library: { clock_gettime(clock: number, time: BigInt64Array): number }): Sight {
  const time = new BigInt64Array(2);
  const readMs = (clock: number): number => {
    library.clock_gettime(clock, time);
    return Number(time[0]) * 1000 + Number(time[1]) / 1e6;
  };
  const status = openStatus();
  const text = Buffer.alloc(statusBytes);
  return {
    // All threads but this one are at the main one's service.
    workMs: () => readMs(processTime) - readMs(threadTime),
    isRunning: () => {
      if (status === null) return true;
      const length = readSync(status, text, 0, text.length, 0);
      return text[text.lastIndexOf(")", length) + 2] === running;
    },
  };
}

/** What Linux says of the process and of its main thread. It stays open: when that hangs there may be no descriptor left. */
function openStatus(): number | null {
  try {
    return openSync("/proc/self/stat", "r");
  } catch {
    return null;
  }
}
