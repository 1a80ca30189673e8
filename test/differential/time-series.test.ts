// Random time series commands get the replies of RedisTimeSeries 8.8, and each server loads the other's values. The variable
// REDISTIMESERIES_MODULE names the module's library; test/commands/time-series-replies.txt needs none.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { timeSeriesOptions } from "../../src/config/time-series-options.ts";
import { sized } from "../support/long-tests.ts";
import { bulkOf, elementsOf } from "./comparison/reply-text.ts";
import { seriesRound } from "./generator/series-calls.ts";
import { replay } from "./reply-script.ts";
import { InProcessTarget } from "./targets/in-process-target.ts";
import { SocketTarget } from "./targets/socket-target.ts";
import { withRedis } from "./targets/with-redis.ts";

const library = process.env["REDISTIMESERIES_MODULE"];
const seed = Number(process.env["SEED"] ?? 1);
const roundCount = sized({ quick: 15, long: 100 });
const title = `time series beside RedisTimeSeries (SEED=${seed})`;

if (library === undefined) console.log(`LEFT OUT, there is no REDISTIMESERIES_MODULE: ${title}`);
else withRedis(title, defineTests, { release: "redis-8.8", args: ["--loadmodule", library] });

/** The memory is each server's own. A double of RESP3 must be the same number, for which Redis sometimes has other digits (format-double.ts). */
const comparable = (reply) =>
  reply
    .replace(/memoryUsage\r\n:\d+/, "memoryUsage")
    .replaceAll(/^,-?\d[\d.e+-]{15,}/gm, (text) => `,${Number(text.slice(1))}`);

function defineTests(redis) {
  const connect = () => SocketTarget.connect("redis", { path: redis().socketPath });

  test("time-series-replies.txt has the module's replies", async () => {
    const script = await Bun.file(`${import.meta.dir}/../commands/time-series-replies.txt`).text();
    const [resp2, resp3] = [await connect(), await connect()];
    // The module has one index of labels for all databases.
    const lines = async (target, protocol) => {
      await target.exchange([["FLUSHALL"]]);
      const other = new InProcessTarget();
      return await replay(
        script,
        protocol === 2 ? { resp2: target, resp3: other } : { resp2: other, resp3: target },
      );
    };
    expect(await lines(resp2, 2)).toBe(script);
    expect(await lines(resp3, 3)).toBe(script);
  });

  test("the ts-* options give the same series and rules", async () => {
    const [theirs, ours] = [await connect(), new InProcessTarget()];
    const values = {
      "ts-retention-policy": "5000",
      "ts-duplicate-policy": "last",
      "ts-chunk-size-bytes": "128",
      "ts-encoding": "uncompressed",
      "ts-ignore-max-time-diff": "3",
      "ts-ignore-max-val-diff": "1.5",
      "ts-compaction-policy": "avg:10m:1s;TWA:20m:0:7m;;avg:10m:2d;std.p:1M:1h",
    };
    const pairs = Object.entries(values).flat();
    await theirs.exchange([["FLUSHALL"], ["CONFIG", "SET", ...pairs]]);
    ours.run(["RAFT.SETTINGS", "SET", ...pairs]);
    const random = new SeededRandom(seed);
    const keys = ["a", "b", "c", "d"];
    const lines = [
      "SET b_AVG_10 taken",
      "TS.ADD a 1 1 LABELS x y",
      "TS.INCRBY b 2 TIMESTAMP 1 RETENTION 0 CHUNK_SIZE 256 IGNORE 0 0 DUPLICATE_POLICY MAX",
      "TS.CREATE c",
      "TS.DECRBY d 1 TIMESTAMP 1",
      ...Array.from(
        { length: 600 },
        (_, at) => `TS.ADD ${keys[random.below(4)]} ${2 + at} ${random.below(5)}`,
      ),
      "TS.ADD a_AVG_10 10 77",
      "TS.MADD d_AVG_10 10 78",
      "DBSIZE",
      "TS.QUERYINDEX aggregation=TWA time_bucket=20",
      ...keys
        .flatMap((key) => ["", "_AVG_10", "_TWA_20_7", "_STD.P_60000"].map((suffix) => key + suffix))
        .flatMap((key) => [`TS.INFO ${key}`, `TS.RANGE ${key} - +`]),
    ].map((line) => line.split(" "));
    const expected = await theirs.exchange(lines);
    await theirs.exchange([
      ["CONFIG", "SET", ...timeSeriesOptions.flatMap((row) => [row.name, row.default])],
    ]);
    for (const [at, args] of lines.entries())
      expect([args, comparable(ours.run(args))]).toEqual([args, comparable(expected[at])]);
  });

  test.each([2, 3])("random commands in RESP%d", async (protocol) => {
    const [theirs, ours] = [await connect(), new InProcessTarget()];
    const ask = async (args) => [ours.run(args), ...(await theirs.exchange([args]))];
    const compare = async (args, round) => {
      const [reply, expected] = (await ask(args)).map(comparable);
      if (reply !== expected)
        expect({ round, call: args.join(" "), reply }).toEqual({
          round,
          call: args.join(" "),
          reply: expected,
        });
    };
    await ask(["HELLO", `${protocol}`]);
    for (let round = 0; round < roundCount; round++) {
      await ask(["FLUSHALL"]);
      for (const args of seriesRound(new SeededRandom(1000 * seed + 2 * round + protocol), 200)) {
        await compare(args, round);
        if (/^TS\.(M?ADD|DEL)$/.test(args[0]) && (await hasLostLatest(theirs))) break;
      }
      for (const key of ["s0", "s1", "p0", "p1"]) {
        const [ourDump, theirDump] = (await ask(["DUMP", key])).map(bulkOf);
        if (ourDump === null && theirDump === null) continue;
        expect(ours.run(["RESTORE", "copy", "0", theirDump, "REPLACE"])).toBe("+OK\r\n");
        expect(await theirs.exchange([["RESTORE", "copy", "0", ourDump, "REPLACE"]])).toEqual(["+OK\r\n"]);
        for (const line of ["TS.ADD copy 4000000000000 0.1", "TS.RANGE copy - +", "TS.INFO copy"])
          await compare(line.split(" "), round);
      }
    }
  });
}

/** When a late sample fills a bucket after the last one of a destination, Redis stores it and keeps the old one as the latest. */
async function hasLostLatest(redis) {
  const replies = await redis.exchange(
    ["d0", "d1", "d2", "d3"].flatMap((key) => [
      ["TS.GET", key],
      ["TS.REVRANGE", key, "-", "+", "COUNT", "1"],
    ]),
  );
  return replies.some(
    (reply, at) => at % 2 === 1 && (elementsOf(reply)?.[0] ?? replies[at - 1]) !== replies[at - 1],
  );
}
