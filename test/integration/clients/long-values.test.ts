// The long value of a SET stays bytes on a leader. Whatever shows, queues or passes on the command must still get all of it.

import { expect } from "bun:test";
import { Cluster } from "../../support/cluster.ts";
import { scenario } from "../../support/scenario.ts";

const valueOf = (number) => `${number}:`.padEnd(9000, "v");

scenario(
  "long values in logs, transactions, through a follower and across a leader change",
  async (place) => {
    const cluster = await Cluster.form(place, 2, { flags: ["--follower-mode", "proxy"], password: "secret" });
    const [leader, follower] = cluster.nodes;
    const [client, monitor, proxied] = await Promise.all(
      [leader, leader, follower].map((node) => node.connect()),
    );

    await client.ask("CONFIG", "SET", "commandlog-request-larger-than", "9000");
    await client.ask("SET", "large", valueOf(1));
    const [large] = await client.ask("COMMANDLOG", "GET", "1", "LARGE-REQUEST");
    expect([large[2], large[3][2]]).toEqual([9033, `${valueOf(1).slice(0, 128)}... (8872 more bytes)`]);
    await client.ask("CONFIG", "SET", "commandlog-request-larger-than", "-1", "slowlog-log-slower-than", "0");
    await client.ask("SETEX", "slow", "100", valueOf(2));
    expect((await client.ask("SLOWLOG", "GET", "1"))[0][3][3]).toStartWith("2:vvv");
    await client.ask("CONFIG", "SET", "slowlog-log-slower-than", "-1");
    await monitor.ask("MONITOR");
    const shown = monitor.next();
    await client.ask("SET", "shown", valueOf(3));
    expect(JSON.stringify(await shown)).toContain(valueOf(3));
    monitor.close();

    await client.askAll([["MULTI"], ["SET", "queued", valueOf(4)], ["EXEC"]]);
    await proxied.ask("SET", "proxied", valueOf(5));
    const names = ["large", "slow", "shown", "queued", "proxied"];
    expect(await proxied.ask("MGET", ...names)).toEqual([1, 2, 3, 4, 5].map(valueOf));

    const numbers = Array.from({ length: 600 }, (_, at) => at);
    const written = client.askAll(numbers.map((at) => ["SET", `key${at}`, valueOf(at)]));
    const replies = await Promise.all([leader.ask("RAFT.TRANSFER_LEADER"), written]);
    expect(new Set(replies.flat())).toEqual(new Set(["OK"]));
    expect(await proxied.ask("MGET", ...numbers.map((at) => `key${at}`))).toEqual(numbers.map(valueOf));
    expect(new Set(await cluster.digests()).size).toBe(1);
  },
);
