// Paths that drop large packets, and machines that get new addresses while their nodes run. The liveness mode has the plain cases.

import { describe, expect, test } from "bun:test";
import { long } from "../../support/long-tests.ts";
import { GatewayWorld } from "../gateways/gateway-world.ts";
import { numberMachines } from "../lasting/path-faults.ts";
import { doctor } from "../machines/operator-view.ts";
import { VirtualWorld } from "../world/virtual-world.ts";

const large = "x".repeat(5000);
const termOf = ({ process }) => process.node.member.raft.currentTerm;
const diagnosis = async (world, machine) =>
  (await doctor(world.whole, machine))
    .map(({ text, advice, command }) => `${text} ${advice} ${command}`)
    .join("\n");

function formed(options = {}, prepare = () => undefined) {
  const world = new GatewayWorld(options);
  prepare(world);
  const [shard] = world.form().shards;
  const { leader, machines } = shard;
  return {
    world,
    whole: world.whole,
    shard,
    leader,
    machines,
    followers: machines.filter((each) => each !== leader),
  };
}

function dropLargePackets({ network }, one, others, isOneWay = false) {
  for (const { name } of others) {
    network.limitPackets(one.name, name, 1400);
    if (!isOneWay) network.limitPackets(name, one.name, 1400);
  }
}

const withGateway = () => {
  const site = formed();
  const gateway = site.world.addGateway({ settings: { "leader-wait-timeout": "10000" } });
  const isRelayed = () =>
    site.world.talk(gateway).ask("INFO gateway")[0].includes("gateway_relayed_leaders:1");
  return { ...site, gateway, isRelayed };
};

const hostsOf = (shard) =>
  shard.leader?.process.node.member.members
    .map(({ host }) => host)
    .toSorted()
    .join();

const renumber = ({ network }, machines) => {
  for (const { name } of machines) network.renumber(name, `10.1.0.10${name.at(-1)}`);
};

const knowsMove = ({ leader }) =>
  [...(leader?.process.node.keyspace.shard.remoteShards.values() ?? [])].some(({ nodes }) =>
    nodes.some(({ address }) => address.startsWith("10.1.0.10")),
  );

const withCards = (world) => {
  const { cards } = world.whole.network;
  cards.isolated.add("10.9.0");
  for (const [at, { name }] of world.whole.machines.entries())
    cards.addresses.set(name, [`10.1.0.${at + 1}`, "10.9.0.15"]);
};

describe("a leader", () => {
  long(test)("whose entries are dropped steps down, and is not chosen again at once", async () => {
    const { world, whole, shard, leader, followers } = formed();
    dropLargePackets(whole, leader, followers);
    world.talk(leader).send(`SET k ${large}`);
    whole.runUntil("another leader", () => followers.includes(shard.leader), 4000);
    const next = shard.leader;
    whole.run(3000);
    const id = leader.process.node.member.id;
    expect(world.talk(next).ask(`RAFT.TRANSFER_LEADER ${id}`)[0]).toStartWith("-");
    expect(world.talk(next).ask(`SET k ${large}`)).toEqual(["OK"]);
    whole.run(4000);
    expect(shard.leader).toBe(next);
    for (const machine of shard.machines) {
      const said = await diagnosis(world, machine);
      expect(said).toContain("but large ones do not");
      expect(said).not.toMatch(/vlot remove|systemctl start/);
    }
    whole.network.heal();
    whole.run(35_000);
    expect(await diagnosis(world, leader)).toBe("");
    expect(world.talk(next).ask(`RAFT.TRANSFER_LEADER ${id}`)).toEqual(["OK"]);
  });

  test("stays and serves reads if the others could not elect one of themselves", () => {
    const { world, whole, leader, followers } = formed();
    const [reader, term] = [world.talk(leader, "SET k small"), termOf(leader)];
    followers[0].kill();
    dropLargePackets(whole, leader, followers);
    world.talk(leader).send(`SET k ${large}`);
    whole.run(6000);
    expect([termOf(leader), ...reader.ask("GET k")]).toEqual([term, "small"]);
  });

  test("stays while its entries cross thin lines, also if their connections break once", () => {
    const { world, whole, leader, followers } = formed();
    const [writer, term] = [world.talk(leader), termOf(leader)];
    for (const { name } of followers) whole.network.throttle(leader.name, name, 0.5);
    writer.send(`SET k ${"x".repeat(400_000)}`);
    whole.run(1000);
    const { member } = leader.process.node;
    for (const { process } of followers)
      leader.process.run(() => member.transport.dropBulkLink(process.node.member.id, "a reset"));
    whole.run(4000);
    expect(writer.takeReplies()).toEqual([]);
    expect([...writer.ask(), termOf(leader)]).toEqual(["OK", term]);
  });

  test("stays while the followers' disks are slow", () => {
    const { world, whole, leader, followers } = formed();
    const [writer, term] = [world.talk(leader), termOf(leader)];
    for (const machine of followers)
      machine.diskSpeed = { ...machine.diskSpeed, syncMsMin: 5000, backgroundMsMax: 5001, loopMsMax: 5001 };
    writer.send(`SET k ${"x".repeat(400_000)}`);
    whole.run(4000);
    expect(writer.takeReplies()).toEqual([]);
    expect([...writer.ask(), termOf(leader)]).toEqual(["OK", term]);
  });

  test("stays while the followers apply a long command", () => {
    const { world, leader, followers } = formed({ isWatched: false });
    const [writer, term] = [world.talk(leader), termOf(leader)];
    for (const { process } of followers) process.heartbeats.costs = { incr: 6000 };
    writer.ask("INCR n");
    world.whole.run(200);
    expect([...writer.ask(`SET k ${large}`), termOf(leader)]).toEqual(["OK", term]);
    expect(followers.map(({ process }) => process.heartbeats.runs)).toEqual([{ incr: 1 }, { incr: 1 }]);
  });
});

test("doctor tells when large packets are dropped only on its own way to the nodes", async () => {
  const { world, whole, leader, followers } = formed();
  whole.run(3000);
  dropLargePackets(whole, leader, followers);
  const said = await diagnosis(world, leader);
  expect(said).toContain("Small packets pass between this machine and");
  expect(said).not.toContain("vlot remove");
});

// In the other direction, a link would fail already at the leader's first view.
describe("a gateway whose large requests are dropped", () => {
  long(test)(
    "avoids a relay that drops large packets too, and returns to the direct link after its repair",
    () => {
      const { world, whole, leader, followers, gateway, isRelayed } = withGateway();
      for (const follower of followers) {
        dropLargePackets(whole, gateway, [leader, follower], true);
        const client = world.talk(gateway, "DEL k");
        expect(client.ask(`APPEND k ${large}`, "GET k")).toEqual(["5000", large]);
        expect(isRelayed()).toBe(true);
        whole.network.heal();
        whole.run(10_000);
        expect(isRelayed()).toBe(false);
      }
    },
  );

  test("serves small commands on its direct link when no relay is left", () => {
    const { world, whole, leader, followers, gateway, isRelayed } = withGateway();
    dropLargePackets(whole, gateway, [leader], true);
    const client = world.talk(gateway, `SET k ${large}`);
    expect(isRelayed()).toBe(true);
    world.cut(gateway, followers);
    expect(client.ask("INCR n")).toEqual(["1"]);
  });
});

describe("running machines with new addresses", () => {
  const settings = { "protected-mode": "no" };

  test("are listed there, and a copy of one is still refused", async () => {
    const { world, whole, shard, machines } = formed({ settings, isWatched: false }, numberMachines);
    renumber(whole, machines.slice(0, 2));
    whole.runUntil("the moves", () => hostsOf(shard) === "10.1.0.101,10.1.0.102,10.1.0.3");
    whole.run(1000);
    whole.network.renumber("copy", "10.1.0.1");
    const errors = [];
    const failed = (_, { code }) => errors.push(code);
    const outside = new VirtualWorld({
      seed: 1,
      machines: 0,
      within: { world: whole, prefix: "" },
      settings,
      failed,
    });
    const copy = outside.newMachine({ name: "copy" });
    copy.putBack(machines[0].disk);
    copy.start();
    whole.run(3000);
    expect([...errors, hostsOf(shard)]).toEqual(["NODE_COPIED", "10.1.0.101,10.1.0.102,10.1.0.3"]);
    expect(await diagnosis(world, shard.leader)).toBe("");
  });

  test("find each other through the only member that has stayed, although it cannot be elected", () => {
    const { world, whole, shard, leader, followers } = formed({ settings, machines: 5 }, numberMachines);
    const [kept, ...others] = followers;
    const heal = world.cut(kept, [leader]);
    world.talk(leader, "INCR n");
    whole.run(50);
    renumber(whole, [leader, ...others]);
    heal();
    whole.run(1000);
    const isListed = () => hostsOf(shard)?.match(/\.10\d/g)?.length === 4;
    whole.runUntil("the moves", isListed, 4000);
  });

  // The moves race with an election. Either of the two may win it, and the leader's move may be rolled back.
  test.each([4, 5, 6, 7])("are found by a leader that has moved too, with seed %d", (seed) => {
    const { world, whole, shard, leader, followers } = formed(
      { seed, settings, hasWitness: true },
      numberMachines,
    );
    const mover = followers.find(({ isWitness }) => !isWitness);
    renumber(whole, [mover]);
    whole.run(50 * seed);
    world.talk(leader, "INCR n");
    renumber(whole, [leader]);
    whole.runUntil("the moves", () => hostsOf(shard) === "10.1.0.101,10.1.0.102,10.1.0.3", 4000);
  });

  test.each([
    ["its leader's", false, {}],
    ["all but its witness's", true, {}],
    ["all but its witness's, with standalone yes", true, { standalone: "yes" }],
    ["all but its witness's, in follower-mode standalone", true, { "follower-mode": "standalone" }],
  ])("are told to another shard that has changed addresses too: %s", (_, hasWitness, more) => {
    const options = {
      shards: 2,
      hasWitness,
      settings: { ...settings, ...more, "proxy-response-timeout": "10000" },
    };
    const world = new GatewayWorld(options);
    numberMachines(world);
    const { shards, whole } = world.form();
    whole.run(1000);
    const moved = shards.flatMap(({ leader, machines }) => (hasWitness ? machines.slice(0, 2) : leader));
    for (const [at, { name }] of moved.entries()) whole.network.renumber(name, `10.1.0.10${at}`);
    whole.runUntil("the gossip", () => shards.every(knowsMove), 6000);
  });

  test("find each other by the names in join if all have moved", () => {
    const { whole, shard, machines } = formed({ settings }, numberMachines);
    for (const machine of machines) {
      machine.kill();
      machine.reconfigure({ join: "an1:6379,an2:6379,an3:6379" });
      machine.start();
    }
    whole.run(3000);
    renumber(whole, machines);
    whole.runUntil("the moves", () => hostsOf(shard) === "10.1.0.101,10.1.0.102,10.1.0.103");
  });

  test("are told by doctor what to do if all have moved, and join has no names", async () => {
    const { world, whole, machines } = formed({ settings }, numberMachines);
    renumber(whole, machines);
    whole.run(4000);
    expect(await diagnosis(world, machines[0])).toMatch(
      /10.1.0.1:6379, which its machine no longer has.*--join/,
    );
  });

  test("keep an address in addr, and doctor does not advise to start or remove them", async () => {
    const { world, whole, shard, machines } = formed({ settings }, numberMachines);
    for (const [at, machine] of machines.entries()) {
      machine.kill();
      machine.reconfigure({ addr: `10.1.0.${at + 1}:6379` });
      machine.start();
    }
    shard.settle();
    for (const machine of machines.slice(0, 2)) {
      renumber(whole, [machine]);
      whole.run(5000);
      const said = await diagnosis(world, machines[2]);
      expect(said).toContain(
        `runs, and connects from ${whole.network.addressOf(machine.name)}, but is not reached`,
      );
      expect(said).not.toMatch(/vlot remove|systemctl start|Start 10/);
    }
  });

  test("a member announces its new address also on a link that it is just opening", () => {
    const { whole, shard, leader, followers } = formed({ settings }, withCards);
    const { name, process } = followers[0];
    const { relocation, transport } = process.node.member;
    whole.network.cards.addresses.get(name).push("10.1.0.100");
    whole.network.latencyMs = 10;
    process.run(() => transport.reopenLinks("a reset"));
    const leaderId = leader.process.node.member.id;
    while (transport.statistics(leaderId).state !== "connecting") whole.run(1);
    process.run(() => relocation.moveTo("10.1.0.100"));
    whole.runUntil("the move", () => hostsOf(shard)?.includes("10.1.0.100"), 2000);
  });

  test("a single node waits for a new address, and does not take that of another card", () => {
    const { whole, shard, leader } = formed({ settings, machines: 1 }, withCards);
    const addresses = whole.network.cards.addresses.get(leader.name);
    addresses.shift();
    whole.run(12_000);
    expect(hostsOf(shard)).toBe("10.1.0.1");
    addresses.push("10.1.0.101");
    whole.runUntil("the move", () => hostsOf(shard) === "10.1.0.101");
  });

  test("a member takes the address that leads to the others, and not its machine's first", () => {
    const { whole, shard, machines } = formed({ settings }, withCards);
    // The first node's move changes the membership while the second has lost its address too.
    for (const [at, { name }] of machines.slice(0, 2).entries()) {
      whole.network.cards.addresses.get(name).splice(0, 2, "10.9.0.15", `10.1.0.10${at + 1}`);
      whole.run(1000);
    }
    whole.runUntil("the moves", () => hostsOf(shard) === "10.1.0.101,10.1.0.102,10.1.0.3");
  });
});

test("doctor names a link that stays down, and not one that has just been lost", async () => {
  const { followers, leader, whole, world } = formed();
  const [follower] = followers;
  whole.run(4000);
  world.cut(leader, [follower]);
  const isLinked = () => leader.process.node.raftStatus().peers.every(({ state }) => state === "connected");
  whole.runUntil("the link is lost", () => !isLinked(), 30_000);
  expect(await diagnosis(world, leader)).not.toContain("no link to each other");
  whole.run(2100);
  expect(await diagnosis(world, leader)).toContain("no link to each other");
});
