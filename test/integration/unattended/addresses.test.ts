// The addresses that nodes announce on real machines: after a first start in protected mode, and with two network cards.

import { expect } from "bun:test";
import { executableOf, vlotExecutable } from "../../support/executable.ts";
import { hasCommit, releasedCommits } from "../../support/history.ts";
import { Lan, lanScenario } from "../../support/lan.ts";
import { long, longest } from "../../support/long-tests.ts";
import { until } from "../../support/until.ts";

const env = { VLOT_REQUIREPASS: "secret", VLOT_CLUSTER_PASSWORD: "another" };

const serve = (machine, flags, options = {}) =>
  machine.serve(["--dir", machine.name, "--bind", "*", "--standalone", "yes", ...flags], { env, ...options });

const vlot = (machine, name, ...flags) => machine.vlot([name, "127.0.0.1:6379", ...flags], env);

async function stop({ child }) {
  child.kill("SIGTERM");
  await child.exited;
}

async function write(server) {
  const client = await server.connect();
  await client.ask("AUTH", "secret");
  const reply = await client.ask("SET", "k", "v");
  client.close();
  return reply;
}

async function untilDoctorSays(servers, pattern) {
  for (const { machine } of servers)
    await until(`the doctor on ${machine.name} to say ${pattern}`, async () =>
      pattern.test((await vlot(machine, "doctor")).output),
    );
}

/** Each node is asked at its address in `hosts`, so that it is shown as the others list it. */
async function expectHealthy(servers, hosts) {
  for (const [at, server] of servers.entries()) {
    const { nodes } = await until(`three voters, as ${server.machine.name} sees it`, async () => {
      const { status, output } = await server.machine.vlot(["status", `${hosts[at]}:6379`, "--json"], env);
      return (
        status === 0 &&
        JSON.parse(output).nodes.filter(({ isVoter }) => isVoter).length === 3 &&
        JSON.parse(output)
      );
    });
    expect(nodes.map(({ address }) => address).toSorted()).toEqual(hosts.map((host) => `${host}:6379`));
    expect(await write(server)).toBe("OK");
  }
}

long(lanScenario)(
  "a node that was bootstrapped without a password leaves 127.0.0.1 for other machines",
  async (place) => {
    const { machines } = await Lan.make(place, 3);
    const [one, two, three] = machines;
    // The released build cannot be asked whether it reaches a node.
    const executable = hasCommit(releasedCommits.level17)
      ? executableOf(releasedCommits.level17)
      : vlotExecutable();
    const init = ["--init", "--max-feature-level", "17"];
    const unprotected = await serve(one, init, { env: {} });
    await until("a cluster", () => unprotected.log().includes("at 127.0.0.1:6379"));
    await stop(unprotected);

    const fixed = await serve(one, [...init, "--addr", "127.0.0.1:6379"]);
    const second = await serve(two, ["--join", one.address], { executable });
    await untilDoctorSays([fixed, second], /does not reach node \d+ at 127.0.0.1:6379 \(a loopback address/);
    expect((await vlot(two, "status")).status).toBe(1);
    await stop(fixed);

    const first = await serve(one, init);
    await until("the second node to join", () => second.log().includes("Joined cluster"));
    const third = await serve(three, ["--join", one.address]);
    await expectHealthy(
      [first, second, third],
      machines.map(({ host }) => host),
    );
  },
);

longest(lanScenario)(
  "nodes whose first cards have the same address announce their second ones",
  async (place) => {
    const lan = await Lan.make(place, 3);
    const hosts = ["10.2.0.1", "10.2.0.2", "10.2.0.3"];
    for (const [at, machine] of lan.machines.entries()) {
      lan.addCard(machine, "eth1", hosts[at]);
      lan.switchboard.run(`ip link set ${machine.name}eth0 nomaster`);
      machine.net.run("ip address flush dev eth0");
      machine.net.run("ip address add 10.0.2.15/24 dev eth0");
    }
    const flags = ["--bootstrap-expect", "3", "--join", hosts.join()];
    const [one, ...others] = lan.machines;

    // The first node bootstraps the cluster, and the others cannot join it.
    const fixed = await serve(one, [...flags, "--addr", "10.0.2.15:6379"]);
    const joining = await Promise.all(others.map((machine) => serve(machine, flags)));
    await untilDoctorSays([fixed, ...joining], /does not reach node \d+ at 10.0.2.15:6379/);
    await untilDoctorSays([fixed], /The bootstrap is not complete: 1 of the 3/);
    expect(String(await write(fixed))).toContain("LOADING Too few of the nodes of bootstrap-expect");
    expect((await vlot(one, "wait", "--timeout", "1")).status).toBe(1);
    expect((await vlot(one, "status")).status).toBe(1);
    await stop(fixed);

    const first = await serve(one, flags);
    expect((await vlot(one, "wait")).status).toBe(0);
    await expectHealthy([first, ...joining], hosts);
  },
);
