// `follower-mode standalone` on the built executable: libraries that know only one Redis, on every node, while the leader is killed.

import { expect } from "bun:test";
import { chatServer } from "../../applications/chat-server.ts";
import { count } from "../../applications/clients/client-drill.ts";
import { plainClients } from "../../applications/clients/plain-clients.ts";
import { JobQueue } from "../../applications/job-queue.ts";
import { Cluster } from "../../support/cluster.ts";
import { long } from "../../support/long-tests.ts";
import { runVlot } from "../../support/run-vlot.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

const flags = ["--follower-mode", "standalone"];
const channel = "socket.io-request#/#";

/** Counts by commands, scripts and transactions in turn. */
function countWith(client) {
  const ways = [client.command, client.script, client.transaction];
  let turn = 0;
  return count({ ...client, increment: async (key) => Number(await ways[turn++ % ways.length](key)) });
}

async function startOn(place, node) {
  const clients = await plainClients(node.port);
  for (const client of clients) place.atEnd(() => client.close());
  return { node, counters: clients.map(countWith), chat: await chatServer(node.port) };
}

async function expectChat(users, text) {
  // Each node learns of the other nodes' subscribers by itself, and Socket.IO waits for as many answers as its node counts.
  for (const { node } of users)
    await until(
      "all subscribers to count",
      async () => (await node.ask("PUBSUB", "NUMSUB", channel))[1] === 3,
    );
  for (const { chat } of users) expect(await chat.socketCount()).toBe(3);
  users[0].chat.broadcast(text);
  await until("the broadcast", () => users.every(({ chat }) => chat.received.includes(text)));
}

long(scenario)(
  "plain clients work on every node, and those of followers miss nothing when the leader dies",
  async (place) => {
    const cluster = await Cluster.form(place, 3, { flags });
    const leader = await cluster.leader();
    const users = await Promise.all(cluster.nodes.map((node) => startOn(place, node)));
    const survivors = users.filter(({ node }) => node !== leader);
    const queues = survivors.map(
      ({ node: { port } }) => new JobQueue({ name: `port ${port}`, connection: { host: "127.0.0.1", port } }),
    );
    const allWork = async (those) => {
      const pulses = [...those.flatMap(({ counters }) => counters), ...queues].map(({ pulse }) => pulse);
      const before = pulses.map((pulse) => pulse.count);
      await until("all to work", () => pulses.every((pulse, at) => pulse.count > before[at] + 2));
    };
    await allWork(users);
    await expectChat(users, "before");

    await leader.kill();
    await allWork(survivors);
    const [{ node: survivor, chat }] = survivors;
    await until(
      "the dead node's subscriber to stop counting",
      async () => (await survivor.ask("PUBSUB", "NUMSUB", channel))[1] === 2,
    );
    expect(await chat.socketCount()).toBe(2);

    await leader.start();
    await allWork(users);
    await expectChat(users, "after");

    for (const { counters } of users) await Promise.all(counters.map((counter) => counter.end()));
    await Promise.all([...queues.map((queue) => queue.finish()), ...users.map((user) => user.chat.close())]);
    expect(survivors.flatMap(({ counters }) => counters.flatMap(({ failures }) => failures))).toEqual([]);
    expect(queues.map(({ shift }) => shift.problems)).toEqual(["", ""]);
    const failures = users.flatMap(({ counters }) => counters.flatMap((counter) => counter.failures));
    expect(failures.filter((text) => /MOVED|READONLY/.test(text))).toEqual([]);
  },
);

scenario("vlot doctor and the log point plain clients of a follower to standalone mode", async (place) => {
  const cluster = await Cluster.form(place, 2);
  const [follower] = cluster.others(await cluster.leader());
  for (let left = 20; left > 0; left--) expect(await follower.ask("GET", "k")).toStartWith("-MOVED ");
  const { output } = await runVlot(place, ["doctor", follower.address]);
  expect(output).toContain("CONFIG SET follower-mode standalone");
  expect(follower.log).toContain("set follower-mode standalone on all nodes");
});
