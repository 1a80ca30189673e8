// A cluster of the last released build is upgraded node by node, while a client on each running node pipelines all kinds of commands.

import { expect } from "bun:test";
import { Cluster } from "../../support/cluster.ts";
import { executableOf } from "../../support/executable.ts";
import { releasedCommits } from "../../support/history.ts";
import { longest } from "../../support/long-tests.ts";
import { until } from "../../support/until.ts";
import { scenarioFrom } from "../../support/upgrade-scenario.ts";
import { makeLeader, untilRisen, upgrade } from "../../support/upgrade-steps.ts";

const commit = releasedCommits.level15;
const push = "return redis.call('RPUSH', KEYS[1], ARGV[1])";

/** Appends 1, 2, 3 and so on to a list of its own, so each reply is known in advance. */
class Appender {
  count = 0;
  #isStopping = false;
  #done = null;

  constructor(node) {
    this.node = node;
    this.key = `list:${node.name}`;
  }

  async start() {
    const client = await this.node.connect();
    this.#isStopping = false;
    this.#done = this.#run(client);
    // `stop` reports a failure.
    this.#done.catch(() => undefined);
  }

  async stop() {
    this.#isStopping = true;
    await this.#done;
  }

  async #run(client) {
    expect(await client.ask("AUTH", "app", "word")).toBe("OK");
    const { key } = this;
    while (!this.#isStopping) {
      const commands = [];
      const expected = [];
      let count = this.count;
      const next = () => String(++count);
      for (let round = 0; round < 20; round++) {
        commands.push(["RPUSH", key, next()], ["LLEN", key], ["EVAL", push, "1", key, next()]);
        expected.push(count - 1, count - 1, count);
        commands.push(["MULTI"], ["RPUSH", key, next()], ["LINDEX", key, "-1"], ["EXEC"]);
        expected.push("OK", "QUEUED", "QUEUED", [count, String(count)]);
      }
      expect(await client.askAll(commands)).toEqual(expected);
      this.count = count;
    }
    client.close();
  }
}

longest(scenarioFrom(commit))(
  "a rolling upgrade loses, repeats and reorders no pipelined command",
  async (place) => {
    const flags = ["--follower-mode", "standalone"];
    const cluster = await Cluster.form(place, 3, {
      executable: executableOf(commit),
      flags,
      password: "secret",
    });
    await cluster.nodes[0].ask("ACL", "SETUSER", "app", "on", ">word", "~list:*", "+@all", "-@dangerous");
    const appenders = cluster.nodes.map((node) => new Appender(node));
    const advance = async () => {
      const wanted = appenders.map(({ count }) => count + 600);
      await until("more pipelines", () => appenders.every(({ count }, at) => count >= wanted[at]));
    };
    for (const appender of appenders) await appender.start();
    for (const appender of appenders.toReversed()) {
      await advance();
      await appender.stop();
      await upgrade(appender.node);
      await appender.start();
      // So that each build forwards to the other one.
      for (const node of [appender.node, cluster.nodes[0]]) {
        await advance();
        await makeLeader(cluster, node);
      }
    }
    await untilRisen(cluster.nodes);
    await advance();
    for (const appender of appenders) await appender.stop();
    for (const { count, key, node } of appenders)
      expect(await node.ask("LRANGE", key, "0", "-1")).toEqual(
        Array.from({ length: count }, (_, at) => String(at + 1)),
      );
    expect(new Set(await cluster.digests()).size).toBe(1);
  },
);
