// Large works for a server that holds millions of keys, beside which its other clients shall not have to wait.

import { plain } from "../../server/test-client.ts";
import { RespClient } from "../../support/resp-client.ts";
import { until } from "../../support/until.ts";
import { longestWaitDuring } from "./bystander.ts";
import { fill, keyName } from "./fill.ts";
import { runLoad } from "./load.ts";
import { count } from "./table.ts";

export const valueBytes = 100;

const scriptCount = 10;
const script = "for i = 1, ARGV[1] do redis.call('SET', KEYS[1] .. i, ARGV[2]) end";
/** Keys that expire, and elements of a large collection; as many as there are keys if those are fewer. */
const manyMax = 1_000_000;
const batchCommands = 1000;
const timeoutMs = 300_000;
const marginMs = 2000;
const value = "x".repeat(valueBytes);

/** A server that `fill` has given so many keys. */
export interface Filled {
  readonly port: number;
  readonly keys: number;
}

export interface LargeWork {
  readonly name: string;
  /** Makes the server ready, and gives what does the work. */
  prepare(client: RespClient, filled: Filled): Promise<() => Promise<void>>;
  /** Afterwards, of a work that is one moment for all clients: how long the server says that it took at most, in milliseconds. */
  ownMs?(client: RespClient): Promise<number>;
  /** Removes the keys that it has added. */
  undo?(client: RespClient): Promise<void>;
}

export const snapshotting: LargeWork = {
  name: "a snapshot (BGSAVE) while a tenth of the keys is written",
  prepare: async (client, { port, keys }) => {
    await saved(client);
    await asked(client, "SET", keyName(0), value);
    return async () => {
      await asked(client, "BGSAVE");
      await runLoad(port, { test: "set", clients: 10, pipeline: 16, valueBytes, keys }, Math.ceil(keys / 10));
      await saved(client);
    };
  },
};

/** Those that leave the same keys as there were. */
export const largeWorks: readonly LargeWork[] = [
  scriptsOf(5000),
  scriptsOf(20_000),
  { name: "a million keys expire at one moment", prepare: prepareExpiry },
  {
    name: "UNLINK of a hash of a million",
    prepare: async (client, { keys }) => {
      await inBatches(client, Math.min(manyMax, keys), (at) => ["HSET", "large", keyName(at), value]);
      return async () => void (await asked(client, "UNLINK", "large"));
    },
  },
  snapshotting,
];

export const thinningOut: LargeWork = {
  name: "nine of ten keys are deleted",
  prepare:
    async (client, { keys }) =>
    () =>
      inBatches(client, keys, (at) => [at % 10 === 0 ? "EXISTS" : "DEL", keyName(at)]),
};

export const flushing: LargeWork = {
  name: "FLUSHALL ASYNC",
  prepare: async (client, { port, keys }) => {
    await fill(port, { keys, valueBytes });
    return async () => void (await asked(client, "FLUSHALL", "ASYNC"));
  },
};

/** In milliseconds. */
export interface Standstill {
  /** What another client waited at most for a value while the work was done, and right after. */
  readonly waitMs: number;
  /** As in `LargeWork`; null for a work that others need not wait for. */
  readonly ownMs: number | null;
}

export async function longestStandstill(filled: Filled, work: LargeWork): Promise<Standstill> {
  const client = await RespClient.connect(filled.port, { timeoutMs });
  const waitMs = await longestWaitDuring(filled.port, await work.prepare(client, filled));
  const ownMs = (await work.ownMs?.(client)) ?? null;
  await work.undo?.(client);
  client.close();
  return { waitMs, ownMs };
}

function scriptsOf(writes: number): LargeWork {
  return {
    name: `scripts that write ${count(writes)} new keys each`,
    prepare: async (client) => {
      // Until the engine's code is compiled.
      for (let at = 0; at < 2 * scriptCount; at++)
        await asked(client, "EVAL", script, "1", "first:", String(writes), value);
      await inBatches(client, writes, (at) => ["DEL", `first:${at + 1}`]);
      await asked(client, "SLOWLOG", "RESET");
      return async () => {
        for (let at = 0; at < scriptCount; at++)
          await asked(client, "EVAL", script, "1", `bulk:${at}:`, String(writes), value);
      };
    },
    // 0 when none of them is slow enough for that log.
    ownMs: async (client) => {
      const calls = plain(await client.call("SLOWLOG", "GET", "-1")) as [number, number, number, string[]][];
      return Math.max(0, ...calls.filter((call) => call[3][0] === "EVAL").map((call) => call[2] / 1000));
    },
    undo: (client) =>
      inBatches(client, scriptCount * writes, (at) => [
        "DEL",
        `bulk:${Math.floor(at / writes)}:${(at % writes) + 1}`,
      ]),
  };
}

async function prepareExpiry(client: RespClient, { keys }: Filled): Promise<() => Promise<void>> {
  const many = Math.min(manyMax, keys);
  const size = await asked(client, "DBSIZE");
  const startedMs = Date.now();
  await inBatches(client, many, (at) => ["SET", `due:${at}`, value]);
  // To give them a deadline takes about as long.
  const dueMs = Date.now() + 2 * (Date.now() - startedMs) + marginMs;
  await inBatches(client, many, (at) => ["PEXPIREAT", `due:${at}`, String(dueMs)]);
  if (Date.now() > dueMs) throw new Error(`${many} keys could not be given one deadline before it came`);
  await Bun.sleep(Math.max(0, dueMs - Date.now() - marginMs));
  return async () => {
    await until("all keys have expired", async () => (await asked(client, "DBSIZE")) === size, {
      stallMs: timeoutMs,
    });
  };
}

async function saved(client: RespClient): Promise<void> {
  await until(
    "no snapshot is being made",
    async () => !/_in_progress:1/.test(await asked(client, "INFO", "persistence")),
    { stallMs: timeoutMs },
  );
}

async function inBatches(
  client: RespClient,
  total: number,
  command: (at: number) => readonly string[],
): Promise<void> {
  for (let from = 0; from < total; from += batchCommands)
    await client.pipeline(
      Array.from({ length: Math.min(batchCommands, total - from) }, (_, at) => command(from + at)),
    );
}

/** The reply as text; throws when it is an error. */
async function asked(client: RespClient, ...command: string[]): Promise<string> {
  const reply = String(await client.ask(...command));
  if (reply.startsWith("-")) throw new Error(`${command[0]}: ${reply}`);
  return reply;
}
