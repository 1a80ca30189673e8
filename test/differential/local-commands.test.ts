// Commands about the server itself whose replies do not depend on it: vlot's must be those of redis-server to the byte.

import { afterAll, beforeAll, expect, test } from "bun:test";
import { splitArguments } from "../../src/base/split-arguments.ts";
import { databaseCount } from "../../src/keyspace/database-count.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { Serving } from "../server/serving.ts";
import { SocketTarget } from "./targets/socket-target.ts";
import { withRedis } from "./targets/with-redis.ts";

const lines = [
  ...["SLOWLOG", "SLOWLOG FOO", "SLOWLOG HELP x", "SLOWLOG RESET", "SLOWLOG LEN", "SLOWLOG LEN x"],
  ...["SLOWLOG GET", "SLOWLOG GET 0", "SLOWLOG GET -1", "SLOWLOG GET -2", "SLOWLOG GET x", "SLOWLOG GET 1 2"],
  ...["LATENCY", "LATENCY FOO", "LATENCY LATEST", "LATENCY LATEST x", "LATENCY HISTORY nope"],
  ...[
    "LATENCY HISTORY",
    "LATENCY GRAPH nope",
    'LATENCY GRAPH "a\\r\\nb"',
    "LATENCY RESET",
    "LATENCY RESET nope x",
  ],
  ...["LATENCY HISTOGRAM nope", "MODULE", "MODULE FOO", "MODULE LOAD", "MODULE UNLOAD a b"],
  ...[
    "FAILOVER ABORT x",
    "FAILOVER TO a",
    "FAILOVER TO a x",
    "FAILOVER TIMEOUT 0",
    "FAILOVER TIMEOUT x",
    "FAILOVER FOO",
  ],
  ...["REPLICAOF NO ONE", "SLAVEOF no one", "REPLICAOF x", "ROLE x", "LOLWUT VERSION x", "MIGRATE a b c d"],
  ...[
    "DEBUG",
    "DEBUG FOO",
    "DEBUG SLEEP",
    "DEBUG SLEEP x",
    "DEBUG SLEEP 0.001",
    "DEBUG OBJECT",
    "DEBUG OBJECT none",
  ],
  ...[
    "DEBUG DIGEST x",
    "DEBUG DIGEST-VALUE none none",
    "DEBUG SET-ACTIVE-EXPIRE 1",
    "DEBUG ERROR",
    "DEBUG PROTOCOL",
  ],
  ...['DEBUG ERROR "MYERR a\\r\\nb"', "DEBUG PROTOCOL x", "DEBUG PROTOCOL string", "DEBUG PROTOCOL integer"],
  ...["double", "bignum", "null", "array", "set", "map", "verbatim", "true", "false"].map(
    (type) => `DEBUG PROTOCOL ${type}`,
  ),
  ...["MEMORY FOO", "OBJECT FOO"],
  ...["CLIENT PAUSE 0 ALL x", "CLIENT UNBLOCK 9 TIMEOUT x", "CLIENT UNBLOCK 9 x", "CONFIG NOSUCH"],
  ...["MIGRATE h 1 k 0 1 NOSUCH", "MIGRATE h 1 k 0 1 AUTH", "MIGRATE h 1 k 0 1 AUTH2 u", "MIGRATE h 1 k 0 x"],
  ...["MIGRATE h 1 k x 1", "MIGRATE h 1 k 0 1 KEYS l", "MIGRATE h 1 '' 0 1 KEYS"],
  ...["COMMAND GETKEYS MIGRATE h 1 '' 0 1 AUTH keys KEYS a b", "COMMAND GETKEYS MIGRATE h 1 k 0 1"],
  ...["SCRIPT KILL", "SCRIPT KILL x", "FUNCTION KILL", "FUNCTION KILL x"],
];

withRedis(
  "Local commands",
  (redis) => {
    const serving = new Serving({ config: ["slowlog-log-slower-than", "-1"] });
    serving.cluster.keyspace = new Keyspace(databaseCount);
    let targets: readonly SocketTarget[] = [];
    beforeAll(async () => {
      const address = { host: "127.0.0.1", port: serving.port } as const;
      targets = [
        await SocketTarget.connect("vlot", address),
        await SocketTarget.connect("redis-server", { path: redis().socketPath }),
      ];
      await targets[1]?.exchange([["CONFIG", "SET", "slowlog-log-slower-than", "-1"]]);
    });
    afterAll(async () => {
      for (const target of targets) await target.close();
      serving.close();
    });

    test.each(["2", "3"])("answer in RESP%s what redis-server answers", async (protocol) => {
      const [ours, theirs] = await Promise.all(
        targets.map(async (target) => {
          await target.exchange([["HELLO", protocol]]);
          return target.exchange(lines.map((line) => splitArguments(line) ?? []));
        }),
      );
      const different = lines.flatMap((line, at) => {
        const wanted = theirs?.[at];
        return ours?.[at] === wanted ? [] : [{ line, vlot: ours?.[at], redis: wanted }];
      });
      expect(different).toEqual([]);
    });
  },
  { release: "redis-7.2", args: ["--enable-debug-command", "yes"] },
);
