// Tells one boot of the machine from another: what was written to a file and not synced is sure to be there only within the same boot.

import { existsSync, readFileSync } from "node:fs";
import { uptime } from "node:os";

const linuxPath = "/proc/sys/kernel/random/boot_id";

/** The kernel's id on Linux, elsewhere the minute of the boot: an id that changes without a reboot errs on the safe side. */
export function bootId(wallMs: number): string {
  if (existsSync(linuxPath)) return readFileSync(linuxPath, "latin1");
  return String(Math.round((wallMs / 1000 - uptime()) / 60));
}
