// The JavaScript engine needs writable, executable memory: for compiled code, which is ten times as fast as the interpreter, and
// for its calls to the system. A service manager can forbid such memory, and a limit on the address space can leave none for it.

import { ConfigError, startExitStatus } from "./config-error.ts";
import { type AddressSpaceLimit, platform } from "../platform/platform.ts";

/** The engine reserves 1 GB for its heap and then 1 GB for code. On x64, that has succeeded under all limits that were tried from 2.3 GB on. */
const sufficientBytes = 3 * 2 ** 30;

const limitSettings = {
  "address space": "ulimit -v unlimited, or LimitAS=infinity",
  "data size": "ulimit -d unlimited, or LimitDATA=infinity",
} as const;

/** Throws ConfigError if this process cannot map such memory. */
export function demandExecutableMemory(): void {
  if (platform.mayExecuteMemory()) return;
  const limit = platform.addressSpaceLimit();
  const message =
    limit !== null && limit.bytes < sufficientBytes
      ? `the ${limitText(limit)}, which is too little for the memory that the JavaScript engine reserves. ${adviceFor(limit)}`
      : "this process is not allowed to map writable, executable memory, which the JavaScript engine needs: " +
        "remove MemoryDenyWriteExecute from the systemd unit";
  throw new ConfigError("CONFLICT", message, startExitStatus);
}

/**
 * Null without a limit. No limit is known to be enough: the engine reserves more where more is available, so that a second vector index
 * has failed under 16 GB and succeeded under 6 GB.
 */
export function addressSpaceWarning(): string | null {
  const limit = platform.addressSpaceLimit();
  if (limit === null) return null;
  return `The ${limitText(limit)}. Scripts and vector indexes reserve gigabytes that they do not use, so an allocation can fail while memory is free. ${adviceFor(limit)}`;
}

function limitText({ kind, bytes }: AddressSpaceLimit): string {
  return `${kind} of this process is limited to ${Math.round(bytes / 2 ** 20)} MB`;
}

function adviceFor({ kind }: AddressSpaceLimit): string {
  return `Remove the limit (${limitSettings[kind]} in the systemd unit), and limit memory with maxmemory and MemoryMax= instead`;
}
