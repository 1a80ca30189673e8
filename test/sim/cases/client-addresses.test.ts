// The cluster-announce-client-* options: every node shows clients what the others announce, while nodes go on using their own addresses.

import { expect, test } from "bun:test";
import { keySlot } from "../../../src/base/key-slot.ts";
import { featureLevel } from "../../../src/base/version.ts";
import { addressFor } from "../../../src/shard-state/client-address.ts";
import { VirtualWorld } from "../world/virtual-world.ts";
import { Talk } from "./talk.ts";
import { toolClientName } from "../../../src/base/tool-client-name.ts";

const announce = (last: number): string =>
  `CONFIG SET cluster-announce-client-ipv4 203.0.113.${last} cluster-announce-client-port 700${last}`;

test("the address follows the connection", () => {
  const own = { host: "n1", port: 6379, tlsPort: 6380 };
  const announced = { ipv4: "203.0.113.1", ipv6: "2001:db8::1", port: 7000, tlsPort: 7443 };
  expect(addressFor({ ipVersion: 4 }, own, announced)).toEqual({
    host: "203.0.113.1",
    port: 7000,
    tlsPort: 7443,
  });
  expect(addressFor({ ipVersion: 6, isEncrypted: true }, own, announced)).toEqual({
    host: "2001:db8::1",
    port: 7443,
    tlsPort: 7443,
  });
  expect(addressFor({ ipVersion: 6 }, own, { ...announced, ipv6: "", port: 0 })).toMatchObject({
    host: "n1",
    port: 6379,
  });
  expect(addressFor({ ipVersion: 4 }, { ...own, tlsPort: 0 }, announced).tlsPort).toBe(0);
  expect(addressFor({ isEncrypted: true }, own, announced)).toEqual({ ...own, port: 6380 });
});

test.each([featureLevel - 1, featureLevel])(
  "at feature level %d clients are shown what the nodes announce",
  (level) => {
    const world = new VirtualWorld({ seed: 5, machines: 3 });
    world.machine("n1").featureLevel = level;
    world.formCluster();
    const [leader, follower] = [new Talk(world, "n1"), new Talk(world, "n2")];
    const subscriber = new Talk(world, "n2", "HELLO 3");
    subscriber.send("SUBSCRIBE +switch-master");
    leader.ask(announce(1));
    follower.ask(announce(2));
    world.run(500);
    expect(follower.ask("GET k")).toEqual([`-MOVED ${keySlot("k")} 203.0.113.1:7001`]);
    expect(follower.ask("SENTINEL get-master-addr-by-name mymaster")).toEqual(["[203.0.113.1, 7001]"]);
    expect(follower.ask("ROLE")[0]).toStartWith("[slave, 203.0.113.1, 7001,");
    expect(follower.ask("INFO replication")[0]).toContain("master_host:203.0.113.1\r\nmaster_port:7001\r\n");
    expect(leader.ask("INFO replication")[0]).toMatch(
      /ip=203.0.113.2,port=7002,state=online,offset=\d+,lag=0/,
    );
    for (const talk of [leader, follower]) {
      const [slots, shards, nodes] = talk.ask("CLUSTER SLOTS", "CLUSTER SHARDS", "CLUSTER NODES");
      expect(slots).toMatch(/203.0.113.1, 7001,.*203.0.113.2, 7002,.*n3, 6379,/);
      expect(shards).toContain("port, 7002, ip, 203.0.113.2, endpoint, 203.0.113.2");
      expect(nodes).toContain(" 203.0.113.1:7001@6379 ");
    }
    expect(new Talk(world, "n2", `CLIENT SETNAME ${toolClientName}`).ask("CLUSTER SHARDS")[0]).not.toContain(
      "203.0",
    );

    // A new node is redirected to the leader's own address.
    const added = world.addMachine();
    added.start();
    world.expectCall(added.name, ["RAFT.CLUSTER", "JOIN", "n2:6379"], /^OK$/);
    world.settle();
    subscriber.takePushes();
    new Talk(world, "n2").ask("CLUSTER FAILOVER");
    world.settle();
    expect(subscriber.takePushes().at(-1)).toEndWith("mymaster 203.0.113.1 7001 203.0.113.2 7002]");
    // The option was not persisted.
    world.machine("n2").kill();
    world.machine("n2").start();
    world.settle();
    world.run(500);
    expect(leader.ask("CLUSTER NODES")[0]).toContain(" n2:6379@6379 ");
  },
);
