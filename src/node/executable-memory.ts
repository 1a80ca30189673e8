// Memory that is written and executed. The engine puts machine code there: that of the program, ten times as fast as without, and that by
// which it calls the system. A service can be forbidden to have any.

import { ConfigError, startExitStatus } from "../config/config-error.ts";
import { platform } from "../platform/platform.ts";

/** Throws ConfigError when this process may have none. */
export function demandExecutableMemory(): void {
  if (platform.mayExecuteMemory()) return;
  throw new ConfigError(
    "CONFLICT",
    "this process is not allowed to map writable, executable memory, which the JavaScript engine needs: " +
      "remove MemoryDenyWriteExecute from the systemd unit",
    startExitStatus,
  );
}
