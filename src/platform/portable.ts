// The fallback for any POSIX system: what correctness needs, and for everything else the answer "unknown" or "not possible".

import { fsync, fsyncSync } from "node:fs";
import { uptime } from "node:os";
import type { Platform } from "./calls.ts";
import { nameCheckOf } from "./name-check.ts";
import { volumeAt } from "./volume.ts";
import * as posix from "./posix.ts";

const nothing = (): void => undefined;
const no = (): boolean => false;
const unknown = (): null => null;

export const portable: Platform = {
  syncData: fsyncSync,
  syncDataInBackground: fsync,
  syncAll: fsyncSync,
  syncAllInBackground: fsync,
  tryLock: posix.tryLock,
  takeBlocks: no,
  freeBlocks: nothing,
  dropFromCache: nothing,
  readCached: no,
  fetchEndOf: no,
  nameCheckOf,
  volumeAt,

  duplicate: posix.duplicate,
  duplicateTo: posix.duplicateTo,
  pathToReopen: unknown,
  isWritable: posix.isWritable,
  // The minimum that POSIX guarantees, and the value on macOS.
  pipeWriteBytes: 512,

  systemMemory: unknown,
  processBytes: unknown,
  pageBytes: posix.pageBytes,
  releaseBytes: no,
  preferLargePages: nothing,
  detachFromFile: no,
  releaseMappedFiles: nothing,
  keepProgramInMemory: nothing,
  residentFileShare: () => 0,
  mayExecuteMemory: posix.mayExecuteMemory,

  multiplexingApi: process.platform === "linux" ? "epoll" : "kqueue",
  setTcpOption: nothing,
  hasHungUp: no,
  unreadBytes: unknown,
  endOfInput: unknown,
  isAbandoned: no,
  sendDatagram: no,
  addressesWithoutNetlink: () => [],

  openBootClock: unknown,
  mayClockStandStill: () => true,
  cpuTime: unknown,
  // The minute of the boot.
  bootId: (wallMs) => String(Math.round((wallMs / 1000 - uptime()) / 60)),
  openFilesMax: posix.openFilesMax,
  memoryLimitBytes: unknown,
  addressSpaceLimit: unknown,
  hugePagesMode: () => "",
  runningImage: process.execPath,
  nameProcess: nothing,
  ignoreSignal: posix.ignoreSignal,
  openHeartbeatCalls: null,
};
