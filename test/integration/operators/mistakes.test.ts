// What the subcommands tell an operator who has made a common mistake.

import { expect } from "bun:test";
import { Cluster } from "../../support/cluster.ts";
import { long } from "../../support/long-tests.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { newToken } from "../../support/tokens.ts";
import { until } from "../../support/until.ts";

long(scenario)(
  "vlot cli says how to reach a server without the token, and sends it nothing in clear",
  async (place) => {
    let received = "";
    const data = (_: unknown, chunk: Buffer): void => void (received += chunk.toString("latin1"));
    const server = Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { data } });
    place.atEnd(() => server.stop(true));
    const node = `redis://:hunter2@127.0.0.1:${server.port}`;
    const { status, errors } = await runVlot(place, ["cli", node, "--token", newToken(), "PING"]);
    expect([status, errors]).toEqual([5, expect.stringContaining("add --token ''")]);
    expect(received).not.toMatch(/hunter2|PING/);
  },
);

long(scenario)("vlot log warns of a command that --before cannot undo", async (place) => {
  const node = (await Cluster.form(place, 1, { flags: ["--log-max-file-size", "256kb"] })).nodes[0]!;
  for (let count = 0; count < 100; count++) await node.ask("SET", "key", "x".repeat(10_000));
  await until("a snapshot", () => node.log.includes("Compacted the log"));
  // A later snapshot would take the last states away.
  await node.ask("CONFIG", "SET", "log-max-file-size", "1gb");
  await node.ask("SET", "key", "last");
  const writtenMs = Date.now();
  await until("the next millisecond", () => Date.now() > writtenMs);
  await node.ask("DEL", "key");
  await node.stop();
  const restore = (before: unknown) =>
    runVlot(place, ["restore", node.directory, "--dry-run", "--before", String(before)]);
  const { errors } = await runVlot(place, ["log", node.directory, "--command", "set"]);
  const index = Number(/the state before index (\d+) cannot be restored/.exec(errors)?.[1]);
  expect([(await restore(index)).status, (await restore(index + 1)).status]).toEqual([1, 0]);
  expect(errors).toContain("This does not affect the shard's later commands");
  const deletion = await runVlot(place, ["log", node.directory, "--command", "del"]);
  expect(deletion.errors).toBe("");
  for (const word of deletion.output.split(" ", 2)) expect((await restore(word)).output).toContain(": 1 key");
});
