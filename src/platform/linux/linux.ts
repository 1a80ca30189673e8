// Linux: the portable fallback with all that only Linux offers.

import { fdatasync, fdatasyncSync } from "node:fs";
import { lazily } from "../../base/lazily.ts";
import type { Platform } from "../calls.ts";
import { portable } from "../portable.ts";
import { openClock } from "../posix.ts";
import { systemFunctions } from "../system-library.ts";
import { systemMemoryReader } from "./available-memory.ts";
import { memoryLimitReader } from "./cgroup.ts";
import { fetchEndOf, readCached } from "./cached-reads.ts";
import { dropFromCache, freeBlocks, takeBlocks } from "./file-blocks.ts";
import { openHeartbeatCalls } from "./heartbeat-calls.ts";
import { addressesWithoutNetlink } from "./interface-addresses.ts";
import * as kernel from "./kernel-files.ts";
import { detachFromFile, keepProgramInMemory, releaseMappedFiles } from "./mapped-files.ts";
import { nameCheckOf } from "./name-check.ts";
import { preferLargePages, releaseBytes } from "./release-pages.ts";
import { endOfInput, hasHungUp, setTcpOption, unreadBytes } from "./tcp-socket.ts";
import { isAbandoned, sendDatagram } from "./unix-socket.ts";

/** CLOCK_BOOTTIME. */
const sinceBoot = 7;
/** F_DUPFD_CLOEXEC: no child process inherits the new descriptor. */
const duplicateCommand = 1030;

const openLibrary = lazily(() => systemFunctions({ fcntl: { args: ["i32", "i32", "i32"], returns: "i32" } }));

export const linux: Platform = {
  ...portable,
  syncData: fdatasyncSync,
  syncDataInBackground: fdatasync,
  takeBlocks,
  freeBlocks,
  dropFromCache,
  readCached,
  fetchEndOf,
  nameCheckOf,

  duplicate,
  pathToReopen: (fd) => `/proc/self/fd/${fd}`,
  // PIPE_BUF does not depend on the page size.
  pipeWriteBytes: 4096,

  systemMemory: systemMemoryReader(kernel.textOf),
  processBytes: kernel.processBytes,
  releaseBytes,
  preferLargePages,
  detachFromFile,
  releaseMappedFiles,
  keepProgramInMemory,
  residentFileShare: kernel.residentFileShare,

  setTcpOption,
  hasHungUp,
  unreadBytes,
  endOfInput,
  isAbandoned,
  sendDatagram,
  addressesWithoutNetlink,

  openBootClock: () => openClock(sinceBoot),
  mayClockStandStill: lazily(kernel.isClockPausedWithMachine),
  cpuTime: kernel.cpuTime,
  bootId: (wallMs) => kernel.textOf("/proc/sys/kernel/random/boot_id") || portable.bootId(wallMs),
  openFilesMax: () => kernel.openFilesIn(kernel.textOf("/proc/self/limits")),
  memoryLimitBytes: memoryLimitReader(kernel.textOf),
  addressSpaceLimit: () => kernel.addressSpaceLimitIn(kernel.textOf("/proc/self/limits")),
  hugePagesMode: kernel.hugePagesMode,
  runningImage: kernel.runningImage,
  nameProcess: kernel.nameProcess,
  openHeartbeatCalls,
};

function duplicate(fd: number): number {
  const library = openLibrary();
  return typeof library === "string" ? -1 : library.fcntl(fd, duplicateCommand, 0);
}
