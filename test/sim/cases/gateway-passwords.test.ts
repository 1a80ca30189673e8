// A gateway's clients log in with the requirepass that most voters have, whichever node leads.

import { expect, test } from "bun:test";
import { agreedPasswords } from "../../../src/node/agreement/voter-passwords.ts";
import { errors } from "../../../src/resp/errors.ts";
import { GatewayWorld } from "../gateways/gateway-world.ts";

const guarded = [`-${errors.noAuth}`, `-${errors.wrongPass}`, "OK", "v"];

/** `passwords` are those of the machines n1, n2 and n3 of each shard. */
function cluster(passwords, more = {}) {
  const world = new GatewayWorld({
    settings: { "cluster-user": "node", "cluster-password": "c" },
    ...more,
  }).form();
  const { whole } = world;
  world.talk(
    world.shards[0].leader,
    "SET k v",
    "ACL SETUSER gw on >gw +raft.gateway",
    "ACL SETUSER boss on >b +@all",
  );
  if (world.shards.length > 1) world.migrate("k", 1);
  for (const shard of world.shards) {
    for (const [at, machine] of shard.machines.entries()) {
      machine.kill();
      machine.reconfigure({ requirepass: passwords[at] });
    }
    shard.settle();
  }
  const gateway = world.addGateway({ settings: { "gateway-user": "gw", "gateway-password": "gw" } });
  const lead = (at) => {
    for (const shard of world.shards) {
      const wanted = shard.machines[at];
      whole.runUntil("a leader", () => shard.leader?.process.node.disposition === "serve");
      world.talk(shard.leader, "AUTH boss b", `RAFT.TRANSFER_LEADER ${wanted.process.node.member.id}`);
      whole.runUntil(`${wanted.name} leads`, () => shard.leader === wanted);
    }
    whole.run(100);
  };
  const attempt = (wrong) => world.talk(gateway).ask("GET k", `AUTH ${wrong}`, "AUTH secret", "GET k");
  return { attempt, gateway, lead, whole, world };
}

for (const odd of ["", "secert"])
  for (const more of [{}, { shards: 2 }, { hasWitness: true }])
    test(`a leader with the password '${odd}' changes nothing, with ${JSON.stringify(more)}`, () => {
      const { attempt, gateway, lead, world } = cluster(["secret", odd, "secret"], more);
      lead(0);
      const application = world.talk(gateway, "AUTH secret");
      lead(1);
      expect(attempt("secert")).toEqual(guarded);
      for (const { machines } of world.shards) machines[0].kill();
      expect(attempt("secert")).toEqual(guarded);
      expect(application.ask("GET k")).toEqual(["v"]);
    });

for (const odd of ["", "secert"])
  test(`the password stays in force when a node with '${odd}' restarts and leads while another is down`, () => {
    const { attempt, lead, whole } = cluster(["secret", odd, "secret"]);
    for (const machine of whole.machines) machine.kill();
    for (const machine of whole.machines.slice(1)) machine.start();
    lead(1);
    expect(attempt("other")).toEqual(guarded);
  });

test("one node's password locks no client of a gateway out", () => {
  const { gateway, lead, world } = cluster(["", "secret", ""]);
  lead(1);
  expect(world.talk(gateway).ask("GET k")).toEqual(["v"]);
});

test("a password that is reloaded on most nodes applies without an election", () => {
  const { attempt, lead, whole } = cluster(["old", "old", "old"]);
  lead(0);
  for (const { process } of whole.machines.slice(1))
    process.run(() => process.config.reload(new Map([["requirepass", "secret"]])));
  whole.run(50);
  expect(attempt("old")).toEqual(guarded);
});

test.each([
  ["aab", "a"],
  ["ab?", "ab"],
  ["a-?", "a"],
  ["a--", ""],
  ["a--??", "a"],
  ["ab--", "ab"],
  ["aaab?", "a"],
  ["-??", ""],
])("agreedPasswords() of %s, where - is none and ? unknown, are '%s'", (voters, valid) => {
  const hashes = Array.from(voters, (each) => (each === "?" ? undefined : each.replace("-", "")));
  expect(agreedPasswords(hashes).join("")).toBe(valid);
});
