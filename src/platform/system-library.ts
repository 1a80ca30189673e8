// Where the C library is, for what neither Node nor Bun offers of it.

import { dlopen, type FFIFunction, type Library, type Pointer, read } from "bun:ffi";
import { messageOf } from "../base/message-of.ts";

/** Linux with glibc, with musl (Alpine) on both processors, and macOS for those who develop there. */
const librariesToTry = ["libc.so.6", "libc.musl-x86_64.so.1", "libc.musl-aarch64.so.1", "libSystem.B.dylib"];

/** What `open` gives for the first library for which it does not throw; or why it threw for each, as text. */
export function fromSystemLibrary<Functions extends object>(
  open: (library: string) => Functions,
): Functions | string {
  const failures: string[] = [];
  for (const library of librariesToTry) {
    try {
      return open(library);
    } catch (error) {
      failures.push(`${library}: ${messageOf(error)}`);
    }
  }
  return failures.join("; ");
}

/** A function that gives why the last call into the C library has failed, as the system's number; `library` is its name. */
export function errnoOf(library: string): () => number {
  const name = library.endsWith(".dylib") ? "__error" : "__errno_location";
  const { symbols } = dlopen(library, { [name]: { args: [], returns: "ptr" } });
  const location: () => unknown = symbols[name]!;
  return () => read.i32(location() as Pointer, 0);
}

/** These functions of the C library, or why it cannot be loaded. */
export function systemFunctions<Functions extends Record<string, FFIFunction>>(
  functions: Functions,
): Library<Functions>["symbols"] | string {
  return fromSystemLibrary((name) => dlopen(name, functions).symbols);
}

/** The same with `errno`, which tells why the last of them has failed. */
export function systemFunctionsWithErrno<Functions extends Record<string, FFIFunction>>(
  functions: Functions,
): (Library<Functions>["symbols"] & { errno(): number }) | string {
  return fromSystemLibrary((name) => ({ ...dlopen(name, functions).symbols, errno: errnoOf(name) }));
}
