// The JavaScript engine needs writable, executable memory: for compiled code, which is ten times as fast as the interpreter, and
// for its calls to the system. A service manager can forbid such memory.

import { ConfigError, startExitStatus } from "../config/config-error.ts";
import { platform } from "../platform/platform.ts";

/** Throws ConfigError if this process may not map such memory. */
export function demandExecutableMemory(): void {
  if (platform.mayExecuteMemory()) return;
  throw new ConfigError(
    "CONFLICT",
    "this process is not allowed to map writable, executable memory, which the JavaScript engine needs: " +
      "remove MemoryDenyWriteExecute from the systemd unit",
    startExitStatus,
  );
}
