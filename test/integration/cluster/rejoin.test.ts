// "When a shard is lost" in docs/reference/sharding.md, on the built executable.

import { expect } from "bun:test";
import { existsSync, renameSync } from "node:fs";
import { join } from "node:path";
import { plain } from "../../server/test-client.ts";
import { freePortRow } from "../../support/free-ports.ts";
import { long } from "../../support/long-tests.ts";
import { redisCliPath } from "../../support/redis-cli.ts";
import { RespClient } from "../../support/resp-client.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { securedNodes } from "../../support/secured-nodes.ts";
import { until } from "../../support/until.ts";
import { VlotProcess } from "../../support/vlot-process.ts";

// Their slots: b 3300, c 7365, d 11298, a 15495.
const keys = ["a", "b", "c", "d"];

if (redisCliPath !== null)
  long(scenario)("the lost first shard is replaced, with passwords and TLS", async (place) => {
    const site = await securedNodes(place);
    const [lost, other, fresh] = [site.node("lost"), site.node("other"), site.node("fresh")];
    await Promise.all([site.start(lost), site.start(other)]);
    expect(await site.ask(lost, "CLUSTER", "ADDSLOTSRANGE", "0", "9999")).toBe("OK");
    expect(await site.ask(other, "CLUSTER", "ADDSLOTSRANGE", "10000", "15999")).toBe("OK");
    expect(await site.ask(other, "CLUSTER", "MEET", "127.0.0.1", String(lost.port))).toBe("OK");
    const write = (key: string, value: string): Promise<unknown> =>
      until("a write", async () => (await site.ask(other, "SET", key, value)) === "OK");
    const migrate = async (slot: string, from: VlotProcess, to: VlotProcess): Promise<void> =>
      expect(
        await site.ask(from, "CLUSTER", "SETSLOT", slot, "NODE", await site.ask(to, "CLUSTER", "MYID")),
      ).toBe("OK");
    for (const key of keys) await write(key, "saved");
    await site.ask(lost, "ACL", "SETUSER", "former", "on", "nopass");
    expect((await site.vlot("backup", other.address, "whole", "--tls")).status).toBe(0);
    await migrate("7365", lost, other);
    await migrate("11298", other, lost);
    for (const key of keys) await write(key, "later");
    const restore = (...flags: string[]): ReturnType<typeof site.vlot> =>
      site.vlot(
        "restore",
        "whole",
        "--dir",
        "fresh",
        ...site.portFlags(fresh.port),
        "--rejoin",
        other.address,
        ...flags,
      );
    expect((await restore("--yes")).errors).toContain("every shard of the cluster has a leader");

    await lost.kill();
    await site.ask(other, "ACL", "DELUSER", "former");
    await site.ask(other, "ACL", "SETUSER", "recent");
    const unconfirmed = await restore();
    expect(unconfirmed.status).toBe(1);
    expect(unconfirmed.output).toContain("gets the slots 0-7364,7366-9999,11298, with 2 keys");
    expect(unconfirmed.output).toContain("Slots 11298 came to the lost shard after the backup");
    expect(unconfirmed.output).toContain("Slots 7365 have left the lost shard");
    expect(await restore("--yes")).toMatchObject({ status: 0, errors: "" });
    await site.start(fresh);
    await until("its data", async () => /^loading:0/m.test(await site.ask(fresh, "INFO", "persistence")));
    expect(await site.ask(fresh, "ACL", "USERS")).toBe("default\nrecent");
    const values = await Promise.all(keys.map((key) => site.ask(other, "GET", key)));
    expect(values).toEqual(["later", "saved", "later", "saved"]);
    expect(await site.ask(other, "CLUSTER", "ADDSLOTSRANGE", "16000", "16383")).toBe("OK");

    await site.start(lost);
    expect(await site.ask(lost, "GET", "b")).toStartWith("CLUSTERDOWN this shard was declared lost");
    await migrate("3300", fresh, other);
    expect(await site.ask(fresh, "GET", "b")).toBe("saved");
  });

long(scenario)("under processes, an emptied folder does not become a new shard", async (place) => {
  const port = freePortRow(2);
  const url = `file://${place.folder}/archive`;
  const archiving = ["--archive-url", url, "--archive-interval", "50"];
  const host = new VlotProcess(place, { name: "m1", port, flags: ["--init", ...archiving] });
  const askSecond = async (...args: string[]): Promise<unknown> => {
    const client = await RespClient.connect(port + 1);
    return client
      .call(...args)
      .then(plain)
      .finally(() => client.close());
  };
  await host.start(["--processes", "2"]);
  await until("the second shard", async () => (await askSecond("SET", "a", "saved")) === "OK");
  await until("the mark", () => existsSync(join(place.folder, "m1/shard-2.member")));
  await until("the archive", async () =>
    /archive_state:archiving\r[^]*archive_lag_entries:0\r/.test(String(await askSecond("INFO", "archive"))),
  );
  await until("a backup", async () => (await runVlot(place, ["backup", host.address, "whole"])).status === 0);
  await host.stop();
  renameSync(join(place.folder, "m1/shard-2"), join(place.folder, "gone"));
  await host.start(["--processes", "2"]);
  await until("the empty node", async () =>
    String(await askSecond("INFO", "raft")).includes("raft_state:uninitialized"),
  );
  expect(host.log).toContain("shard-2 has lost its data");
  const { output } = await runVlot(place, ["doctor", host.address]);
  expect(output).toContain(`vlot restore SOURCE --dir DIRECTORY --rejoin ${host.address}`);
  expect(output).not.toContain("INIT");

  const flags = ["--port", String(port + 1), "--rejoin", host.address, "--yes"];
  expect(await runVlot(place, ["restore", "whole", "--dir", "restored", ...flags])).toMatchObject({
    status: 0,
    errors: "",
  });
  await until("the takeover to be archived", async () =>
    String(await host.ask("INFO", "archive")).includes("archive_lag_entries:0"),
  );
  expect((await runVlot(place, ["restore", url, "--dry-run"])).errors).toMatch(
    /^warning: slots 8192-16383 belong to shard \w+, which has replaced a lost shard/,
  );
  await host.stop();
  renameSync(join(place.folder, "m1/shard-2"), join(place.folder, "empty"));
  renameSync(join(place.folder, "restored"), join(place.folder, "m1/shard-2"));
  await host.start(["--processes", "2"]);
  await until("the restored shard", async () => (await askSecond("GET", "a")) === "saved");
});
