import { expect, test } from "bun:test";
import { Config } from "../../src/config/config.ts";
import { SentinelEvents } from "../../src/server/messaging/sentinel-events.ts";
import { FakeCluster, viewOf } from "./fake-cluster.ts";

function watching(): { cluster: FakeCluster; news: SentinelEvents; heard: () => string[] } {
  const cluster = new FakeCluster();
  const messages: string[] = [];
  const news = new SentinelEvents({
    config: new Config(),
    cluster,
    publish: (channel, messageFor) => void messages.push(`${channel} ${messageFor({})}`),
  });
  cluster.members = [viewOf(8, 6380, { leader: true }), viewOf(7, 6379, { myself: true }), viewOf(9, 6381)];
  news.poll();
  messages.length = 0;
  return {
    cluster,
    news,
    heard: () => {
      news.poll();
      return messages.splice(0);
    },
  };
}

const clusterId = new FakeCluster().clusterId;

test("nothing is told while nothing changes", () => {
  expect(watching().heard()).toEqual([]);
});

test("a leader that dies is down, and another one is a switch with new replicas", () => {
  const { cluster, heard } = watching();
  cluster.lastLeaderId = 8;
  cluster.members = [
    viewOf(7, 6379, { myself: true }),
    viewOf(8, 6380, { connected: false }),
    viewOf(9, 6381),
  ];
  expect(heard()).toEqual([
    "+sdown master mymaster 127.0.0.1 6380",
    `+sdown sentinel ${clusterId}00000008 127.0.0.1 6380 @ mymaster 127.0.0.1 6380`,
  ]);
  cluster.members = [
    viewOf(9, 6381, { leader: true }),
    viewOf(7, 6379, { myself: true }),
    viewOf(8, 6380, { connected: false }),
  ];
  expect(heard()).toEqual([
    "+switch-master mymaster 127.0.0.1 6380 127.0.0.1 6381",
    "+slave slave 127.0.0.1:6379 127.0.0.1 6379 @ mymaster 127.0.0.1 6381",
    "+slave slave 127.0.0.1:6380 127.0.0.1 6380 @ mymaster 127.0.0.1 6381",
    "+sdown slave 127.0.0.1:6380 127.0.0.1 6380 @ mymaster 127.0.0.1 6381",
  ]);
});

test("a leader that is found again was down only", () => {
  const { cluster, heard } = watching();
  const { members } = cluster;
  cluster.lastLeaderId = 8;
  cluster.members = members.map((node) => ({ ...node, leader: false }));
  expect(heard()).toEqual(["+sdown master mymaster 127.0.0.1 6380"]);
  cluster.members = members;
  expect(heard()).toEqual(["-sdown master mymaster 127.0.0.1 6380"]);
});

test("a node that joins is a replica and a Sentinel", () => {
  const { cluster, heard } = watching();
  cluster.members.push(viewOf(10, 6382));
  expect(heard()).toEqual([
    "+slave slave 127.0.0.1:6382 127.0.0.1 6382 @ mymaster 127.0.0.1 6380",
    `+sentinel sentinel ${clusterId}0000000a 127.0.0.1 6382 @ mymaster 127.0.0.1 6380`,
  ]);
});

test("messages come with the names by which clients have asked, the last sixteen", () => {
  const { cluster, news, heard } = watching();
  for (let count = 1; count <= 20; count++) news.addName(`name${count}`);
  cluster.members = [viewOf(9, 6381, { leader: true }), viewOf(7, 6379, { myself: true })];
  const switches = heard().filter((message) => message.startsWith("+switch-master"));
  expect(switches.map((message) => message.split(" ")[1])).toEqual(
    Array.from({ length: 16 }, (_, at) => `name${at + 5}`),
  );
});
