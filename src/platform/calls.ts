// The calls that each platform implements. Other modules get them from platform.ts.

import type { MemoryGauge } from "../base/memory-budget.ts";

/** A file system. All counts are of blocks. */
export interface Volume {
  readonly blockBytes: number;
  readonly blockCount: number;
  readonly freeCount: number;
  /** The free blocks that are not reserved for root. */
  readonly availableCount: number;
}

/** Files and their durability. Errors are thrown, or passed to `done`, in the form of `node:fs`. */
export interface FileCalls {
  /** Makes the contents and size of a file survive a power failure. */
  readonly syncData: (fd: number) => void;
  readonly syncDataInBackground: (fd: number, done: (error: Error | null) => void) => void;
  /** The same including all metadata; also for directories. */
  readonly syncAll: (fd: number) => void;
  readonly syncAllInBackground: (fd: number, done: (error: Error | null) => void) => void;
  /** flock(2) without waiting. Gives 0, the error number, or a text that says why the C library cannot be loaded. */
  readonly tryLock: (fd: number, kind: "shared" | "exclusive") => number | string;
  /** Allocates a range, which reads as zeros, without writing it. False if that is not possible. */
  readonly takeBlocks: (fd: number, offset: number, sizeBytes: number) => boolean;
  /** Deallocates a range that is no longer needed, if possible. */
  readonly freeBlocks: (fd: number, offset: number, sizeBytes: number) => void;
  /** Drops the clean pages of a range from the page cache, if possible. */
  readonly dropFromCache: (fd: number, offset: number, sizeBytes: number) => void;
  /** Fills all of `into` if that needs no disk access. Otherwise false; the read has then begun, if possible. */
  readonly readCached: (fd: number, into: Uint8Array, offset: number) => boolean;
  /** Whether an append would first have to read the file's last page; if so, starts that read. False if unknown. */
  readonly fetchEndOf: (fd: number) => boolean;
  /** A function that tells whether `path` still leads to the open file `fd`; true if the system does not tell. */
  readonly nameCheckOf: (fd: number, path: string) => () => boolean;
  /** The file system that has `path`. */
  readonly volumeAt: (path: string) => Volume;
}

export interface DescriptorCalls {
  /** A second descriptor of the same open file, or -1. */
  readonly duplicate: (fd: number) => number;
  /** dup2(2). */
  readonly duplicateTo: (fd: number, target: number) => void;
  /** A path that opens the file of `fd` with flags of its own; null if the system has none. */
  readonly pathToReopen: (fd: number) => string | null;
  /** Whether a write would return at once; blocks for up to `waitMs` until it would. True if unknown. */
  readonly isWritable: (fd: number, waitMs?: number) => boolean;
  /** A writable pipe accepts this many bytes without blocking (PIPE_BUF). */
  readonly pipeWriteBytes: number;
}

export interface MemoryCalls extends MemoryGauge {
  /** The size of a memory page: 4, 16 or 64 KiB. */
  readonly pageBytes: () => number;
  /** Releases the whole pages within `bytes`. Pages of a file are read again on demand; others become zeros. False if not possible. */
  readonly releaseBytes: (bytes: Uint8Array) => boolean;
  /** Asks for huge pages for the unused part of `bytes`. */
  readonly preferLargePages: (bytes: Uint8Array) => void;
  /** Replaces a whole file mapping with zeros, so that the file may be shortened. False if not possible. */
  readonly detachFromFile: (view: Uint8Array) => boolean;
  /** Releases the unmodified pages of all mapped files. */
  readonly releaseMappedFiles: () => void;
  /** Locks the used pages of the executable in memory until `releaseMappedFiles`. */
  readonly keepProgramInMemory: () => void;
  /** The share of resident memory that is backed by files, from 0 to 1; 0 if unknown. */
  readonly residentFileShare: () => number;
  /** False if the process is forbidden memory that is both written and executed. */
  readonly mayExecuteMemory: () => boolean;
}

export type TcpOption = "probeInterval" | "probeCount" | "quickAcknowledgement";

export interface OwnAddress {
  readonly address: string;
  /** Leads from this machine to itself. */
  readonly isInternal: boolean;
}

/** Both times begin with the last data of a connection, in either direction. */
export interface EndOfInput {
  /** Until the end of the input arrived. */
  readonly idleMs: number;
  /** Until now. This is longer if the process was busy or hung. */
  readonly quietMs: number;
}

export interface NetworkCalls {
  /** How the runtime waits for sockets, for INFO. */
  readonly multiplexingApi: "epoll" | "kqueue";
  /** Does nothing if the system lacks the option. */
  readonly setTcpOption: (fd: number, option: TcpOption, value: number) => void;
  /** Whether the other end has closed the connection, before the event loop reports it. False if unknown. */
  readonly hasHungUp: (fd: number) => boolean;
  /** How many bytes have arrived for a socket and have not been read: 0 if only its end has. Null if nothing has, or if unknown. */
  readonly unreadBytes: (fd: number) => number | null;
  /** For a connection whose input has ended; null if unknown. */
  readonly endOfInput: (fd: number) => EndOfInput | null;
  /** Whether nobody listens on the Unix socket at `path`. False if unknown. */
  readonly isAbandoned: (path: string) => boolean;
  /** Sends to a Unix datagram socket, such as that of systemd. False if it was not sent. */
  readonly sendDatagram: (path: string, text: string) => boolean;
  /** The machine's addresses, for when the runtime is not permitted to list them. */
  readonly addressesWithoutNetlink: () => OwnAddress[];
}

/** What the heartbeat thread needs to observe the main thread and to write to its sockets. */
export interface HeartbeatCalls {
  /** Never blocks. Shuts the socket down if it accepts only a part of `frame`. */
  readonly sendWhole: (fd: number, frame: Uint8Array) => void;
  /** CPU time of all threads but the calling one. */
  readonly workMs: () => number;
  /** Whether the main thread is running or ready to run. True if unknown. */
  readonly isRunning: () => boolean;
}

/** Both kinds count memory that is reserved and never used. */
export interface AddressSpaceLimit {
  readonly kind: "address space" | "data size";
  readonly bytes: number;
}

export interface ProcessCalls {
  /** Opens a monotonic clock in milliseconds that also advances while the machine sleeps; null if there is none. */
  readonly openBootClock: () => (() => number) | null;
  /** Whether the monotonic clock may miss time during which the machine is paused. */
  readonly mayClockStandStill: () => boolean;
  /** How long the main thread has run, and has waited for a CPU; null if unknown. */
  readonly cpuTime: () => { readonly usedMs: number; readonly waitedMs: number } | null;
  /** Differs after a reboot. It may also change without one, which errs on the safe side. */
  readonly bootId: (wallMs: number) => string;
  /** The soft limit on open files; null without one, or if unknown. */
  readonly openFilesMax: () => number | null;
  /** The smallest memory limit of the process's cgroup and its ancestors, hard or throttling; null without one. */
  readonly memoryLimitBytes: () => number | null;
  /** The lower of the soft limits on the address space and on the data segment; null without one, or if unknown. */
  readonly addressSpaceLimit: () => AddressSpaceLimit | null;
  /** Transparent huge pages: `always`, `madvise` or `never`; "" if unknown. */
  readonly hugePagesMode: () => string;
  /** A path to the running executable; on Linux it stays valid when that file is replaced. */
  readonly runningImage: string;
  /** Restores the usual name, in process lists, of a process that was started from `runningImage`. */
  readonly nameProcess: () => void;
  /** Sets the action of the signal with this number to SIG_IGN. */
  readonly ignoreSignal: (signal: number) => void;
  /** Null where a node runs without a heartbeat thread. */
  readonly openHeartbeatCalls: (() => HeartbeatCalls) | null;
}

export type Platform = FileCalls & DescriptorCalls & MemoryCalls & NetworkCalls & ProcessCalls;
