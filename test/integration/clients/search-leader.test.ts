// A query that takes longer than an election timeout does not cost the leader its leadership.

import { expect } from "bun:test";
import { Cluster } from "../../support/cluster.ts";
import { longest } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";

longest(scenario)("a query of four seconds ends at its limit, in the same term", async (place) => {
  const leader = await (await Cluster.form(place, 3)).leader();
  const client = await leader.connect();
  await client.ask("FT.CREATE", "i", "SCHEMA", "t", "TEXT");
  await client.pipeline(Array.from({ length: 20_000 }, (_, at) => ["HSET", `k${at}`, "t", `word${at}`]));
  const termOf = async () => /current_term:(\d+)/.exec(await client.ask("INFO", "raft"))[1];
  const term = await termOf();
  const reply = await client.ask("FT.SEARCH", "i", "%%%abcdefghi%%% ".repeat(10_000), "TIMEOUT", "4000");
  expect(reply).toStartWith("-Timeout limit was reached");
  expect(await client.ask("FT.SEARCH", "i", "*", "LIMIT", "0", "0")).toEqual([20_000]);
  expect(await termOf()).toBe(term);
});
