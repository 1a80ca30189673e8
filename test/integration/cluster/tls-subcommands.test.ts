// vlot's own commands with a cluster that speaks nothing but TLS, from the making of its certificates on.

import { expect } from "bun:test";
import { existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { vlotExecutable } from "../../support/executable.ts";
import { freePortRow } from "../../support/free-ports.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

scenario(
  "certificates are made, a cluster uses them, and status, wait and backup reach it",
  async (place) => {
    const made = await runVlot(place, ["certs", "--dir", "certs", "10.0.0.1,node1.example", "node2.example"]);
    expect(made.output).toMatch(/ca\.key +SECRET/);
    const path = (name: string): string => join(place.folder, "certs", name);
    for (const name of ["ca.key", "10.0.0.1.key", "node2.example.key", "client.key"])
      expect(statSync(path(name)).mode & 0o777).toBe(0o600);
    const authority = readFileSync(path("ca.crt"), "utf8");
    expect((await runVlot(place, ["certs", "--dir", "certs", "node3.example"])).status).toBe(0);
    expect(readFileSync(path("ca.crt"), "utf8")).toBe(authority);
    expect(existsSync(path("node3.example.crt"))).toBeTrue();

    const port = freePortRow(4) + 1;
    const command = [vlotExecutable(), "demo", "--tls", "--port", String(port), "--dir", "demo"];
    const demo = place.adopt(Bun.spawn(command, { cwd: place.folder, stdout: "pipe", stderr: "inherit" }));
    // Its nodes would outlive it otherwise.
    place.atEnd(async () => {
      demo.kill("SIGTERM");
      await demo.exited;
    });
    let welcome = "";
    void (async () => {
      for await (const text of demo.stdout.pipeThrough(new TextDecoderStream())) welcome += text;
    })();
    await until("a cluster", () => welcome.includes("Ctrl-C"));
    expect(welcome).toContain(`redis-cli --tls --cacert demo/certs/ca.crt --cert demo/certs/client.crt`);
    expect(welcome).toContain(`127.0.0.1:${port - 1}   process`);

    const client = [
      "--cacert",
      "demo/certs/ca.crt",
      "--cert",
      "demo/certs/client.crt",
      "--key",
      "demo/certs/client.key",
    ];
    const address = `127.0.0.1:${port + 2}`;
    const status = await runVlot(place, ["status", address, "--tls", ...client]);
    expect(status.output.match(/ (leader|follower) /g)).toHaveLength(3);
    expect((await runVlot(place, ["wait", address, "--timeout", "5", "--tls", ...client])).status).toBe(0);
    const backup = await runVlot(place, ["backup", address, "all.snapshot", "--tls", ...client]);
    expect(backup.errors).toBe("");
    expect(existsSync(join(place.folder, "all.snapshot"))).toBeTrue();

    const source = `rediss://127.0.0.1:${port}`;
    const imported = await runVlot(place, ["import", source, "--dir", "imported", "--port", "1", ...client]);
    expect([imported.errors, imported.status]).toEqual(["", 0]);
    const unknown = await runVlot(place, [
      "import",
      source,
      "--dir",
      "not",
      "--port",
      "1",
      ...client.slice(2),
    ]);
    expect(unknown.errors).toContain("not signed by a trusted CA");

    // Another authority's word does not count, unless that is asked for; nor does a name that the node does not prove.
    const shown = client.slice(2);
    const other = ["status", address, "--tls", "--cacert", "certs/ca.crt", ...shown];
    expect((await runVlot(place, other)).output).toContain("not signed by a trusted CA");
    expect((await runVlot(place, [...other, "--insecure"])).output).toContain("leader");
    const named = ["status", address, "--tls", ...client, "--sni"];
    expect((await runVlot(place, [...named, "x.example"])).output).toContain(
      "the remote certificate is not for x.example",
    );
    expect((await runVlot(place, [...named, "localhost"])).output).toContain("leader");
    expect((await runVlot(place, ["status", address])).status).toBe(1);
    const careless = { NODE_TLS_REJECT_UNAUTHORIZED: "0" };
    expect((await runVlot(place, other, careless)).output).toContain("not signed by a trusted CA");
    const idle = await runVlot(place, ["status", address, ...client]);
    expect([idle.status, idle.errors.trim()]).toEqual([2, "vlot: --cacert requires --tls"]);
    writeFileSync(join(place.folder, "empty"), "");
    const unreadable = await runVlot(place, ["status", address, "--tls", "--cacert", "empty"]);
    expect([unreadable.status, unreadable.errors.trim()]).toEqual([
      1,
      "vlot: there is no certificate in empty: expected PEM format",
    ]);
  },
);
