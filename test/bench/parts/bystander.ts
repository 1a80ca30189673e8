// How long a server keeps a client waiting while it works for others: the longest answer to one GET after the other. That client is a process
// of its own, or it would count the pauses of whoever makes the load.

import { RespClient } from "../../support/resp-client.ts";
import { keyName } from "./fill.ts";

const timeoutMs = 300_000;
/** What follows from the work is waited for as well. */
const afterMs = 2000;

/** Milliseconds that a client of the server at `port` waited at most during `work`, and right after. */
export async function longestWaitDuring(port: number, work: () => Promise<void>): Promise<number> {
  const child = Bun.spawn([process.execPath, import.meta.path, String(port)], { stdin: "pipe" });
  const output = child.stdout.getReader();
  await output.read();
  try {
    await work();
    await Bun.sleep(afterMs);
  } finally {
    await child.stdin.end();
  }
  return Number.parseFloat(new TextDecoder().decode((await output.read()).value));
}

/** Says when it has begun, and at the end of its input how long it waited. */
async function standBy(port: number): Promise<void> {
  const client = await RespClient.connect(port, { timeoutMs });
  await client.ask("PING");
  const input = Bun.stdin.text();
  console.log("ready");
  let longestMs = 0;
  while (Bun.peek.status(input) === "pending") {
    const sentMs = performance.now();
    const reply = String(await client.ask("GET", keyName(0)));
    if (reply.startsWith("-")) throw new Error(`GET: ${reply}`);
    longestMs = Math.max(longestMs, performance.now() - sentMs);
    await Bun.sleep(1);
  }
  console.log(String(longestMs));
  client.close();
}

if (import.meta.main) await standBy(Number(process.argv[2]));
