// Random commands on cuckoo filters, count-min sketches, Top-K sketches and t-digests get the replies of RedisBloom 8.8, and each server
// loads the other's values. The variable REDISBLOOM_MODULE names the module's library; test/commands/sketch-replies.txt needs none.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { sized } from "../support/long-tests.ts";
import { bulkOf, elementsOf } from "./comparison/reply-text.ts";
import { sketchCall, sketchGroups } from "./generator/sketch-calls.ts";
import { replay } from "./reply-script.ts";
import { InProcessTarget } from "./targets/in-process-target.ts";
import { SocketTarget } from "./targets/socket-target.ts";
import { withRedis } from "./targets/with-redis.ts";

const library = process.env["REDISBLOOM_MODULE"];
const seed = Number(process.env["SEED"] ?? 1);
const callCount = sized({ quick: 3000, long: 40_000 });
const title = `sketches beside RedisBloom (SEED=${seed})`;

if (library === undefined) console.log(`LEFT OUT, there is no REDISBLOOM_MODULE: ${title}`);
else withRedis(title, defineTests, { release: "redis-8.8", args: ["--loadmodule", library] });

function defineTests(redis) {
  const connect = () => SocketTarget.connect("redis", { path: redis().socketPath });

  test("sketch-replies.txt has the module's replies", async () => {
    const script = await Bun.file(`${import.meta.dir}/../commands/sketch-replies.txt`).text();
    const [resp2, resp3] = [await connect(), await connect()];
    await resp3.exchange([["SELECT", "1"]]);
    expect(await replay(script, { resp2, resp3 })).toBe(script);
  });

  const cases = sketchGroups.flatMap((group) => [2, 3].map((protocol) => [group, protocol]));
  test.each(cases)("random %s commands in RESP%d", async (group, protocol) => {
    const pair = new Pair(await connect());
    await pair.ask(["HELLO", `${protocol}`]);
    await pair.compare(["FLUSHALL"]);
    await pair.compare(["SET", "string", "v"]);
    const random = new SeededRandom(seed + protocol);
    for (let left = callCount; left > 0; left--) {
      const args = sketchCall(group, random);
      await pair.compare(args);
      if (/^TDIGEST\.(?!ADD|CREATE|INFO|MIN|MAX|RESET)/.test(args[0]))
        for (const key of new Set(args.filter((arg) => arg.startsWith("tdigest"))))
          await pair.exchangeValues(key);
      else if (random.below(30) === 0 && args[1]?.startsWith(group)) await pair.exchangeValues(args[1]);
    }
  });

  test("probabilities near powers of two give the same depth", async () => {
    const pair = new Pair(await connect());
    for (let bits = 1; bits < 150; bits++) {
      for (const factor of [1, 0.999, 1.001]) {
        await pair.ask(["DEL", "k"]);
        await pair.compare(["CMS.INITBYPROB", "k", "0.3", `${factor / 2 ** bits}`]);
        await pair.compare(["CMS.INFO", "k"]);
      }
    }
  });

  test("each loads the chunks of the other's cuckoo filter", async () => {
    const pair = new Pair(await connect());
    await pair.compare(["CF.RESERVE", "source", "100", "EXPANSION", "4"]);
    await pair.compare(["CF.INSERT", "source", "ITEMS", ...Array.from({ length: 3000 }, (_, at) => `${at}`)]);
    for (let iterator = "0"; ;) {
      const [next, chunk] = elementsOf(await pair.compare(["CF.SCANDUMP", "source", iterator]));
      iterator = next.slice(1, -2);
      if (iterator === "0") break;
      expect(await pair.compare(["CF.LOADCHUNK", "copy", iterator, bulkOf(chunk)])).toBe("+OK\r\n");
    }
    expect(await pair.compare(["CF.MEXISTS", "copy", "0", "2999"])).toBe("*2\r\n:1\r\n:1\r\n");
  });
}

/** Redis sometimes prints other last digits of the same double (src/base/numbers/format-double.ts). All its bits are still compared. */
function withShortestDigits(reply) {
  return reply.replaceAll(
    /(?:\$\d+\r\n|(,))(-?\d+\.\d+(?:e[+-]\d+)?)\r\n/g,
    (_, type = "$", digits) => `${type}${Number(digits)}\r\n`,
  );
}

class Pair {
  #vlot = new InProcessTarget();
  #redis;

  constructor(redis) {
    this.#redis = redis;
  }

  /** The replies of vlot and of Redis. */
  async ask(args) {
    return [this.#vlot.run(args), ...(await this.#redis.exchange([args]))];
  }

  async compare(args) {
    const [ours, theirs] = await this.ask(args);
    const shown = (reply) => ({
      args,
      reply: args[0].startsWith("TDIGEST") ? withShortestDigits(reply) : reply,
    });
    if (ours !== theirs) expect(shown(ours)).toEqual(shown(theirs));
    return ours;
  }

  /** Each gets the other's value. That also compresses a t-digest on both, which Redis alone does when it is read. */
  async exchangeValues(key) {
    const [ours, theirs] = (await this.ask(["DUMP", key])).map(bulkOf);
    if (ours === null && theirs === null) return;
    expect(this.#vlot.run(["RESTORE", key, "0", theirs, "REPLACE"])).toBe("+OK\r\n");
    expect(bulkOf(this.#vlot.run(["DUMP", key]))).toBe(ours);
    expect(await this.#redis.exchange([["RESTORE", key, "0", ours, "REPLACE"]])).toEqual(["+OK\r\n"]);
  }
}
