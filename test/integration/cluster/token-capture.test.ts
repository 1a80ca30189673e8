// What tcpdump sees on the network of a cluster, with a token and without one.

import { expect } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gatewayTokenIn } from "../../../src/config/tokens.ts";
import { Lan, lanScenario } from "../../support/lan.ts";
import { long } from "../../support/long-tests.ts";
import { newToken } from "../../support/tokens.ts";
import { until } from "../../support/until.ts";

const [password, clusterPassword, gatewayPassword] = ["client-secret", "cluster-secret", "gateway-secret"];
const data = ["gateway-key", "gateway-value", "cli-key", "cli-value"];
const lastWords = "end-of-the-capture";
/** After a slow handshake, this constant line asks whether the other end is a Redis. A node's hello has a length before its name. */
const probe = /(?<!\$9\r\n)RAFT\.PEER\r\n/g;

/** Starts to capture all packets of the test's own network. Returns what ends that, and gives the packets. */
async function startCapture(place, { switchboard, machines }) {
  const path = join(place.folder, "capture");
  const flags = ["-i", "bridge", "-n", "-U", "-B", "65536", "-Z", "root", "-w", path, "net 10.1.0.0/24"];
  const tcpdump = place.adopt(Bun.spawn([...switchboard.prefix, "tcpdump", ...flags], { stderr: "pipe" }));
  const messages = tcpdump.stderr.getReader();
  let said = "";
  const untilSaid = async (pattern) => {
    while (!pattern.test(said)) said += Buffer.from((await messages.read()).value).toString();
  };
  await untilSaid(/listening on/);
  return async () => {
    await machines[3].run(["bash", "-c", `echo ${lastWords} >/dev/udp/${machines[0].host}/9`]);
    await until("the last packet", () => readFileSync(path).includes(lastWords));
    tcpdump.kill("SIGINT");
    await untilSaid(/dropped by kernel/);
    expect(said).toMatch(/^0 packets dropped by kernel/m);
    return readFileSync(path, "latin1");
  };
}

/** Forms a cluster of three machines, and uses it from a fourth. `loginOfGateway` is given what runs a subcommand there. */
async function capturedTraffic(place, secrets, loginOfGateway) {
  const lan = await Lan.make(place, 4);
  const endCapture = await startCapture(place, lan);
  const [m1, m2, m3, m4] = lan.machines;
  const env = { VLOT_REQUIREPASS: password, ...secrets };
  const peers = ["--join", [m1, m2, m3].map(({ address }) => address).join()];
  for (const machine of [m1, m2, m3]) {
    const flags = ["--dir", machine.name, "--standalone", "yes", "--bootstrap-expect", "3", ...peers];
    await machine.serve(flags, { env });
  }
  const vlot = async (...args) => {
    const { status, output, errors } = await m4.vlot(args, env);
    expect([status, errors]).toEqual([0, expect.any(String)]);
    return output.trim();
  };
  await vlot("wait", m1.address, "--leader", "--timeout", "600");
  await until(
    "two followers",
    async () => (await vlot("status", m2.address)).match(/ follower /g)?.length === 2,
  );
  const gateway = await m4.serve([
    "--role",
    "gateway",
    ...peers,
    ...(await loginOfGateway(vlot, m1.address)),
  ]);
  await until("a write", async () => {
    const client = await gateway.connect({ password });
    return (await client.ask("SET", "gateway-key", "gateway-value")) === "OK";
  });
  expect(await vlot("cli", m3.address, "SET", "cli-key", "cli-value")).toBe("OK");
  await vlot("backup", m2.address, "data.backup");
  expect(await vlot("restart", m1.address, "--timeout", "1h")).toContain("Restarted 3 nodes");
  expect(await vlot("cli", m2.address, "GET", "gateway-key")).toBe("gateway-value");
  expect(await (await gateway.connect({ password })).ask("GET", "cli-key")).toBe("cli-value");
  return endCapture();
}

const captureScenario =
  Bun.which("tcpdump") === null
    ? (title) => console.log(`LEFT OUT, there is no tcpdump: ${title}`)
    : lanScenario;

long(captureScenario)("with a token, a capture has no secret, key, value or command", async (place) => {
  const token = newToken();
  const texts = [token, password, ...data, "vlot_", "RAFT.", "AUTH\r"];
  const captured = await capturedTraffic(place, { VLOT_CLUSTER_TOKEN: token }, async (vlot, address) => {
    const ofGateway = await vlot("token", "--gateway", address);
    texts.push(gatewayTokenIn(ofGateway).password);
    return ["--gateway-token", ofGateway];
  });
  expect(captured.length).toBeGreaterThan(100_000);
  const withoutProbes = captured.replaceAll(probe, "");
  expect(texts.filter((text) => withoutProbes.includes(text))).toEqual([]);
});

long(captureScenario)("without a token, the same capture has them all", async (place) => {
  const secrets = { VLOT_CLUSTER_PASSWORD: clusterPassword };
  const captured = await capturedTraffic(place, secrets, async (vlot, address) => {
    await vlot("cli", address, "ACL", "SETUSER", "gw", "on", `>${gatewayPassword}`, "+raft.gateway");
    return ["--gateway-user", "gw", "--gateway-password", gatewayPassword];
  });
  const texts = [password, clusterPassword, gatewayPassword, ...data, "RAFT.", "AUTH\r"];
  expect(texts.filter((text) => !captured.includes(text))).toEqual([]);
});
