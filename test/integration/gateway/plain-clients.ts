// Clients that never retry and never reconnect. Each expects the exact reply to every command, so an error, a lost effect and a repeated
// effect all fail it.

import { expect } from "bun:test";
import { encodeRequest } from "../../../src/resp/request-encoder.ts";
import { Shift } from "../../applications/application.ts";
import { plain } from "../../server/test-client.ts";
import { until } from "../../support/until.ts";

const pauseMs = 15;
const script = "return {redis.call('INCR', KEYS[1]), redis.call('INCR', KEYS[2])}";

/** Each gets `connect` and two keys, and returns its step, which gets the numbers from 1 on. */
const workloads = {
  async counters(connect, [one, other]) {
    const client = await connect();
    await client.ask("SELECT", "3");
    return async (number) => {
      const replies = await client.askAll([
        ["INCR", one],
        ["INCR", other],
        ["GET", one],
        ["MGET", one, other],
      ]);
      expect(replies).toEqual([number, number, `${number}`, [`${number}`, `${number}`]]);
    };
  },

  async watch(connect, [one, other]) {
    const [client, rival] = [await connect(), await connect()];
    const increment = () => client.askAll([["MULTI"], ["INCR", one], ["INCR", other], ["EXEC"]]);
    return async (number) => {
      expect(await client.ask("WATCH", one, other)).toBe("OK");
      expect(await rival.ask("INCRBY", other, "0")).toBe(number - 1);
      expect((await increment()).at(-1)).toBeNull();
      expect(await client.ask("WATCH", one, other)).toBe("OK");
      expect((await increment()).at(-1)).toEqual([number, number]);
    };
  },

  async pops(connect, keys) {
    const [consumer, producer] = [await connect(), await connect()];
    return async (number) => {
      const key = keys[number % 2];
      const popped = consumer.ask("BLPOP", ...(number % 3 === 0 ? [key] : keys), "0");
      const pushed = Bun.sleep(pauseMs).then(() => producer.ask("RPUSH", key, `${number}`));
      expect(await Promise.all([popped, pushed])).toEqual([[key, `${number}`], 1]);
    };
  },

  async streams(connect, keys) {
    const [consumer, producer] = [await connect(), await connect()];
    for (const key of keys) await producer.ask("XGROUP", "CREATE", key, "group", "0", "MKSTREAM");
    return async (number) => {
      const [key, id] = [keys[number % 2], `${number}-0`];
      const read = consumer.ask(
        "XREADGROUP",
        "GROUP",
        "group",
        "me",
        "BLOCK",
        "0",
        "STREAMS",
        ...keys,
        ">",
        ">",
      );
      const added = Bun.sleep(pauseMs).then(() => producer.ask("XADD", key, id, "field", "value"));
      expect(await Promise.all([read, added])).toEqual([[[key, [[id, ["field", "value"]]]]], id]);
      expect(await consumer.ask("XACK", key, "group", id)).toBe(1);
    };
  },

  async scripts(connect, keys) {
    const client = await connect();
    const sha = await client.ask("SCRIPT", "LOAD", script);
    return async (number) => expect(await client.ask("EVALSHA", sha, "2", ...keys)).toEqual([number, number]);
  },

  async messages(connect, [channel]) {
    const [subscriber, publisher] = [await connect(), await connect()];
    await subscriber.ask("SUBSCRIBE", channel);
    return async (number) => {
      const texts = ["a", "b", "c"].map((letter) => `${number}${letter}`);
      const heard = Promise.all(texts.map(() => subscriber.next()));
      const published = publisher.askAll(texts.map((text) => ["PUBLISH", channel, text]));
      const [messages, counts] = await Promise.all([heard, published]);
      expect(messages.map(plain)).toEqual(texts.map((text) => ["message", channel, text]));
      expect(counts).toEqual(texts.map(() => expect.any(Number)));
    };
  },
};

/** All workloads at once, through one gateway. */
export class PlainClients {
  #shift = new Shift();
  #counts = new Map();
  #sleeper;

  /** `keysOf` gives two keys that begin with a name. */
  static async start(gateway, keysOf) {
    const clients = new PlainClients();
    for (const [name, workload] of Object.entries(workloads))
      clients.#begin(name, await workload(() => gateway.connect(), keysOf(name)));
    // It stays blocked through all faults, which is longer than a call of the client may take.
    const sleeper = await gateway.connect();
    const keys = keysOf("sleeper");
    sleeper.send(encodeRequest(["BLPOP", ...keys, "0"]));
    clients.#sleeper = { sleeper, waker: await gateway.connect(), key: keys[1] };
    return clients;
  }

  /** Waits until each workload has begun and completed another step. */
  async proceed() {
    const before = new Map(this.#counts);
    const behind = () => [...before].filter(([name, count]) => this.#counts.get(name) < count + 2);
    await until("all clients proceed", () => {
      if (this.#shift.problems === "" && behind().length > 0)
        throw new Error(`waiting: ${behind().join(" ")}`);
      return true;
    });
    expect(this.#shift.problems).toBe("");
  }

  async finish() {
    await this.#shift.end();
    const { key, sleeper, waker } = this.#sleeper;
    const [woken] = await Promise.all([sleeper.next(), waker.ask("RPUSH", key, "first", "second")]);
    expect(plain(woken)).toEqual([key, "first"]);
    expect(await waker.ask("LRANGE", key, "0", "-1")).toEqual(["second"]);
  }

  #begin(name, step) {
    this.#counts.set(name, 0);
    this.#shift.begin(1, async () => {
      for (let number = 1; !this.#shift.isOver; number++) {
        await step(number).catch((error) => {
          throw new Error(`${name}, step ${number}: ${error.message}`, { cause: error });
        });
        this.#counts.set(name, number);
        await Bun.sleep(pauseMs);
      }
    });
  }
}
