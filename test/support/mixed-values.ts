// Values of 1 to 20 kB and of seven types, each of which follows from its key's number and a round: so a test can check every byte.

import { SeededRandom } from "../../src/base/random.ts";
import type { RespClient } from "./resp-client.ts";

const elementBytes = 500;
const random = new SeededRandom(1);
const letters = Array.from({ length: 100_000 }, () => String.fromCharCode(97 + random.below(26))).join("");

/** The average size of a value. */
export const mixedValueBytes = 10_500;

interface MixedValue {
  readonly write: readonly string[];
  readonly read: readonly string[];
  /** The texts in the reply to `read`, in its order. */
  readonly texts: readonly string[];
}

/** The value of key `m<at>` in that round. */
export function mixedValue(at: number, round: number): MixedValue {
  const key = `m${at}`;
  const mixed = Math.imul(at + 1, 0x9e37_79b1) + Math.imul(round, 0x85eb_ca6b);
  const elements = Array.from({ length: 2 + ((mixed >>> 8) % 39) }, (_, index) => {
    const from = ((mixed >>> 4) + index * 997) % (letters.length - elementBytes);
    return `${at}.${round}.${index}.${letters.slice(from, from + elementBytes - 10)}`;
  });
  const pairs = elements.flatMap((element, index) => [String(index), element]);
  switch (at % 10) {
    case 0:
      return { write: ["HSET", key, ...pairs], read: ["HGETALL", key], texts: pairs };
    case 1:
      return { write: ["RPUSH", key, ...elements], read: ["LRANGE", key, "0", "-1"], texts: elements };
    case 2:
      return { write: ["SADD", key, ...elements], read: ["SMEMBERS", key], texts: elements };
    case 3:
      return { write: ["ZADD", key, ...pairs], read: ["ZRANGE", key, "0", "-1"], texts: elements };
    case 4:
      return {
        write: ["XADD", key, "1-1", ...pairs],
        read: ["XRANGE", key, "-", "+"],
        texts: ["1-1", ...pairs],
      };
    case 5:
      return whole(["JSON.SET", key, "$"], ["JSON.GET", key], JSON.stringify(elements));
    default:
      return whole(["SET", key], ["GET", key], elements.join(""));
  }
}

function whole(write: readonly string[], read: readonly string[], text: string): MixedValue {
  return { write: [...write, text], read, texts: [text] };
}

/** Replaces these keys with their values of `rounds[at]`. */
export async function writeMixed(
  client: RespClient,
  keys: readonly number[],
  rounds: ArrayLike<number>,
): Promise<void> {
  const replies = await client.pipeline(
    keys.flatMap((at) => [["DEL", `m${at}`], mixedValue(at, rounds[at]!).write]),
  );
  const failed = replies.find(({ kind }) => kind === "error");
  if (failed !== undefined) throw new Error(`a write has failed: ${JSON.stringify(failed)}`);
}

/** Throws unless these keys have their values of `rounds[at]`. */
export async function checkMixed(
  client: RespClient,
  keys: readonly number[],
  rounds: ArrayLike<number>,
): Promise<void> {
  const values = keys.map((at) => mixedValue(at, rounds[at]!));
  const replies = await client.askAll(values.map(({ read }) => read));
  for (const [index, { read, texts }] of values.entries())
    if (!Bun.deepEquals([replies[index]].flat(4), texts))
      throw new Error(`${read.join(" ")} answered ${JSON.stringify(replies[index]).slice(0, 200)}`);
}

/** The numbers below `count` in lists of up to 100. */
export function inBatches(count: number): number[][] {
  return Array.from({ length: Math.ceil(count / 100) }, (_, batch) =>
    Array.from({ length: Math.min(100, count - 100 * batch) }, (__, at) => 100 * batch + at),
  );
}

/** A number in `INFO tier`. */
export async function tierFigure(client: RespClient, name: string): Promise<number> {
  return Number(new RegExp(`^tier_${name}:(.*)\\r`, "m").exec(String(await client.ask("INFO", "tier")))?.[1]);
}
