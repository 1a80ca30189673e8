// The runtime's promise-based file API, loaded at its first use. A static import would cost every process 370 kB of memory.

import type * as FsPromises from "node:fs/promises";

/** The module `node:fs/promises`. */
export function asyncFs(): typeof FsPromises {
  return process.getBuiltinModule("node:fs/promises");
}
