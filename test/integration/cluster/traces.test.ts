// What nodes tell of their messages at loglevel debug.

import { expect } from "bun:test";
import { Cluster } from "../../support/cluster.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";

/** Waits until the log of `node` has a line that ends so. */
function tells(node: VlotProcess, line: string): Promise<unknown> {
  const pattern = new RegExp(` \\. ${line}\n`);
  return until(`${node.name} tells "${line}"`, () => pattern.test(node.log));
}

scenario("loglevel debug tells of messages between nodes, without heartbeats and values", async (place) => {
  const flags = ["--follower-proxy", "yes", "--loglevel", "debug"];
  const cluster = await Cluster.form(place, 3, { flags });
  const [first, second, third] = cluster.nodes as [VlotProcess, VlotProcess, VlotProcess];
  const leaderId = await first.field("node_id");
  const followerId = await second.field("node_id");
  expect(await second.ask("SET", "key-of-a-client", "value-of-a-client")).toBe("OK");
  expect(await second.ask("GET", "key-of-a-client")).toBe("value-of-a-client");

  // A new member has none of the entries that the leader thinks it has.
  const rejection =
    "AppendEntriesResponse term 1, rejects entries after \\d+: its entry at that index differs or is missing, .*";
  await tells(first, `From node ${followerId}: ${rejection}`);
  await tells(first, `To node ${followerId}: AppendEntries term 1, entries 1 to \\d+ after 0@0, .*`);
  await tells(second, `To node ${leaderId}: 1 client command, request \\d+, \\d+ bytes`);
  await tells(second, `From node ${leaderId}: 1 response to clients, request \\d+, \\d+ bytes`);
  await tells(second, `From node ${leaderId}: read index \\d+@1 for request \\d+`);

  await first.kill();
  const leader = await cluster.leader();
  const voter = leader === second ? third : second;
  await tells(leader, "To node \\d+: RequestVote term \\d+, pre-vote, last entry \\d+@1");
  await tells(voter, "To node \\d+: RequestVoteResponse term \\d+, granted");
  for (const { log } of cluster.nodes) expect(log).not.toMatch(/heartbeat|keepalive|-of-a-client/);
});
