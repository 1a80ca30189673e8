// "Roll back" in docs/reference/upgrades.md, with two passwords and nothing but TLS.

import { expect } from "bun:test";
import { featureLevel } from "../../../src/base/version.ts";
import { executableOf, vlotExecutable } from "../../support/executable.ts";
import { releasedCommits } from "../../support/history.ts";
import { long } from "../../support/long-tests.ts";
import { redisCliPath } from "../../support/redis-cli.ts";
import { securedNodes } from "../../support/secured-nodes.ts";
import { until } from "../../support/until.ts";
import { scenarioFrom } from "../../support/upgrade-scenario.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";

const scenario = scenarioFrom(releasedCommits.level8);

if (redisCliPath !== null)
  long(scenario)("a held upgrade is rolled back, repeated and released", async (place) => {
    const site = await securedNodes(place);
    const old = executableOf(process.env["ROLLBACK_TO"] ?? releasedCommits.level8);
    const [first, second] = [site.node("a"), site.node("b")];
    const nodes = [first, second];
    const restart = async (node: VlotProcess, executable: string, ...flags: string[]): Promise<void> => {
      expect(await node.stop()).toBe(0);
      node.executable = executable;
      await site.start(node, "--election-timeout", "500", ...flags);
      await until("a write", async () => (await site.ask(node, "SET", "k", "v")) === "OK");
    };
    for (const node of nodes) {
      node.executable = old;
      await site.start(node, ...(node === first ? ["--init"] : ["--join", first.address]));
      await until("the node to vote", async () => (await site.field(node, "is_voting")) === "yes");
    }
    const level = (await site.field(first, "cluster_feature_level")) ?? "";
    const upgrade = async (): Promise<void> => {
      await restart(second, vlotExecutable(), "--max-feature-level", level);
      await restart(first, vlotExecutable());
    };

    await upgrade();
    await site.ask(first, "HSET", "hash", "field", "written while held");
    expect(await site.ask(first, "CONFIG", "SET", "script-max-steps", "20000000")).toBe("OK");
    for (const node of nodes) expect(await site.ask(node, "SAVE")).toBe("OK");
    expect((await site.vlot("status", first.address, "--tls")).output).toContain(
      `The feature level is held on ${second.address}. `,
    );
    expect((await site.vlot("doctor", first.address, "--tls")).output).toContain(`is held at ${level}`);

    for (const node of nodes) await restart(node, old);
    expect(await site.ask(second, "HGET", "hash", "field")).toBe("written while held");

    await upgrade();
    expect(await site.field(first, "cluster_feature_level")).toBe(level);
    expect(await site.ask(second, "CONFIG", "SET", "max-feature-level", "0")).toBe("OK");
    const hasRisen = async (): Promise<boolean> =>
      (await site.field(first, "cluster_feature_level")) === String(featureLevel);
    await until("the feature level to rise", hasRisen);
  });
