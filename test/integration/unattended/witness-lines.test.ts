// A witness on a real link that is slow or stays cut, and what `vlot doctor` says about it on each node.

import { expect } from "bun:test";
import { Lan, lanScenario } from "../../support/lan.ts";
import { long, longest } from "../../support/long-tests.ts";
import { until } from "../../support/until.ts";

/** Two data nodes and a witness. */
async function startSite(place, flags = []) {
  const lan = await Lan.make(place, 3);
  const join = lan.machines.map(({ address }) => address).join();
  const start = (machine) =>
    machine.serve([
      ...["--dir", machine.name, "--bootstrap-expect", "3", "--join", join, "--protected-mode", "no"],
      ...(machine.name === "m3" ? ["--role", "witness", ...flags] : flags),
    ]);
  const nodes = await Promise.all(lan.machines.map(start));
  const witness = nodes[2];
  const leader = await until("a data node that leads three voters", async () => {
    const infos = await Promise.all(nodes.map(infoOf));
    const at = infos.findIndex((info) => info.includes("role:leader"));
    return infos.every((info) => info.includes("num_voting_nodes:3")) && at < 2 && nodes[at];
  });
  return { lan, start, leader, follower: nodes.find((node) => node !== leader), witness };
}

async function ask(server, ...args) {
  const client = await server.connect();
  const reply = await client.ask(...args);
  client.close();
  return reply;
}

const infoOf = (server) => ask(server, "INFO", "raft");

async function write(server, count) {
  const client = await server.connect();
  for (let at = 0; at < count; at++)
    expect(await client.ask("SET", `k${at}`, "x".repeat(100_000))).toBe("OK");
}

async function kill({ child }) {
  child.kill("SIGKILL");
  await child.exited;
}

async function untilDoctorSays(servers, pattern) {
  for (const { machine } of servers)
    await until(`the doctor on ${machine.name} to say ${pattern}`, async () => {
      const { output } = await machine.vlot(["doctor", machine.address]);
      return pattern.test(output.replaceAll(/\s+/g, " "));
    });
}

for (const lost of ["follower", "leader"])
  long(lanScenario)(`a witness at 4 Mbit/s skips 30 MB, and then the ${lost} fails`, async (place) => {
    const site = await startSite(place);
    const { follower, lan, leader, witness } = site;
    lan.throttle(witness.machine, 4);
    await write(leader, 300);
    await untilDoctorSays([leader, follower, witness], /a failover would be slow/);
    await kill(site[lost]);
    const survivor = lost === "leader" ? follower : leader;
    await until("a write", async () => (await ask(survivor, "SET", "after", "1")) === "OK");
    expect(await ask(survivor, "DBSIZE")).toBe(301);
    expect(witness.machine.receivedBytes).toBeLessThan(10_000_000);
  });

longest(lanScenario)("a witness steps down for a data node that it cannot reach", async (place) => {
  const { follower, lan, leader, start, witness } = await startSite(place, ["--witness-log-size", "1mb"]);
  await kill(follower);
  await write(leader, 100);
  await until("dropped entries", async () => (await infoOf(witness)).includes("dropped_for_nodes"));
  await kill(leader);
  const behind = await start(follower.machine);
  await until("the witness to lead", async () => (await infoOf(witness)).includes("role:leader"));
  await untilDoctorSays([behind, witness], /the cluster waits for node/);
  lan.cut(leader.machine, witness.machine);
  const complete = await start(leader.machine);
  await until("all writes", async () => (await ask(complete, "DBSIZE")) === 100);
  expect(await ask(complete, "SET", "after", "1")).toBe("OK");
  await untilDoctorSays([complete, behind, witness], /both run, but have no link to each other/);
});
