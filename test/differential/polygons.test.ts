// GEOSEARCH BYPOLYGON against Valkey 9.1: random polygons of all sizes over random positions. SEED=n repeats a run, COUNT=n makes it longer.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { shown } from "./comparison/comparison.ts";
import { explanationOf } from "./comparison/expected-differences.ts";
import { pick } from "./generator/values.ts";
import { InProcessTarget } from "./targets/in-process-target.ts";
import { SocketTarget } from "./targets/socket-target.ts";
import type { Args } from "./targets/target.ts";
import { withRedis } from "./targets/with-redis.ts";

const seed = Number(process.env["SEED"] ?? 1);
const count = Number(process.env["COUNT"] ?? 200);

const options = [[], ["WITHDIST", "WITHHASH"], ["DESC", "WITHDIST"], ["COUNT", "3"], ["COUNT", "3", "ANY"]];

/** Members and a polygon around one place, then the search. */
function searchCalls(random: SeededRandom): Args[] {
  const spread = pick(random, [0.001, 0.1, 3, 30]);
  const around = (centre: number): string => String(centre + (random.below(2e6) / 1e6 - 1) * spread);
  const [longitude, latitude] = [random.below(298) - 149, random.below(108) - 54];
  const position = (): string[] => [around(longitude), around(latitude)];
  const members = Array.from({ length: 30 }, (_, at) => [...position(), `m${at}`]);
  const vertices = Array.from({ length: 3 + random.below(6) }, position);
  return [
    ["DEL", "g"],
    ["GEOADD", "g", ...members.flat()],
    ["GEOSEARCH", "g", "BYPOLYGON", String(vertices.length), ...vertices.flat(), ...pick(random, options)],
  ];
}

withRedis(
  "polygons",
  (server) => {
    test.each(["2", "3"])(
      `enclose the same members in the same order over RESP%s (SEED=${seed})`,
      async (protocol) => {
        const random = new SeededRandom(seed + Number(protocol));
        const calls = Array.from({ length: count }, () => searchCalls(random)).flat();
        const valkey = await SocketTarget.connect("valkey", { path: server().socketPath });
        const all = [["HELLO", protocol], ["FLUSHALL"], ...calls];
        const [ours = [], theirs = []] = await Promise.all(
          [new InProcessTarget(), valkey].map(async (target) => (await target.exchange(all)).slice(2)),
        );
        await valkey.close();
        const different = calls.flatMap((args, at) => {
          const replies = { ours: ours[at] ?? "", theirs: theirs[at] ?? "" };
          const isSame =
            replies.ours === replies.theirs ||
            (args.includes("WITHDIST") && explanationOf("geosearch", replies, args) !== null);
          return isSame ? [] : [{ call: shown(args), ...replies }];
        });
        expect(different.slice(0, 3)).toEqual([]);
        expect(ours.filter((reply) => /^\*[1-9]/.test(reply)).length).toBeGreaterThan(count / 2);
      },
    );
  },
  { release: "valkey-9.1" },
);
