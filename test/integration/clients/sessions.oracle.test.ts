// Sessions of several clients at once against redis-server, to the byte: transactions, scripts, waiting, messages, errors, with
// commands of every type in between. Random ones, and those that have once differed. SEED=n repeats a run, COUNT=n makes it longer.

import { expect } from "bun:test";
import { splitArguments } from "../../../src/base/split-arguments.ts";
import { comparableCommands } from "../../differential/targets/oracle.ts";
import type { RedisServer } from "../../differential/targets/redis-server.ts";
import { SessionComparison } from "../../differential/sessions/session-comparison.ts";
import { SessionGenerator, type Step } from "../../differential/sessions/session-generator.ts";
import { SessionServer } from "../../differential/sessions/session-server.ts";
import { shrink } from "../../differential/comparison/shrink.ts";
import { withRedis } from "../../differential/targets/with-redis.ts";
import { sized } from "../../support/long-tests.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { SharedCluster } from "../../support/shared-cluster.ts";

const seed = Number(process.env["SEED"] ?? 1);
/** Sessions. */
const count = Number(process.env["COUNT"] ?? sized({ quick: 4, long: 10 }));
const stepsPerSession = 50;
/** Shorter than for the first run: each part that matters is waited for once more. */
const shrinkingPatienceMs = 500;
const single = new SharedCluster(1);

/** Each step is what one client sends at once. */
const onceDifferent: Readonly<Record<string, readonly string[]>> = {
  "EXEC that cannot be tried ends the transaction and what is watched": [
    "a: WATCH k | EXEC x",
    "b: SET k 1",
    "a: MULTI | EXEC",
    "a: MULTI | EXEC x | EXEC",
    "a: SUBSCRIBE news | EXEC",
  ],
  "CLIENT LIST tells of transactions, and of the last command by its full name": [
    "a: MULTI | GET a | CLIENT GETNAME",
    "a: NOSUCH | GET b | XGROUP CREATE x g 0",
    "b: GET",
    "c: XGROUP CREATE x g 0",
  ],
  // Not in random sessions: Redis 7.2 leaves this reply out while others wait to be sent.
  "a wrong password is refused": ["a: AUTH nobody x"],
  "a STORE command that overwrites another type serves nobody, a key that is created does": [
    "b: BZPOPMIN z 0",
    "a: SET z text | ZADD from 1 m | ZUNIONSTORE z 1 from | ZADD z 2 n | ZCARD z",
    "a: RENAME from z | ZCARD z",
    "b: BLPOP l 0",
    "a: RPUSH from 1 | MULTI | SET l text | SORT from STORE l | EXEC | LLEN l",
    "a: DEL l | SORT from STORE l | LLEN l",
  ],
  "a message to the publisher itself comes before the reply to a MULTI in the same pipeline": [
    "a: HELLO 3 | SUBSCRIBE news",
    "a: PUBLISH news text | MULTI | GET k",
  ],
  "SSUBSCRIBE is no part of a transaction": ["a: MULTI | SSUBSCRIBE one | SUBSCRIBE one | EXEC"],
  "CLIENT REPLY SKIP in a transaction is about what comes after it": [
    "a: MULTI | CLIENT REPLY SKIP | GET a | EXEC | ECHO unheard | ECHO heard",
    "a: MULTI | CLIENT REPLY SKIP | CLIENT REPLY ON | EXEC | ECHO unheard | ECHO heard",
    "a: MULTI | CLIENT REPLY SKIP | CLIENT REPLY OFF | CLIENT REPLY ON | EXEC | ECHO unheard | ECHO heard",
    "a: MULTI | CLIENT REPLY SKIP | CLIENT REPLY OFF | EXEC | ECHO unheard | CLIENT REPLY ON | ECHO heard",
  ],
  "CLIENT REPLY OFF in a transaction leaves its array short of answers": [
    "a: GEOSEARCH places FROMLONLAT 8 51 BYRADIUS 1 km ASC COUNT 1",
    "a: MULTI | CLIENT REPLY OFF | INCR n | INCR n | CLIENT REPLY ON",
    "a: EXEC | INCR n",
  ],
  "answers that come later keep their place in a transaction": [
    "b: BLPOP list 0",
    "a: MULTI | CLIENT UNBLOCK <b> ERROR | INCR n | ECHO x | EXEC",
  ],
  "a transaction that changes what it has read makes that known": [
    "a: HELLO 3 | CLIENT TRACKING ON",
    "a: MULTI | GET k | SET k 1 | EXEC",
    "a: MULTI | SET k 2 | GET k | EXEC",
    "b: SET k 3",
    "a: CLIENT TRACKING ON NOLOOP | MULTI | GET k | SET k 4 | EXEC",
    "b: SET k 5",
  ],
};

withRedis(
  "the executable",
  (redis) => {
    for (const [title, lines] of Object.entries(onceDifferent)) {
      scenario(`${title}, as with redis-server`, async (place) => {
        const comparison = await comparisonWith(redis(), place);
        expect(await comparison().run(lines.map(stepOf), "whole")).toBeNull();
      });
    }

    scenario(`holds sessions as redis-server does (SEED=${seed})`, async (place) => {
      const comparison = await comparisonWith(redis(), place);
      const generator = new SessionGenerator(comparableCommands, seed);
      for (let session = 0; session < count; session++) {
        const steps = generator.session(stepsPerSession);
        const difference = await comparison().run(steps);
        if (difference === null) continue;
        const differs = async (fewer: readonly Step[]): Promise<boolean> =>
          (await comparison(shrinkingPatienceMs).run(fewer)) !== null;
        const few = await shrink(steps, differs);
        expect((await comparison().run(few)) ?? difference).toBeNull();
      }
    });
  },
  { release: "redis-7.2", args: ["--enable-debug-command", "yes"] },
);

/** Makes comparisons of a cluster of one node with `redis`; each runs one session. */
async function comparisonWith(
  redis: RedisServer,
  place: Place,
): Promise<(patienceMs?: number) => SessionComparison> {
  const cluster = await single.lend(place);
  const ours = await SessionServer.connect("vlot", { port: cluster.ports[0] ?? 0 });
  const theirs = await SessionServer.connect("redis-server", { path: redis.socketPath });
  place.atEnd(() => ours.close());
  place.atEnd(() => theirs.close());
  return (patienceMs) => new SessionComparison(ours, theirs, patienceMs);
}

function stepOf(line: string): Step {
  const [client = "", commands = ""] = line.split(": ");
  const calls = commands.split(" | ").map((command) => splitArguments(command) ?? []);
  const mayLast = /^B[LZ]POP/.test(commands);
  return { client, calls, bytesLater: 0, waitsForNext: false, mayLast };
}
