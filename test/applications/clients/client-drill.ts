// What each stock client must be able to do on a cluster, and through the death of a leader.

import { expect } from "bun:test";
import { until } from "../../support/until.ts";
import { Pulse } from "../application.ts";
import type { StockClient } from "./stock-client.ts";
import { Pace } from "../../support/pace.ts";

/** All that a client does on a cluster in peace. */
export async function useEverything(client: StockClient, round: string): Promise<void> {
  try {
    await useAll(client, round);
  } catch (error) {
    throw new Error(`${client.name} could not do everything ${round} the death of the leader`, {
      cause: error,
    });
  }
}

async function useAll(client: StockClient, round: string): Promise<void> {
  const key = (what: string): string => `{${client.name} ${round}}:${what}`;
  expect(await client.pipeline(key("pipeline"), 50)).toEqual(Array.from({ length: 50 }, (_, at) => at + 1));

  const counter = key("counter");
  expect(await client.increment(counter)).toBe(1);
  expect(await client.transaction(counter, async () => undefined)).toBe(true);
  // Somebody else was faster: nothing is written.
  expect(await client.transaction(counter, () => client.increment(counter))).toBe(false);
  expect(await client.script(counter, 10)).toBe(13);

  const list = key("list");
  expect(await client.pop(list, 0.1)).toBeNull();
  const popped = client.pop(list, 10);
  await client.push(list, "for those who wait");
  expect(await popped).toBe("for those who wait");
}

export interface Watch {
  readonly pulse: Pulse;
  readonly failures: string[];
  /** Ends the counting; throws when an acknowledged increment was lost or done twice. */
  end(): Promise<void>;
}

/** Counts on as long as it is left to. */
export function count(client: StockClient): Watch {
  const pulse = new Pulse();
  const failures: string[] = [];
  let isOver = false;
  async function work(): Promise<void> {
    let value = 0;
    let unknown = 0;
    for (const pace = new Pace(100); !isOver; await pace.pause()) {
      const next = await client.increment(`count of ${client.name}`).catch((error) => {
        failures.push(String(error));
        return null;
      });
      if (next === null) {
        unknown++;
        continue;
      }
      const isRight = next > value && (client.sendsAgain || next <= value + 1 + unknown);
      expect({ value, next, unknown, isRight }).toEqual({ value, next, unknown, isRight: true });
      value = next;
      unknown = 0;
      pulse.beat();
    }
  }
  const done = work();
  done.catch((error) => failures.push(String(error)));
  return {
    pulse,
    failures,
    end: () => {
      isOver = true;
      return done;
    },
  };
}

/** A call to pop that began before a leader died, made again by the user when it fails. */
export function popThrough(client: StockClient, key: string): Promise<string> {
  const popped = until(`${client.name} pops`, () => client.pop(key, 5));
  // Whoever waits for it hears of it; until then it is not lost.
  popped.catch(() => undefined);
  return popped;
}
