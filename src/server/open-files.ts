// How many clients the process can have open: as many as the system gives it file descriptors for, less those that a
// node must never be without. A node that has none left can neither go on with its log nor link up with the others, so
// clients are turned away before that, whatever maxclients says.

import { platform } from "../platform/platform.ts";

/** Six links for each other node of a cluster of ten, the files of the log, guests, and connections being turned away. */
const reservedFiles = 128;

/** This process's limit on open files. */
export function openFilesMax(): number {
  return platform.openFilesMax() ?? Number.POSITIVE_INFINITY;
}

/** How many clients so many open files leave room for; half of them when there are few. */
export function clientsFor(openFiles: number): number {
  return Math.max(openFiles - reservedFiles, Math.floor(openFiles / 2));
}
