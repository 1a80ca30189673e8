// What SENTINEL answers against two Sentinels that watch a Redis with a replica.

import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { sentinelCommands } from "../../src/commands/sentinel/container.ts";
import { Serving } from "../server/serving.ts";
import { plain } from "../server/test-client.ts";
import { viewOf } from "../server/fake-cluster.ts";
import { freePorts } from "../support/free-ports.ts";
import { RespClient } from "../support/resp-client.ts";
import { until } from "../support/until.ts";
import { RedisServer, redisServerPath } from "./targets/redis-server.ts";
import { withRedis } from "./targets/with-redis.ts";

const [masterPort = 0, replicaPort = 0, ...sentinelPorts] = freePorts(4);
const listening = (port: number): string[] => ["--bind", "127.0.0.1", "--port", String(port)];

withRedis(
  "a Sentinel",
  () => {
    const folder = mkdtempSync(join(tmpdir(), "vlot-sentinel-"));
    const sentinels: Bun.Subprocess[] = [];
    const serving = new Serving();
    let replica: RedisServer | null = null;
    let theirs: RespClient | null = null;

    beforeAll(async () => {
      const args = [...listening(replicaPort), "--replicaof", "127.0.0.1", String(masterPort)];
      replica = await RedisServer.start({ args });
      for (const port of sentinelPorts) sentinels.push(startSentinel(folder, port));
      const [port = 0] = sentinelPorts;
      theirs = await until("a Sentinel answers", () => RespClient.connect(port));
      await until("it knows all", async () => {
        const master = await theirs?.ask("SENTINEL", "MASTER", "mymaster");
        const other = record(first(await theirs?.ask("SENTINEL", "SENTINELS", "mymaster")));
        return record(master)["num-slaves"] === "1" && other["flags"] === "sentinel";
      });
      serving.cluster.members = [viewOf(7, 1, { leader: true, myself: true }), viewOf(8, 2)];
    });
    afterAll(async () => {
      theirs?.close();
      serving.close();
      for (const sentinel of sentinels) sentinel.kill();
      await Promise.all(sentinels.map(({ exited }) => exited));
      await replica?.stop();
      rmSync(folder, { recursive: true });
    });

    const askBoth = async (...args: string[]): Promise<[ours: unknown, theirs: unknown]> => {
      const client = await serving.connect();
      return [plain(await client.ask(...args)), await theirs?.ask(...args)];
    };

    test.each([["MASTER"], ["REPLICAS"], ["SENTINELS"]])(
      "shows of SENTINEL %s all that vlot does, in its order",
      async (word) => {
        const [ours, others] = await askBoth("SENTINEL", word, "mymaster");
        const [own, known] = [ours, others].map((answer) =>
          record(word === "MASTER" ? answer : first(answer)),
        );
        const names = Object.keys(own ?? {});
        expect(names.length).toBeGreaterThan(5);
        expect(Object.keys(known ?? {}).filter((name) => names.includes(name))).toEqual(names);
        for (const name of ["flags", "link-refcount", "role-reported", "slave-priority", "replica-announced"])
          expect([name, own?.[name]]).toEqual([name, known?.[name]]);
      },
    );

    test.each(["SENTINEL CKQUORUM mymaster", "SENTINEL MASTER", "SENTINEL", "SENTINEL NOSUCH"])(
      "answers %s with the same words",
      async (line) => {
        const [ours, others] = await askBoth(...line.split(" "));
        expect(ours).toEqual(others);
      },
    );

    test("has all subcommands of vlot, with the same facts", async () => {
      const [container] = sentinelCommands;
      if (container?.scope !== "container") throw new Error("SENTINEL has subcommands");
      for (const { name, arity, since, group } of container.subcommands) {
        const fullName = `sentinel|${name}`;
        const info = await theirs?.ask("COMMAND", "INFO", fullName);
        const docs = record(await theirs?.ask("COMMAND", "DOCS", fullName));
        const theirFacts = record(docs[fullName]);
        expect([name, arity, since, group]).toEqual([
          name,
          second(first(info)),
          theirFacts["since"],
          theirFacts["group"],
        ]);
      }
    });
  },
  { args: listening(masterPort) },
);

function startSentinel(folder: string, port: number): Bun.Subprocess {
  if (redisServerPath === null) throw new Error("there is no redis-server");
  const path = join(folder, `${port}.conf`);
  const lines = [
    `port ${port}`,
    "bind 127.0.0.1",
    `dir ${folder}`,
    `sentinel monitor mymaster 127.0.0.1 ${masterPort} 2`,
  ];
  writeFileSync(path, `${lines.join("\n")}\n`);
  return Bun.spawn([redisServerPath, path, "--sentinel"], { stdout: "ignore", stderr: "ignore" });
}

/** Names and values in turn, as RESP2 gives a map. */
function record(answer: unknown): Record<string, unknown> {
  const parts = Array.isArray(answer) ? answer : [];
  return Object.fromEntries(
    parts.flatMap((name, at) => (at % 2 === 0 ? [[String(name), parts[at + 1]]] : [])),
  );
}

function second(answer: unknown): unknown {
  return Array.isArray(answer) ? answer[1] : undefined;
}

function first(answer: unknown): unknown {
  return Array.isArray(answer) ? answer[0] : undefined;
}
