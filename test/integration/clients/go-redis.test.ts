// The cluster client of go-redis, which sends SCRIPT LOAD to followers too.

import { describe, expect } from "bun:test";
import { join } from "node:path";
import { Cluster } from "../../support/cluster.ts";
import { goLibraries, goWithRedis } from "../../support/go-redis.ts";
import { long } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";

const source = join(import.meta.dir, "../../applications/clients/go_redis_client.go");

async function outputOf(place, line, env = {}) {
  const child = place.adopt(Bun.spawn(line, { env: { ...process.env, ...env }, stderr: "pipe" }));
  return (await child.stdout.text()) + (await child.stderr.text());
}

describe.skipIf(goWithRedis === null)("go-redis", () => {
  long(scenario)("loads and runs a script in every follower mode", async (place) => {
    const program = join(place.folder, "client");
    const env = {
      GO111MODULE: "off",
      GOPATH: goLibraries,
      GOCACHE: join(place.folder, "cache"),
      // Debian's standard library is precompiled with cgo. To compile it again without takes three times the CPU time.
      CGO_ENABLED: Bun.which("gcc") === null ? "0" : "1",
    };
    const [cluster, messages] = await Promise.all([
      Cluster.form(place, 3),
      outputOf(place, [goWithRedis, "build", "-ldflags=-s -w", "-o", program, source], env),
    ]);
    expect(messages).toBe("");
    for (const [at, mode] of ["redirect", "proxy", "auto", "standalone"].entries()) {
      for (const node of cluster.nodes) await node.ask("CONFIG", "SET", "follower-mode", mode);
      expect(await cluster.nodes[1].ask("SCRIPT", "FLUSH")).toBe("OK");
      expect([mode, await outputOf(place, [program, ...cluster.addresses])]).toEqual([
        mode,
        `${2 * at + 2}\n`,
      ]);
    }
  });
});
