// How soon a node serves: a promise of docs/reference/performance.md, watched with room for a busy machine.

import { expect } from "bun:test";
import { freePorts } from "../../support/free-ports.ts";
import { scheduled } from "../../support/processor-use.ts";
import { isUnanswered, RespClient } from "../../support/resp-client.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { VlotProcess } from "../../support/vlot-process.ts";

const startMsMax = 50;
/** The same on a slow machine, in starts of the runtime with a program that does nothing; a fast one takes five to six of them. */
const emptyStartsMax = 8;
const startsMax = 20;

scenario("a node serves 50 ms after its start, if no other process keeps it waiting", async (place) => {
  let bestMs = Infinity;
  let bestEmptyMs = Infinity;
  for (let start = 0; start < startsMax && bestMs >= startMsMax; start++) {
    bestMs = Math.min(bestMs, await startMs(place, `node-${start}`));
    bestEmptyMs = Math.min(bestEmptyMs, emptyStartMs());
  }
  expect(bestMs).toBeLessThan(Math.max(startMsMax, bestEmptyMs * emptyStartsMax));
});

function emptyStartMs(): number {
  const startedNs = Bun.nanoseconds();
  Bun.spawnSync([process.execPath, "-e", "0"]);
  return (Bun.nanoseconds() - startedNs) / 1e6;
}

/** From the start of a node without files to its first answer, less what its main thread has waited for a processor. */
async function startMs(place: Place, name: string): Promise<number> {
  const [port = 0] = freePorts(1);
  const node = new VlotProcess(place, { name, port });
  const startedNs = Bun.nanoseconds();
  node.launch();
  while (!(await answers(port))) await Bun.sleep(1);
  const tookNs = Bun.nanoseconds() - startedNs - scheduled(node.pid, String(node.pid)).waitedNs;
  await node.kill();
  return tookNs / 1e6;
}

async function answers(port: number): Promise<boolean> {
  let client: RespClient | null = null;
  try {
    client = await RespClient.connect(port);
    await client.call("PING");
    return true;
  } catch (error) {
    if (isUnanswered(error)) return false;
    throw error;
  } finally {
    client?.close();
  }
}
