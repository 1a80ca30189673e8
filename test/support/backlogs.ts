// A list, a stream and a hash whose elements follow from their numbers, so that a test can check each element and its order.

import { SeededRandom } from "../../src/base/random.ts";

const random = new SeededRandom(1);
const letters = Array.from({ length: 100_000 }, () => String.fromCharCode(97 + random.below(26))).join("");
const elementsPerCall = 100;
const callsPerPipeline = 5;

/** The keys are in one slot. */
export const backlogTag = "{backlog}";

export function elementAt(at, bytes) {
  const from = (at * 997) % (letters.length - bytes);
  return `${at}.${letters.slice(from, from + bytes)}`.slice(0, bytes);
}

/** For each type: the calls that add the elements of these numbers, and that take them out; and the elements in the first reply to those. */
const types = {
  list: {
    add: (key, numbers, bytes) => [["RPUSH", key, ...numbers.map((at) => elementAt(at, bytes))]],
    take: (key, numbers) => [["LPOP", key, String(numbers.length)]],
    elementsIn: (reply) => reply,
  },
  stream: {
    add: (key, numbers, bytes) =>
      numbers.map((at) => ["XADD", key, `${at + 1}-0`, "body", elementAt(at, bytes)]),
    take: (key, numbers) => [
      ["XREADGROUP", "GROUP", "workers", "one", "COUNT", String(numbers.length), "STREAMS", key, ">"],
      ["XACK", key, "workers", ...numbers.map((at) => `${at + 1}-0`)],
      ["XTRIM", key, "MINID", `${numbers.at(-1) + 2}-0`],
    ],
    elementsIn: (reply) => reply[0][1].map(([, [, body]]) => body),
  },
  hash: {
    add: (key, numbers, bytes) => [
      ["HSET", key, ...numbers.flatMap((at) => [`field:${at}`, elementAt(at, bytes)])],
    ],
    take: (key, numbers) =>
      ["HMGET", "HDEL"].map((name) => [name, key].concat(numbers.map((at) => `field:${at}`))),
    elementsIn: (reply) => reply,
  },
};

export class Backlog {
  addedCount = 0;
  takenCount = 0;

  constructor(type, elementBytes) {
    this.type = type;
    this.key = `${backlogTag}${type}`;
    this.elementBytes = elementBytes;
  }

  /** Adds elements until `count` have been added. */
  async addUntil(client, count) {
    if (this.type === "stream" && this.addedCount === 0)
      await client.ask("XGROUP", "CREATE", this.key, "workers", "0", "MKSTREAM");
    while (this.addedCount < count) {
      const batches = batchesOf(this.addedCount, count);
      const replies = await client.pipeline(
        batches.flatMap((each) => types[this.type].add(this.key, each, this.elementBytes)),
      );
      const failed = replies.find(({ kind }) => kind === "error");
      if (failed !== undefined)
        throw new Error(`adding to the ${this.type} has failed: ${JSON.stringify(failed)}`);
      this.addedCount += batches.flat().length;
    }
  }

  /** Takes elements until `count` have been taken. Throws unless they are the next ones. */
  async takeUntil(client, count) {
    const { take, elementsIn } = types[this.type];
    while (this.takenCount < count) {
      const batches = batchesOf(this.takenCount, count);
      const replies = await client.askAll(batches.flatMap((each) => take(this.key, each)));
      for (const [at, numbers] of batches.entries()) {
        const reply = replies[(at * replies.length) / batches.length];
        const expected = numbers.map((each) => elementAt(each, this.elementBytes));
        if (!Array.isArray(reply) || !Bun.deepEquals(elementsIn(reply), expected))
          throw new Error(
            `element ${numbers[0]} of the ${this.type} is wrong: ${String(reply).slice(0, 200)}`,
          );
        this.takenCount += numbers.length;
      }
    }
  }
}

function batchesOf(from, to) {
  const numbers = Array.from(
    { length: Math.min(to - from, elementsPerCall * callsPerPipeline) },
    (_, at) => from + at,
  );
  return Array.from({ length: Math.ceil(numbers.length / elementsPerCall) }, (_, at) =>
    numbers.slice(at * elementsPerCall, (at + 1) * elementsPerCall),
  );
}
