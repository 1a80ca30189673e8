// How this program runs itself once more: from the image that runs, not from the path that it was started from. Upgrades replace that
// file while the program runs, and somebody may move or remove it; and two versions must not work on the same files.

import { platform } from "../platform/platform.ts";

/** What `Bun.spawn` takes to run this program with `args`: the image alone when compiled, else the interpreter with the script. */
export function selfCommand(args: readonly string[]): { cmd: string[]; argv0: string } {
  const isCompiled = Bun.main.startsWith("/$bunfs/");
  if (!isCompiled) return { cmd: [process.execPath, Bun.main, ...args], argv0: process.execPath };
  return { cmd: [platform.runningImage, ...args], argv0: process.argv0 };
}
