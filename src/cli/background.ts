// `daemonize yes`: runs the node in the background. The runtime cannot fork, so this process starts its own program again in a new
// session, and exits when the child listens or has exited. The two use the runtime's IPC channel, which also tells the child that
// it is the background process.

import { startFiles } from "../config/start-files.ts";
import { selfCommand } from "./self-command.ts";

/** Whether a process waits to hear that this one listens. */
export function isInBackground(): boolean {
  return process.connected === true;
}

/** Tells the parent process that it may exit. A restarted process has none. */
export function releaseStarter(): void {
  if (!isInBackground()) return;
  process.send?.("listening");
  process.disconnect?.();
}

/** Runs this program with the same arguments in the background; the status with which this process is to end. */
export async function runInBackground(args: readonly string[]): Promise<number> {
  const listening = Promise.withResolvers<number>();
  const child = Bun.spawn({
    ...selfCommand(args),
    detached: true,
    ...startFiles.forChild(),
    stdout: "ignore",
    stderr: "pipe",
    ipc: () => listening.resolve(0),
  });
  const failed = async (): Promise<number> => {
    const complaint = await new Response(child.stderr).text();
    process.stderr.write(complaint);
    return await child.exited;
  };
  return await Promise.race([listening.promise, failed()]);
}
