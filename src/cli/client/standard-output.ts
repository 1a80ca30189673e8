// Blocking output. While its reader is slow, the process reads no messages either, so they do not pile up in its memory.

import { writeSync } from "node:fs";
import { platform } from "../../platform/platform.ts";

const standardOutput = 1;
const waitMs = 1000;

/** Returns when all of `bytes` are written. Throws the system's errors, such as EPIPE. */
export function writeOutput(bytes: Uint8Array): void {
  for (let offset = 0; offset < bytes.length;) {
    try {
      offset += writeSync(standardOutput, bytes, offset);
    } catch (error) {
      if (!(error instanceof Error && "code" in error && error.code === "EAGAIN")) throw error;
      platform.isWritable(standardOutput, waitMs);
    }
  }
}
