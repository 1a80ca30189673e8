// A log rotation may send SIGHUP at any moment of a restart. execve(2) resets a handled signal to its default action, which would end the
// node, but an ignored signal stays ignored.

import { constants } from "node:os";
import { platform } from "../../platform/platform.ts";

/** For the old process. Nothing is lost, because the new one opens the log and reads all files anyway. */
export function ignoreHangUp(): void {
  platform.ignoreSignal(constants.signals.SIGHUP);
}

/** For the new process, before it reads its files: a SIGHUP from now on waits for the event loop, and so for the real handler. */
export function deferHangUp(): void {
  process.on("SIGHUP", () => undefined);
}
