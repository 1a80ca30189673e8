import { expect } from "bun:test";
import { FedShards } from "../../../src/cli/import/fed-shards.ts";
import { scenario } from "../../support/scenario.ts";
import { FakeNode } from "../fake-node.ts";

scenario("an import waits for a node that is loading, and says so", async (place) => {
  let loadingCount = 3;
  const node = new FakeNode(([name]) =>
    name === "INFO" ? `$9\r\nloading:${Number(loadingCount-- > 0)}\r\n` : "*0\r\n",
  );
  place.atEnd(() => node.stop());
  const target = { address: node.address, login: null };
  const name = `127.0.0.1:${node.address.port}`;
  const lines: string[] = [];
  const say = (line: string): void => void lines.push(line);
  await expect(FedShards.of(target, { outageMsMax: 0, say })).rejects.toThrow(
    `${name}: the node is loading its data. Run this command again after: vlot wait ${name}`,
  );
  await FedShards.of(target, { outageMsMax: Infinity, say });
  expect(lines).toEqual([`Waiting for ${name}: the node is loading its data`]);
  expect(node.asked.indexOf("CLUSTER SHARDS")).toBeGreaterThan(3);
});
