// A machine with `processes` whose node only one shard has removed.

import { expect } from "bun:test";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { freePortRow } from "../../support/free-ports.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { VlotProcess } from "../../support/vlot-process.ts";

scenario(
  "a node of processes that has timed out joins its shard again, and one that was removed is reported",
  async (place) => {
    const [first, second] = [freePortRow(2), freePortRow(2)];
    const flags = [
      "--processes",
      "2",
      "--election-timeout",
      "300",
      "--request-timeout",
      "60",
      "--voter-count",
      "1",
    ];
    const staying = new VlotProcess(place, { name: "m1", port: first, flags: [...flags, "--init"] });
    const returning = new VlotProcess(place, {
      name: "m2",
      port: second,
      flags: [...flags, "--join", staying.address],
    });
    const fieldAt = async (port, name) => {
      const client = await place.connect(port);
      return new RegExp(`^raft_${name}:(.*)$`, "m").exec(String(await client.ask("INFO", "raft")))?.[1];
    };
    const doctor = async () => (await runVlot(place, ["doctor", staying.address])).output;
    await staying.start();
    await returning.start();
    await until(
      "two spares",
      async () =>
        (await fieldAt(second, "is_spare")) === "yes" && (await fieldAt(second + 1, "is_spare")) === "yes",
    );
    const [keptId, removedId] = [await fieldAt(second, "node_id"), await fieldAt(second + 1, "node_id")];

    await returning.stop();
    const leader = await place.connect(first + 1);
    expect(await leader.ask("RAFT.CONFIG", "SET", "dead-member-timeout", "600")).toBe("OK");
    await until("the removal", async () => (await fieldAt(first + 1, "num_nodes")) === "1");
    expect(await leader.ask("RAFT.CONFIG", "SET", "dead-member-timeout", "0")).toBe("OK");
    await returning.start();
    await until("the deletion of its old files", () => returning.log.includes(`/removed-${removedId} (`));
    expect([await fieldAt(second, "node_id"), await fieldAt(second + 1, "is_spare")]).toEqual([
      keptId,
      "yes",
    ]);
    expect(readdirSync(join(returning.directory, "shard-2")).join()).not.toContain("removed");
    expect(await doctor()).not.toContain("is not a member");

    expect(await leader.ask("RAFT.NODE", "REMOVE", await fieldAt(second + 1, "node_id"))).toBe("OK");
    await until("the finding", async () =>
      /is not a member of the shard.*does not answer/s.test(await doctor()),
    );
    expect(await fieldAt(first + 1, "num_nodes")).toBe("1");
  },
);
