// Libraries as clients of one standalone Redis, with their default settings but for a longer timeout.

import { GlideClient, Logger, Script, Batch } from "@valkey/valkey-glide";
import { Redis } from "ioredis";
import { createClient } from "redis";
import { addScript, host } from "./stock-client.ts";

/** Each of the clients adds 1 to `key` in one of three ways, and returns the new value. */
export async function plainClients(port) {
  return [plainIoredis(port), await plainNodeRedis(port), await plainGlide(port)];
}

function plainIoredis(port) {
  const client = new Redis(port, host).on("error", () => undefined);
  return {
    name: `ioredis on ${port}`,
    sendsAgain: true,
    command: (key) => client.incr(key),
    script: (key) => client.eval(addScript, 1, key, 1),
    transaction: async (key) => (await client.multi().incr(key).exec())[0][1],
    close: () => client.disconnect(),
  };
}

async function plainNodeRedis(port) {
  const client = await createClient({ url: `redis://${host}:${port}` })
    .on("error", () => undefined)
    .connect();
  return {
    name: `node-redis on ${port}`,
    sendsAgain: false,
    command: (key) => client.incr(key),
    script: (key) => client.eval(addScript, { keys: [key], arguments: ["1"] }),
    transaction: async (key) => (await client.multi().incr(key).exec())[0],
    close: () => client.destroy(),
  };
}

async function plainGlide(port) {
  Logger.init("off");
  // Its default of 250 ms is too short for an election on a busy machine.
  const client = await GlideClient.createClient({
    addresses: [{ host, port }],
    requestTimeout: 10_000,
    advancedConfiguration: { connectionTimeout: 10_000 },
  });
  const script = new Script(addScript);
  return {
    name: `GLIDE on ${port}`,
    sendsAgain: false,
    command: (key) => client.incr(key),
    script: (key) => client.invokeScript(script, { keys: [key], args: ["1"] }),
    transaction: async (key) => (await client.exec(new Batch(true).incr(key), true))[0],
    close: () => client.close(),
  };
}
