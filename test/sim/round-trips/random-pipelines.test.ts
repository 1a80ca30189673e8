// Random pipelines of reads, writes, connection commands, transactions and errors get the replies that a real Redis gives, while leaders
// change and die. Each connection has keys of its own, and its writes count and append, so one that ran twice or out of order shows.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../../src/base/random.ts";
import { ReplyParser } from "../../../src/resp/reply-parser.ts";
import { range } from "../../commands/growth/stored.ts";
import { SocketTarget } from "../../differential/targets/socket-target.ts";
import { withRedis } from "../../differential/targets/with-redis.ts";
import { sized } from "../../support/long-tests.ts";
import { textOf } from "../world/virtual-client.ts";
import { DistantWorld, roundTripMs } from "./distant-world.ts";

const firstSeed = Number(process.env["SEED"] ?? 1);
const seeds = range(
  Number(process.env["SEEDS"] ?? sized({ quick: 2, long: 6, longest: 100 })),
  (at) => firstSeed + at,
);
const user = "ACL SETUSER app on >secret ~* &* +@all -hstrlen";
const rounds = sized({ quick: 4, long: 12 });

/** `$` is the connection's prefix, and `#` a number that is new each time. */
const data =
  `INCR $n | INCR $n | INCR {b}$n | APPEND $s # | GET $n | GET {b}$n | STRLEN $s | HSET $h f # | HGETALL $h | RPUSH $l # | LPOP $l
  LRANGE $l 0 -1 | EXPIRE $h 9000 | LPUSH $n x | MGET $n {b}$n | MSET $m # {b}$m # | MGET $m {b}$m
  DEL $m {b}$m | MSET $m 1 {b}$m | EVAL redis.call([[PUBLISH]],1,2)return(redis.call([[INCR]],KEYS[1])) 1 {b}$n | EVAL return(redis.call([[INCR]],KEYS[1])) 1 $n`.split(
    /\s*[|\n]\s*/,
  );
const others =
  `PING | PING # | ECHO # | SELECT 0 | SELECT 0 | SELECT 1 | SELECT 99 | CLIENT SETNAME c# | CLIENT GETNAME | ACL WHOAMI | UNWATCH
  NOSUCH # | GET | EXEC | DISCARD | COMMAND GETKEYS GET #`.split(/\s*[|\n]\s*/);
/** These wait for the commands before them. */
const rare = ["HSTRLEN $h f", "WATCH $w", "AUTH app secret", "CLIENT NO-TOUCH OFF"];

function pipelineOf(random, prefix) {
  const pick = (lines) => lines[random.below(lines.length)];
  const single = () => pick(random.below(40) === 0 ? rare : random.below(3) === 0 ? others : data);
  const transaction = () => [
    "MULTI",
    ...range(random.below(4), () =>
      random.below(6) === 0 ? pick(["PING", "GET", "MULTI", "SELECT 1"]) : pick(data),
    ),
    random.below(5) === 0 ? "DISCARD" : "EXEC",
  ];
  return range(1 + random.below(25), () => (random.below(6) === 0 ? transaction() : [single()]))
    .flat()
    .map((line) => line.replaceAll("$", prefix).replaceAll("#", `${random.below(1000)}`));
}

async function repliesOfRedis(socketPath, lines) {
  const redis = await SocketTarget.connect("redis", { path: socketPath });
  const encoded = await redis.exchange([user, "AUTH app secret", ...lines].map((line) => line.split(" ")));
  await redis.close();
  const parser = new ReplyParser();
  parser.push(Buffer.from(encoded.slice(2).join(""), "latin1"));
  return lines.map(() => textOf(parser.next()));
}

/** Hands the lead of a shard over, or kills a leader that has no client, and starts it again. */
function changeLeader(shard, random, spared) {
  const { leader } = shard;
  if (leader === undefined || leader === null) return;
  if (spared.includes(leader) || random.below(2) === 0) {
    shard.connect(leader.name).send(["RAFT.TRANSFER_LEADER"], () => undefined);
    return;
  }
  leader.kill();
  shard.time.after(300, () => leader.start());
}

withRedis(
  "random pipelines",
  (redis) => {
    test.each(seeds)(
      "get Redis' replies in Redis' order through changes of the leader (SEED=%d)",
      async (seed) => {
        const random = new SeededRandom(seed);
        const { gateway, world } = new DistantWorld({
          seed,
          isWatched: false,
          shards: 1 + (seed % 2),
          settings: { "leader-wait-timeout": "10000" },
        });
        const [home] = world.shards;
        const spared = home.machines.filter((_, at) => at === seed % 3);
        world.talk(gateway, user);
        world.whole.run(2000);
        const connections = [gateway, gateway, ...spared, ...spared].map((target, at) => ({
          talk: world.talk(target, "AUTH app secret"),
          pipelines: range(rounds * 4, () => pipelineOf(random, `${seed}:${at}:`)),
        }));
        for (let round = 0; round < rounds; round++) {
          const faultAt = random.below(4);
          for (let step = 0; step < 4; step++) {
            for (const { pipelines, talk } of connections) talk.send(...pipelines[4 * round + step]);
            world.whole.run(random.below(roundTripMs));
            if (step === faultAt)
              changeLeader(world.shards[random.below(world.shards.length)], random, spared);
          }
          world.whole.runUntil("leaders", () => world.whole.machines.every(({ isRunning }) => isRunning));
          for (const connection of connections) (connection.replies ??= []).push(...connection.talk.ask());
          world.whole.runUntil("all nodes at rest", () => world.whole.isAtRest);
        }
        for (const { pipelines, replies } of connections) {
          const lines = pipelines.flat();
          const shown = (all) => all.map((reply, at) => `${lines[at]} -> ${reply}`);
          expect(shown(replies)).toEqual(shown(await repliesOfRedis(redis().socketPath, lines)));
        }
      },
      120_000,
    );
  },
  { release: "redis-7.2" },
);
