// Searches in sets of thousands of positions against redis-server: the same members in the same order, to the byte. The random
// commands of the other test leave sets too small for that.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { explanationOf } from "./comparison/expected-differences.ts";
import { InProcessTarget } from "./targets/in-process-target.ts";
import { SocketTarget } from "./targets/socket-target.ts";
import type { Args } from "./targets/target.ts";
import { chance, pick } from "./generator/values.ts";
import { withRedis } from "./targets/with-redis.ts";
import { sized } from "../support/long-tests.ts";

const seed = Number(process.env["SEED"] ?? 1);
const count = Number(process.env["COUNT"] ?? sized({ quick: 200, long: 1000 }));

/** One set that is small enough for a listpack, one town, one world. */
const sets = [
  { key: "few", members: 100, spread: 1 },
  { key: "town", members: 3000, spread: 0.001 },
  { key: "world", members: 3000, spread: 1 },
] as const;

withRedis("searches", (redis) => {
  test(`find what redis-server finds (SEED=${seed})`, async () => {
    const random = new SeededRandom(seed);
    const commands: Args[] = [["FLUSHALL"]];
    for (const { key, members, spread } of sets)
      for (let member = 0; member < members; member++)
        commands.push(["GEOADD", key, ...position(random, spread), `m${member}`]);
    while (commands.length < count + 6000) commands.push(searchIn(random));
    const ours = await new InProcessTarget().exchange(commands);
    const target = await SocketTarget.connect("redis", { path: redis().socketPath });
    const theirs = await target.exchange(commands);
    await target.close();
    const different = commands.flatMap((args, at) => {
      const replies = { ours: ours[at] ?? "", theirs: theirs[at] ?? "" };
      const isExpected =
        replies.ours === replies.theirs || explanationOf("geosearch", replies, args) !== null;
      return isExpected ? [] : [{ command: args.join(" "), ...replies }];
    });
    expect(different.slice(0, 3)).toEqual([]);
  });
});

function position(random: SeededRandom, spread: number): [string, string] {
  const part = (): number => (random.below(1_000_000) / 1_000_000 - 0.5) * spread;
  return [String(part() * 360), String(part() * 170)];
}

function searchIn(random: SeededRandom): Args {
  const { key, members, spread } = pick(random, sets);
  const centre = chance(random, 50)
    ? ["FROMMEMBER", `m${random.below(members)}`]
    : ["FROMLONLAT", ...position(random, spread)];
  const length = (): string => String(random.below(1000) * 10 ** random.below(5) * spread);
  const unit = pick(random, ["m", "km", "ft", "mi"]);
  const area = chance(random, 50) ? ["BYRADIUS", length(), unit] : ["BYBOX", length(), length(), unit];
  const options: string[] = ["WITHDIST"];
  if (chance(random, 30)) options.push(pick(random, ["ASC", "DESC"]));
  if (chance(random, 30)) options.push("COUNT", String(1 + random.below(50)));
  if (options.includes("COUNT") && chance(random, 50)) options.push("ANY");
  return ["GEOSEARCH", key, ...centre, ...area, ...options];
}
