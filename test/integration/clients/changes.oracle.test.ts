// Which commands change something, as INFO tells it, against redis-server: those that leave everything as it was do not count.

import { expect } from "bun:test";
import { splitArguments } from "../../../src/base/split-arguments.ts";
import { bulkOf } from "../../differential/comparison/reply-text.ts";
import { SocketTarget } from "../../differential/targets/socket-target.ts";
import { withRedis } from "../../differential/targets/with-redis.ts";
import { Cluster } from "../../support/cluster.ts";
import { scenario } from "../../support/scenario.ts";

const lines = [
  "SET text a",
  "SET text a",
  "GETEX text",
  "PERSIST text",
  "EXPIRE text 100",
  "PERSIST text",
  "SETRANGE text 0 ''",
  "SETBIT bits 0 0",
  "SETBIT bits 0 0",
  "SETBIT bits 0 1",
  "SETBIT bits 90 0",
  "BITFIELD fields SET i5 0 0",
  "BITFIELD fields SET i5 0 0",
  "BITFIELD fields SET i5 0 1",
  "BITFIELD fields SET i5 0 1",
  "BITFIELD fields SET i5 90 0",
  "BITFIELD fields INCRBY i5 0 1",
  "BITFIELD fields INCRBY i5 0 0",
  "BITFIELD fields OVERFLOW FAIL INCRBY u2 0 9",
  "BITFIELD fields GET i5 0",
  "HDEL none a",
  "ZADD scores 1 a",
  "ZADD scores 1 a",
  "SADD set a",
  "SADD set a",
  "LTRIM none 0 1",
  "DEL none",
  "DEL text",
];

withRedis("rdb_changes_since_last_save", (redis) => {
  scenario("grows with each change as in redis-server, until a snapshot is made", async (place) => {
    const cluster = await Cluster.form(place, 1);
    const ours = await SocketTarget.connect("vlot", { host: "127.0.0.1", port: cluster.ports[0] ?? 0 });
    const theirs = await SocketTarget.connect("redis", { path: redis().socketPath });
    await theirs.exchange([["FLUSHALL"]]);
    for (const line of lines) {
      const args = splitArguments(line) ?? [];
      expect([line, await changesBy(args, ours)]).toEqual([line, await changesBy(args, theirs)]);
    }
    expect(await changesOf(ours)).toBeGreaterThan(0);
    await ours.exchange([["SAVE"]]);
    expect(await changesOf(ours)).toBe(0);
    await Promise.all([ours.close(), theirs.close()]);
  });
});

async function changesBy(args: readonly string[], target: SocketTarget): Promise<number> {
  const before = await changesOf(target);
  await target.exchange([args]);
  return (await changesOf(target)) - before;
}

async function changesOf(target: SocketTarget): Promise<number> {
  const [info = ""] = await target.exchange([["INFO", "persistence"]]);
  return Number(/rdb_changes_since_last_save:(\d+)/.exec(bulkOf(info) ?? "")?.[1]);
}
