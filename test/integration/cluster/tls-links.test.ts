// Links between nodes that are encrypted, on the built executable: who gets one, who does not, and how a running cluster comes to them.

import { expect } from "bun:test";
import { TestAuthority } from "../../support/certificates.ts";
import { Cluster } from "../../support/cluster.ts";
import { CounterLoad } from "../../support/counter-load.ts";
import { freePortRow, freePorts } from "../../support/free-ports.ts";
import { long } from "../../support/long-tests.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import { VlotProcess } from "../../support/vlot-process.ts";
import { Wiretap } from "../../support/wiretap.ts";

/** Each of three nodes keeps three links to each of the others, and where they are encrypted one more for its second thread. */
const linksOfThree = 24;

/** Nobody may get in for that. */
const careless = (): Record<string, string> => ({ NODE_TLS_REJECT_UNAUTHORIZED: "0" });

/** What a new node with such flags says in the end when it wants to join. */
async function joinWith(
  place: Place,
  name: string,
  to: VlotProcess,
  flags: readonly string[],
): Promise<string> {
  const [port = 0] = freePorts(1);
  const node = new VlotProcess(place, { name, port, flags, env: careless() });
  await node.start();
  const answer = await node.ask("RAFT.CLUSTER", "JOIN", to.address);
  return answer === "OK" ? answer : (node.log.trimEnd().split("\n").at(-1) ?? "");
}

scenario("nodes with certificates of one authority get links, and nobody else", async (place) => {
  const authority = new TestAuthority(place);
  const encrypted = ["--tls-cluster", "yes"];
  const wiretap = new Wiretap(place);
  const flags = [...authority.flags(), ...encrypted];
  const cluster = await Cluster.form(place, 3, { flags, envOf: careless, network: wiretap });
  const leader = await cluster.leader();
  expect(await leader.ask("SET", "key", "value")).toBe("OK");
  await until("all links", () => wiretap.count("encrypted") === linksOfThree);
  expect(wiretap.count("plain")).toBe(0);
  const [clusterId = "", id = ""] = [await leader.field("dbid"), await leader.field("node_id")];
  const refused = /^-ERR tls-cluster: this node accepts peer connections only over TLS/;
  expect(await leader.ask("RAFT.PEER", "6", clusterId, "77", id, "control")).toMatch(refused);

  const rogue = new TestAuthority(place, "rogue");
  const ofRogue = [...rogue.flags(), ...encrypted];
  expect(await joinWith(place, "x1", leader, ofRogue)).toContain(
    "the remote certificate is not signed by a trusted CA",
  );
  // One that trusts everybody is not trusted for it.
  const trusting = [...ofRogue, "--tls-ca-cert-file", authority.ca, "--join-timeout", "500"];
  expect(await joinWith(place, "x2", leader, trusting)).toContain("connection closed");
  expect(await joinWith(place, "x3", leader, [])).toContain(
    "this node accepts peer connections only over TLS",
  );
  expect(await leader.field("num_nodes")).toBe("3");
  expect(leader.log).toMatch(
    /Encrypted connection from .* ended: the remote certificate is not signed by a trusted CA/,
  );
});

scenario("a certificate for another host makes no link", async (place) => {
  const authority = new TestAuthority(place);
  const flags = [...authority.flags("node", { hosts: ["elsewhere.example"] }), "--tls-cluster", "yes"];
  const [first, second] = (await Cluster.start(place, 2, { flags, envOf: careless })).nodes;
  await first?.ask("RAFT.CLUSTER", "INIT");
  await second?.ask("RAFT.CLUSTER", "JOIN", first?.address ?? "");
  expect(second?.log).toContain("the remote certificate is not for 127.0.0.1, but for DNS:elsewhere.example");
});

long(scenario)(
  "a running cluster goes over to encrypted links and back, and is served throughout",
  async (place) => {
    const authority = new TestAuthority(place);
    const { cert, key } = authority.issue("node");
    const password = "secret";
    const wiretap = new Wiretap(place);
    const cluster = await Cluster.form(place, 3, { network: wiretap, password });
    const load = new CounterLoad({ ports: cluster.ports, clients: 2, login: () => ({ password }) });
    place.atEnd(() => load.abandon());
    const set = async (...settings: string[]): Promise<void> => {
      for (const node of cluster.nodes) {
        expect(await node.ask("CONFIG", "SET", ...settings)).toBe("OK");
        await load.more(20);
      }
    };
    const files = ["tls-cert-file", cert, "tls-key-file", key, "tls-ca-cert-file", authority.ca];
    await set(...files, "tls-cluster", "optional");
    expect(wiretap.count("encrypted")).toBe(0);
    await set("tls-cluster", "yes");
    await until(
      "encrypted links only",
      () => wiretap.count("encrypted") === linksOfThree && wiretap.count("plain") === 0,
    );
    await set("tls-cluster", "optional");
    await set("tls-cluster", "no");
    const leader = await cluster.leader();
    await leader.kill();
    await load.more(20);
    await leader.start();
    await until("plain links again", () => wiretap.count("plain") > 0);
    await load.stop();
    await load.verify(async (...args) => (await cluster.leader()).ask(...args));
    const pauses = load.acknowledgedAtMs.map((atMs, at, all) => atMs - (all[at - 1] ?? atMs));
    console.log(`  longest pause ${Math.round(Math.max(...pauses))} ms`);
  },
);

scenario("--join and --processes log a certificate for another host", async (place) => {
  const authority = new TestAuthority(place);
  const tls = [...authority.flags("node", { hosts: ["elsewhere.example"] }), "--tls-cluster", "yes"];
  const port = freePortRow(3);
  const nodes = [
    new VlotProcess(place, { name: "machine", port, flags: [...tls, "--processes", "2", "--init"] }),
    new VlotProcess(place, {
      name: "joiner",
      port: port + 2,
      flags: [...tls, "--join", `127.0.0.1:${port}`],
    }),
  ];
  for (const node of nodes) node.launch();
  await until("both to say why", () =>
    nodes.every(({ log }) => /Cannot .*certificate is not for 127/.test(log)),
  );
});
