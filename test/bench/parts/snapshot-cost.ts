// What a snapshot costs a single node of each build: memory and processes beside one busy collection of five million elements, and the
// longest stall with many small keys.

import { RespClient } from "../../support/resp-client.ts";
import { fill } from "./fill.ts";
import { restingMemory } from "./memory-per-key.ts";
import type { Options, Report } from "./options.ts";
import { type Build, type ServerProcess, startVlot } from "./servers.ts";
import { longestStandstill, snapshotting, valueBytes } from "./standstill.ts";
import { count, digits, table } from "./table.ts";
import { haveChildren, ownMemoryBytes } from "./usage.ts";

const elementCount = 5_000_000;
const elementsPerCall = 1000;
const timeoutMs = 600_000;

const textOf = (at: number): string => `element:${at}`.padEnd(20, ".");

/** By type: the calls that add the elements of these numbers, and the call that removes the oldest, whose number is `at`. */
const types: Readonly<
  Record<string, readonly [(numbers: number[]) => string[][], (at: number) => string[]]>
> = {
  list: [(numbers) => [["RPUSH", "k", ...numbers.map(textOf)]], () => ["LPOP", "k"]],
  stream: [
    (numbers) => numbers.map((at) => ["XADD", "k", `${at + 1}-0`, "f", textOf(at)]),
    (at) => ["XDEL", "k", `${at + 1}-0`],
  ],
  hash: [
    (numbers) => [["HSET", "k", ...numbers.flatMap((at) => [textOf(at), "value"])]],
    (at) => ["HDEL", "k", textOf(at)],
  ],
  set: [(numbers) => [["SADD", "k", ...numbers.map(textOf)]], (at) => ["SREM", "k", textOf(at)]],
  "sorted set": [
    (numbers) => [["ZADD", "k", ...numbers.flatMap((at) => [String(at), textOf(at)])]],
    () => ["ZPOPMIN", "k"],
  ],
};

export async function snapshotCost({ builds, keysMax, rounds }: Options): Promise<Report> {
  const rows: string[][] = [];
  const onNode = async (name: string, measure: (node: ServerProcess) => Promise<string>): Promise<void> => {
    const cellOf = async (build: Build): Promise<string> => {
      const server = await startVlot(build.name, build, 1);
      return measure((await server.processes())[0]!).finally(() => server.stop());
    };
    const row = [name];
    for (const build of builds) row.push(await cellOf(build));
    console.error(row.join(" | "));
    rows.push(row);
  };
  for (const type of Object.keys(types)) await onNode(`a busy ${type}`, (node) => besideBusyKey(node, type));
  await onNode(`longest stall with ${count(keysMax)} keys, ms`, async ({ port }) => {
    await fill(port, { keys: keysMax, valueBytes });
    const stalls: number[] = [];
    for (let left = rounds; left > 0; left--)
      stalls.push((await longestStandstill({ port, keys: keysMax }, snapshotting)).waitMs);
    return stalls.map(digits).join(", ");
  });
  return {
    title: "The cost of a snapshot",
    text: table(["", ...builds.map(({ name }) => name)], rows),
    figures: rows,
    areKept: true,
  };
}

/** One client adds an element and removes one, over and over, until the snapshot is complete. */
async function besideBusyKey({ pid, port }: ServerProcess, type: string): Promise<string> {
  const [add, remove] = types[type]!;
  const [client, saver] = await Promise.all([0, 1].map(() => RespClient.connect(port, { timeoutMs })));
  const save = async (): Promise<void> => {
    while ((await saver!.ask("SAVE")) !== "OK") await Bun.sleep(20);
  };
  for (let from = 0; from < elementCount; from += elementsPerCall)
    await client!.pipeline(add(Array.from({ length: elementsPerCall }, (_, at) => from + at)));
  await save();
  await client!.ask("MEMORY", "PURGE");
  const beforeBytes = await restingMemory(pid);
  let changes = 0;
  const change = (): Promise<unknown> =>
    client!.pipeline([...add([elementCount + changes]), remove(changes++)]);
  await change();
  let peakBytes = beforeBytes;
  let hasChild = false;
  const sampler = setInterval(() => {
    peakBytes = Math.max(peakBytes, ownMemoryBytes(pid));
    hasChild ||= haveChildren([pid]);
  }, 20);
  for (const saved = save(); Bun.peek.status(saved) === "pending";) await change();
  clearInterval(sampler);
  for (const each of [client!, saver!]) each.close();
  const memory = `${digits(beforeBytes / 1e6)} MB + ${digits((peakBytes - beforeBytes) / 1e6)} MB`;
  return `${memory}, ${count(2 * changes)} writes${hasChild ? ", and a child process" : ""}`;
}
