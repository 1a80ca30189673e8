// A command in which the nodes are killed, as they are when it exhausts their memory, on the built executable.

import { expect } from "bun:test";
import { cpSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { Cluster } from "../../support/cluster.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

/** Tells the log that it has begun, and runs for longer than the test. */
const endless =
  "redis.log(redis.LOG_WARNING, 'begun') redis.call('SET', KEYS[1], 1) while true do redis.call('GET', KEYS[1]) end";

/** Whether the node's apply marker names a single command. */
function isInCommand({ directory }) {
  return readFileSync(join(directory, "apply-marker")).readUInt32LE(16) > 0;
}

scenario(
  "a node that was killed twice in a command halts, names it, and serves again after a skip",
  async (place) => {
    const cluster = await Cluster.form(place, 1, {
      password: "secret",
      flags: ["--leader-wait-timeout", "500"],
    });
    const [node] = cluster.nodes;
    const login = ["--password", "secret"];
    await node.ask("ACL", "SETUSER", "batch", "on", ">word", "~*", "+@all");
    await node.ask("SET", "before", "1");
    const client = await node.connect();
    await client.ask("AUTH", "batch", "word");
    void client
      .askAll([
        ["EVAL", endless, "1", "re\nport"],
        ["SET", "after", "2"],
      ])
      .catch(() => undefined);
    await until("the script to run", async () => node.log.includes("begun"));
    await node.kill();
    node.launch();
    await until("the script to run again", async () => {
      if (!isInCommand(node)) return false;
      // The commands before it are marked as well, for microseconds.
      await Bun.sleep(300);
      return isInCommand(node);
    });
    await node.kill();
    await node.start();

    await until("the halt", async () => (await node.field("halted")) === "yes");
    const index = Number(await node.field("halted_index"));
    const named = `EVAL of key "re\\x0aport" by user "batch" (log index ${index}, position 1)`;
    expect(node.log).toContain(named);
    const doctor = await runVlot(place, ["doctor", node.address, ...login]);
    expect([doctor.status, doctor.output]).toEqual([1, expect.stringContaining(named)]);
    expect(doctor.output).toContain(`vlot skip ${node.address}`);
    expect(await node.ask("GET", "before")).toStartWith(
      `-CLUSTERDOWN The node has halted at log index ${index}`,
    );

    const status = await runVlot(place, ["status", node.address, ...login]);
    expect([status.status, status.output]).toEqual([1, expect.stringContaining("halted at a command")]);
    const backup = await runVlot(place, ["backup", node.address, join(place.folder, "backup"), ...login]);
    expect([backup.status, backup.errors]).toEqual([1, expect.stringContaining("has halted")]);
    expect((await runVlot(place, ["skip", node.address, "--yes"])).errors).toContain("NOAUTH");

    const copy = join(place.folder, "copy");
    cpSync(node.directory, copy, { recursive: true });
    const recover = ["recover", "--dir", copy, "--force-new-cluster", "--yes"];
    const refused = await runVlot(place, recover);
    expect([refused.status, refused.errors]).toEqual([
      7,
      expect.stringContaining(`--to-index ${index - 1} `),
    ]);
    const recovered = await runVlot(place, [...recover, "--to-index", String(index - 1)]);
    expect([recovered.status, recovered.output]).toEqual([0, expect.stringContaining("and 1 key.")]);

    expect(await node.ask("RAFT.SKIP", String(index), "2")).toStartWith("-ERR no node has halted at");
    const unconfirmed = await runVlot(place, ["skip", node.address, ...login]);
    expect([unconfirmed.status, unconfirmed.output]).toEqual([1, expect.stringContaining(named)]);
    expect((await runVlot(place, ["skip", node.address, "--yes", ...login])).status).toBe(0);
    expect(await node.ask("MGET", "before", "re\nport", "after")).toEqual(["1", null, "2"]);
    await node.kill();
    await node.start();
    await cluster.settled();
    expect(await node.ask("MGET", "before", "re\nport", "after")).toEqual(["1", null, "2"]);
    expect((await runVlot(place, ["skip", node.address, "--yes", ...login])).errors).toContain(
      "nothing to skip",
    );
  },
);
