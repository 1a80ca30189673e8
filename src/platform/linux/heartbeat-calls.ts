// The system calls of the heartbeat thread (../../heartbeat-worker.ts).

import { openSync, readSync } from "node:fs";
import { assert } from "../../base/assert.ts";
import type { HeartbeatCalls } from "../calls.ts";
import { openClock } from "../posix.ts";
import { systemFunctions } from "../system-library.ts";

/** Enough of /proc/self/stat for the name of the process and its state. */
const statusBytes = 64;
const running = "R".charCodeAt(0);

/** MSG_DONTWAIT, MSG_NOSIGNAL and SHUT_RDWR. */
const dontWait = 0x40;
const noSignal = 0x4000;
const bothWays = 2;

/** CLOCK_PROCESS_CPUTIME_ID and CLOCK_THREAD_CPUTIME_ID. */
const processTime = 2;
const threadTime = 3;

/** To be called on the heartbeat thread. */
export function openHeartbeatCalls(): HeartbeatCalls {
  const library = systemFunctions({
    send: { args: ["i32", "buffer", "u64", "i32"], returns: "i32" },
    shutdown: { args: ["i32", "i32"], returns: "i32" },
  });
  const processMs = openClock(processTime);
  const threadMs = openClock(threadTime);
  assert(typeof library !== "string", "the library that the main thread has found");
  assert(processMs !== null && threadMs !== null, "clocks of CPU time");
  const status = openStatus();
  const text = Buffer.alloc(statusBytes);
  return {
    sendWhole: (fd, frame) => {
      const taken = library.send(fd, frame, frame.length, dontWait | noSignal);
      // A partial frame would corrupt the stream, so the link is closed and reopened.
      if (taken > 0 && taken < frame.length) library.shutdown(fd, bothWays);
    },
    workMs: () => processMs() - threadMs(),
    isRunning: () => {
      if (status === null) return true;
      const length = readSync(status, text, 0, text.length, 0);
      return text[text.lastIndexOf(")", length) + 2] === running;
    },
  };
}

/** It stays open: when the main thread hangs there may be no descriptor left. */
function openStatus(): number | null {
  try {
    return openSync("/proc/self/stat", "r");
  } catch {
    return null;
  }
}
