// HyperLogLogs that grow from nothing to 100,000 elements: the same bytes and the same estimates as in redis-server all the way.

import { expect, test } from "bun:test";
import { InProcessTarget } from "./targets/in-process-target.ts";
import { bulkOf } from "./comparison/reply-text.ts";
import { SocketTarget } from "./targets/socket-target.ts";
import type { Args } from "./targets/target.ts";
import { withRedis } from "./targets/with-redis.ts";

const seed = Number(process.env["SEED"] ?? 1);

/** The cardinality that redis-server writes at PFCOUNT, and vlot does not. */
const cacheOffset = 8;
const cacheEnd = 16;

withRedis("HyperLogLogs", (redis) => {
  test(`are those of redis-server at every size (SEED=${seed})`, async () => {
    const theirs = await SocketTarget.connect("redis", { path: redis().socketPath });
    const ours = new InProcessTarget();
    const exchange = async (...commands: readonly Args[]): Promise<readonly string[]> => {
      const [ourReplies, theirReplies] = await Promise.all([
        ours.exchange(commands),
        theirs.exchange(commands),
      ]);
      expect(ourReplies).toEqual(theirReplies);
      return ourReplies;
    };
    let count = 0;
    let wasSparse = 0;
    await exchange(["FLUSHALL"], ["PFADD", "other", "x", "y"]);
    while (count < 100_000) {
      const step = Math.ceil((count + 1) / 50);
      const elements = Array.from({ length: step }, () => `${"long ".repeat(count % 4)}${seed} ${count++}`);
      const [, encoding] = await exchange(
        ["PFADD", "h", ...elements],
        ["PFDEBUG", "ENCODING", "h"],
        ["GET", "h"],
        // With a second key redis-server only reads.
        ["PFCOUNT", "h", "none"],
        ["PFCOUNT", "h", "other"],
      );
      if (encoding === "+sparse\r\n") wasSparse = count;
    }
    expect(wasSparse).toBeGreaterThan(1000);
    expect(wasSparse).toBeLessThan(3000);
    await exchange(["PFCOUNT", "h"], ["PFCOUNT", "other"], ["PFCOUNT", "h"]);
    for (const key of ["h", "other"]) {
      const [[our = ""], [their = ""]] = await Promise.all([
        ours.exchange([["GET", key]]),
        theirs.exchange([["GET", key]]),
      ]);
      expect(our).not.toBe(their);
      expect(withoutCache(our)).toBe(withoutCache(their));
    }
    await theirs.close();
  });
});

function withoutCache(reply: string): string {
  const bytes = bulkOf(reply) ?? "";
  return bytes.slice(0, cacheOffset) + bytes.slice(cacheEnd);
}
