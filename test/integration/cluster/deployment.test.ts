// What the files in docs/deploy do, with processes in the place of pods and machines.

import { describe, expect } from "bun:test";
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { TestAuthority } from "../../support/certificates.ts";
import { vlotExecutable } from "../../support/executable.ts";
import { freePorts } from "../../support/free-ports.ts";
import { haproxyPath } from "../../support/haproxy.ts";
import { RespClient } from "../../support/resp-client.ts";
import { plain } from "../../server/test-client.ts";
import { scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";

const read = (name) => readFileSync(join(import.meta.dir, "../../../docs/deploy", name), "utf8");

function containerIn(name) {
  const objects = [Bun.YAML.parse(read(name))].flat();
  return objects.find(({ kind }) => kind === "StatefulSet").spec.template.spec.containers[0];
}

/** Pods of kubernetes.yml with its TLS patch, each with ports of its own on this machine. */
function podsIn(place, overrides = {}) {
  const { command, env } = containerIn("kubernetes.yml");
  const given = [...env, ...containerIn("kubernetes-tls.yml").env].map(({ name, value }) => [
    name,
    value ?? name,
  ]);
  const [ports, consolePorts] = [freePorts(5), freePorts(5)];
  const authority = new TestAuthority(place);
  const { cert, key } = authority.issue("node");
  const bin = join(place.folder, "bin");
  mkdirSync(bin);
  symlinkSync(vlotExecutable(), join(bin, "vlot"));
  const start = (at) => {
    const own = {
      ...{ POD: `vlot-${at}`, PATH: `${bin}:${process.env.PATH}`, VLOT_DIR: join(place.folder, `pod-${at}`) },
      ...{
        VLOT_TLS_PORT: ports[at],
        VLOT_METRICS_PORT: consolePorts[at],
        VLOT_ADDR: `127.0.0.1:${ports[at]}`,
      },
      ...{ VLOT_TLS_CERT_FILE: cert, VLOT_TLS_KEY_FILE: key, VLOT_TLS_CA_CERT_FILE: authority.ca },
      ...{
        VLOT_BIND: "127.0.0.1",
        VLOT_LOG_SEGMENT_SIZE: "1mb",
        VLOT_LOGFILE: join(place.folder, `pod-${at}.log`),
      },
      VLOT_JOIN: ports
        .slice(0, 3)
        .map((port) => `127.0.0.1:${port}`)
        .join(),
    };
    const all = { ...process.env, ...Object.fromEntries(given), ...own, ...overrides };
    return place.adopt(Bun.spawn(command, { env: all, stdout: "ignore" }));
  };
  const login = { password: "VLOT_REQUIREPASS", tls: authority.client(null) };
  const ask = async (port, ...args) => {
    const client = await RespClient.connect(port, login);
    return plain(await client.call(...args).finally(() => client.close()));
  };
  return { start, ask, ports, consolePorts, login, ca: authority.ca };
}

async function stop(pods) {
  for (const pod of pods) pod.kill("SIGTERM");
  expect(await Promise.all(pods.map(({ exited }) => exited))).toEqual(pods.map(() => 0));
}

scenario("pods that are scaled away leave no voters behind, and can come back", 90, async (place) => {
  const { start, ask, ports } = podsIn(place);
  const voters = (count) =>
    until(
      `${count} voters`,
      async () => {
        const info = await ask(ports[0], "INFO", "raft");
        return info.includes(`raft_num_nodes:${count}\r\nraft_num_voting_nodes:${count}\r\n`);
      },
      30_000,
    );
  const pods = [0, 1, 2, 3, 4].map(start);
  await voters(5);
  expect(await ask(ports[4], "SET", "k", "v")).toBe("OK");
  await ask(ports[4], "CLUSTER", "FAILOVER");
  await stop(pods.slice(3));
  await voters(3);
  await stop([pods[2]]);
  expect(await ask(ports[0], "GET", "k")).toBe("v");
  await voters(3);
  for (const at of [2, 3]) start(at);
  await voters(4);
});

describe.skipIf(haproxyPath === null)("haproxy.cfg", () => {
  scenario("closes the connections to a node that has handed over", 60, async (place) => {
    const { start, ask, ports, consolePorts, login, ca } = podsIn(place, { VLOT_FOLLOWER_MODE: "redirect" });
    for (const at of [0, 1, 2]) start(at);
    const [front] = freePorts(1);
    const configuration = read("haproxy.cfg")
      .replace("bind :6379", `bind 127.0.0.1:${front}`)
      .replace("default-server check", `default-server check check-ssl ca-file ${ca}`)
      .replaceAll(
        /10\.0\.0\.(\d):6379 port 9121/g,
        (_, nth) => `127.0.0.1:${ports[nth - 1]} port ${consolePorts[nth - 1]}`,
      );
    writeFileSync(join(place.folder, "haproxy.cfg"), configuration);
    place.adopt(
      Bun.spawn([haproxyPath, "-db", "-f", "haproxy.cfg"], { cwd: place.folder, stderr: "ignore" }),
    );
    const writes = () => until("writes", async () => (await ask(front, "SET", "k", "v")) === "OK", 30_000);
    await writes();
    const idle = await until("a connection to the leader", async () => {
      const client = await place.connect(front, login);
      return (await client.ask("SET", "k", "v")) === "OK" && client;
    });
    await until("the handover", async () => (await ask(front, "RAFT.TRANSFER_LEADER")) === "OK");
    await until("the old connection to be closed", () => idle.isClosed);
    await writes();
  });
});
