// The rolling upgrade of docs/reference/upgrades.md, with two passwords and nothing but TLS.

import { expect } from "bun:test";
import { featureLevel } from "../../../src/base/version.ts";
import { executableOf, vlotExecutable } from "../../support/executable.ts";
import { releasedCommits } from "../../support/history.ts";
import { long } from "../../support/long-tests.ts";
import { redisCliPath } from "../../support/redis-cli.ts";
import { securedNodes } from "../../support/secured-nodes.ts";
import { until } from "../../support/until.ts";
import { scenarioFrom } from "../../support/upgrade-scenario.ts";

const scenario = scenarioFrom(releasedCommits.level8);

if (redisCliPath !== null)
  long(scenario)("a cluster with passwords and TLS is upgraded node by node", async (place) => {
    const site = await securedNodes(place);
    const nodes = ["a", "b", "c"].map((name) => site.node(name));
    const [first] = nodes;
    for (const node of nodes) {
      node.executable = executableOf(releasedCommits.level8);
      await site.start(node, ...(node === first ? ["--init"] : ["--join", first.address]));
      await until("the node to vote", async () => (await site.field(node, "is_voting")) === "yes");
    }
    for (const node of nodes.toReversed()) {
      expect(await node.stop()).toBe(0);
      node.executable = vlotExecutable();
      await site.start(node);
      await until("a write", async () => (await site.ask(node, "SET", node.name, "kept")) === "OK");
    }
    const hasRisen = async () => (await site.field(first, "cluster_feature_level")) === String(featureLevel);
    await until("the feature level to rise", hasRisen);
    for (const { name } of nodes) expect(await site.ask(first, "GET", name)).toBe("kept");
  });
