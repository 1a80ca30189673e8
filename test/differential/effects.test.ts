// Random writes of every type run on vlot, and their effects on real servers: every effect is accepted, and the data stay equal.
// SEED=n repeats a run, COUNT=n makes it longer, EVERY=1 compares after each entry, to find the one at fault.

import { expect, test } from "bun:test";
import type { Effect } from "../../src/engine/effects/effect.ts";
import { foundCalls, namedKeysOf } from "../../src/engine/slots/named-keys.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import type { Keyspace } from "../../src/keyspace/keyspace.ts";
import { noReply } from "../../src/resp/no-reply.ts";
import { ReplyBuffer } from "../../src/resp/reply-buffer.ts";
import { sized } from "../support/long-tests.ts";
import { shown } from "./comparison/comparison.ts";
import { type KeyContent, keysOfServer, ownContent, serverContent } from "./effects/contents.ts";
import { EffectSource, type Entry, table } from "./effects/effect-source.ts";
import { Workload } from "./effects/workload.ts";
import type { Release } from "./targets/real-servers.ts";
import { SocketTarget } from "./targets/socket-target.ts";
import type { Args, Target } from "./targets/target.ts";
import { withRedis } from "./targets/with-redis.ts";

const seed = Number(process.env["SEED"] ?? 1);
const count = Number(process.env["COUNT"] ?? sized({ quick: 600, long: 15_000, soak: 60_000 }));
const entriesPerComparison = Number(process.env["EVERY"] ?? 100);

for (const [at, release] of (["redis-7.2", "redis-8.8", "valkey-9.1"] as const).entries()) {
  withRedis(
    "effects",
    (redis) => {
      test(`keep a real server equal (SEED=${seed})`, async () => {
        const server = await SocketTarget.connect(release, { path: redis().socketPath });
        const source = new EffectSource();
        const workload = new Workload(source.keyspace, 3 * seed + at);
        let effectCount = 0;
        for (let done = 0; done < count; done += entriesPerComparison) {
          const entries: Entry[] = [];
          const effects = Array.from({ length: entriesPerComparison }, () => {
            entries.push(workload.next());
            return source.apply(entries.at(-1)!, noReply).flat();
          }).flat();
          effectCount += effects.length;
          const context = `entries from ${done} on, ending with ${shown(entries.at(-1)!.args)}`;
          expect(await refused(server, effects, release), context).toEqual([]);
          await compare(source.keyspace, server, release, context);
        }
        await server.close();
        expect(effectCount).toBeGreaterThan(count / 5);
      });
    },
    { release },
  );
}

test(`every replica derives the same effects, and they name each key that changes (SEED=${seed})`, () => {
  const [leader, follower] = [new EffectSource(), new EffectSource()];
  const workload = new Workload(leader.keyspace, seed);
  const reply = new ReplyBuffer();
  const changed = watchedChanges(leader.keyspace);
  for (let done = 0; done < count; done++) {
    const entry = workload.next();
    changed.clear();
    const steps = leader.apply(entry, reply);
    reply.takeAll();
    expect(follower.apply(entry, noReply), shown(entry.args)).toEqual(steps);
    if (done % 10 === 0) while (follower.keyspace.defragment());
    for (const { dbIndex, key } of foundCalls(table, steps.flat()).flatMap(namedKeysOf))
      changed.delete(`${dbIndex} ${key}`);
    expect([...changed], shown(entry.args)).toEqual([]);
  }
});

/** Collects the keys that change. Changes without an event are left out: a stream gets a new version also when only a consumer was seen. */
function watchedChanges(keyspace: Keyspace): Set<string> {
  const changed = new Set<string>();
  let commandEvent: string | undefined;
  keyspace.observer = {
    commandBegins: ({ event }) => void (commandEvent = event),
    keyChanged({ change, dbIndex, key, event = commandEvent }) {
      if (change !== "changed" || event !== "") changed.add(`${dbIndex} ${key}`);
    },
    databaseChanged: () => undefined,
    keyMissed: () => undefined,
  };
  return changed;
}

/** Runs the effects; returns those that fail, each with its error. */
async function refused(server: Target, effects: readonly Effect[], release: Release): Promise<string[]> {
  const calls = effects
    .filter(({ args }) => release !== "redis-7.2" || !/^(HPEXPIREAT|HPERSIST)$/i.test(args[0]!))
    .flatMap(({ dbIndex, args }): Args[] => [["SELECT", String(dbIndex)], args]);
  const replies = await server.exchange(calls);
  return replies.flatMap((reply, at) => (reply.startsWith("-") ? [`${shown(calls[at]!)}: ${reply}`] : []));
}

async function compare(keyspace: Keyspace, server: Target, release: Release, context: string): Promise<void> {
  const [info = ""] = await server.exchange([["INFO", "keyspace"]]);
  for (let dbIndex = 0; dbIndex < databaseCount; dbIndex++) {
    const database = keyspace.db(dbIndex);
    if (database.size === 0 && !info.includes(`db${dbIndex}:`)) continue;
    await server.exchange([["SELECT", String(dbIndex)]]);
    // An expired key that is still stored gets its DEL when it is freed, or earlier.
    const keys = (await keysOfServer(server)).filter(
      (key) => database.peek(key) !== undefined || database.peekStored(key) === undefined,
    );
    const theirs = new Map<string, KeyContent>();
    await Promise.all(keys.map(async (key) => theirs.set(key, await serverContent(server, key, release))));
    const ours = new Map(database.listing.entries().map((entry) => [entry.key, ownContent(entry, release)]));
    for (const key of new Set([...ours.keys(), ...keys]))
      expect(theirs.get(key), `key ${key} of database ${dbIndex} after ${context}`).toEqual(ours.get(key));
  }
}
