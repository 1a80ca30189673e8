// What the files in docs/deploy do, with processes in the place of pods and machines.

import { describe, expect } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { nextStep } from "../../../src/cli/pod-updater/next-step.ts";
import { plain } from "../../server/test-client.ts";
import { TestAuthority } from "../../support/certificates.ts";
import { composeServices, Containers, podsOf, type Secrets } from "../../support/containers.ts";
import { freePorts } from "../../support/free-ports.ts";
import { haproxyPath } from "../../support/haproxy.ts";
import { type ChartValues, helmPath, renderChart, statefulSetIn } from "../../support/helm.ts";
import { long, longest } from "../../support/long-tests.ts";
import { RespClient, type RespClientOptions } from "../../support/resp-client.ts";
import { minioPath, S3Server } from "../../support/s3-server.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { newToken } from "../../support/tokens.ts";
import { until } from "../../support/until.ts";

const password = "secret";
const passwords = { VLOT_REQUIREPASS: password, VLOT_CLUSTER_PASSWORD: "another" };
const withoutToken = { vlot: { password, "cluster-password": passwords.VLOT_CLUSTER_PASSWORD } };
const keys = Array.from({ length: 20 }, (_, at) => `key:${at}`);
const pairs = keys.flatMap((key) => [key, key]);

async function call(port: number, login: RespClientOptions, ...args: string[]): Promise<unknown> {
  const client = await RespClient.connect(port, login);
  return plain(await client.call(...args).finally(() => client.close()));
}

async function stop(pods: readonly Bun.Subprocess[]): Promise<void> {
  for (const pod of pods) pod.kill("SIGTERM");
  expect(await Promise.all(pods.map(({ exited }) => exited))).toEqual(pods.map(() => 0));
}

/** The release `vlot` of the chart, with the Secrets that docs/reference/kubernetes.md creates. */
class Release {
  pods: Containers;
  readonly #place: Place;
  readonly #authority: TestAuthority;
  readonly #secrets: Secrets;
  #values: ChartValues;

  constructor(place: Place, values: ChartValues, secrets: Secrets = {}) {
    this.#place = place;
    this.#values = values;
    this.#authority = new TestAuthority(place);
    const { cert, key } = this.#authority.issue("node");
    const files = Object.entries({ "tls.crt": cert, "tls.key": key, "ca.crt": this.#authority.ca });
    this.#secrets = {
      vlot: { password, "cluster-token": newToken() },
      "vlot-tls": Object.fromEntries(files.map(([name, path]) => [name, readFileSync(path, "utf8")])),
      "vlot-archive-key": { "archive.key": `${"5a".repeat(32)}\n` },
      ...secrets,
    };
    this.pods = new Containers(place, podsOf(place, statefulSetIn(renderChart(values)), this.#secrets));
  }

  /** Pods that start from now on have these values. */
  upgrade(values: ChartValues): void {
    this.#values = values;
    const pods = podsOf(this.#place, statefulSetIn(renderChart(values)), this.#secrets);
    this.pods = new Containers(this.#place, pods, this.pods);
  }

  /** Replaces the three `pods` one at a time, each when the updater would. */
  async rollOut(pods: Bun.Subprocess[], shards: number): Promise<void> {
    const shardsBefore = Number(this.#values["shards"]);
    this.upgrade({ shards });
    for (const at of [2, 1, 0]) {
      const counts = pods.map((_, other) => (other > at ? shards : shardsBefore));
      await until(`the turn of pod ${at}`, () => this.mayReplace(at, counts));
      await stop(pods.slice(at, at + 1));
      pods[at] = this.pods.start(at);
      await until(`pod ${at}`, async () => (await this.get(at, 9121, "/readyz")).ok);
      if (shards > 1) await this.hasStarted(at);
    }
  }

  /** Whether the updater would replace pod `target` if Kubernetes took all pods for ready. Each has the given number of shards. */
  async mayReplace(target: number, shardCounts: readonly number[]): Promise<boolean> {
    const readinessProbe = { httpGet: { scheme: "tls" in this.#values ? "HTTPS" : "HTTP" } };
    const pods = shardCounts.map((length, at) => {
      const ports = Array.from({ length }, (_, shard) => ({
        name: `operators-${shard}`,
        containerPort: this.pods.port(at, 9121 + shard),
      }));
      return {
        metadata: {
          name: `vlot-${at}`,
          labels: { "controller-revision-hash": at === target ? "old" : "new" },
        },
        spec: { containers: [{ name: "vlot", ports, readinessProbe }] },
        status: {
          podIP: "127.0.0.1",
          conditions: [{ type: "Ready", status: "True", lastTransitionTime: "2020-01-01" }],
        },
      };
    });
    const spec = { replicas: pods.length, updateStrategy: { type: "OnDelete" } };
    const step = await nextStep({ metadata: {}, spec, status: { updateRevision: "new" } }, pods, Date.now());
    return step.kind === "replace";
  }

  start(...pods: number[]): Bun.Subprocess[] {
    return pods.map((at) => this.pods.start(at));
  }

  ask(port: number, ...args: string[]): Promise<unknown> {
    const login = "tls" in this.#values ? { password, tls: this.#authority.client() } : { password };
    return call(port, login, ...args);
  }

  /** A request to a pod's HTTP port. */
  get(at: number, port: number, path: string, headers: Record<string, string> = {}): Promise<Response> {
    const scheme = "tls" in this.#values ? "https" : "http";
    const tls = this.#authority.client(null);
    return fetch(`${scheme}://127.0.0.1:${this.pods.port(at, port)}${path}`, { headers, tls });
  }

  async hasVoters(count: number, port = 6379): Promise<void> {
    const fields = `raft_num_nodes:${count}\r\nraft_num_voting_nodes:${count}\r\n`;
    const info = (): Promise<unknown> => this.ask(this.pods.port(0, port), "INFO", "raft");
    await until(`${count} voters`, async () => String(await info()).includes(fields));
  }

  async succeeds(what: string, ...command: string[]): Promise<void> {
    await until(what, async () => (await this.pods.exec(0, command).exited) === 0);
  }

  /** Waits for the startup probe of a pod with several shards. */
  async hasStarted(at: number): Promise<void> {
    await until(`the start of pod ${at}`, async () => (await this.pods.probe(at)) === 0);
  }

  /** Waits until both shards have slots. */
  async isSharded(): Promise<void> {
    const sizes = async (): Promise<boolean> => {
      const metrics = await Promise.all([9121, 9122].map((port) => this.get(0, port, "/metrics")));
      const texts = await Promise.all(metrics.map((response) => response.text()));
      return texts.every((text) => /^redis_cluster_size 2$/m.test(text));
    };
    await until("two shards with slots", sizes);
  }
}

/** Deletes the keys, and gets them back with the subcommands in a pod. */
async function restoresFromArchive(release: Release, url: string): Promise<void> {
  const port = release.pods.port(1);
  await until("a write", async () => (await release.ask(port, "MSET", ...pairs)) === "OK");
  await release.succeeds("the upload", "sh", "-c", 'vlot log "$0" | grep -q MSET', url);
  const before = new Date().toISOString();
  await until("the next millisecond", () => Date.now() > Date.parse(before));
  expect(await release.ask(port, "DEL", ...keys)).toBe(keys.length);
  await release.succeeds("the next upload", "sh", "-c", 'vlot log "$0" | grep -q DEL', url);
  const flags = ["--at", before, "--keys", "key:*", "--into", "vlot-0.vlot-nodes.shop:6379"];
  expect(await release.pods.exec(0, ["vlot", "restore", url, ...flags]).exited).toBe(0);
  expect(await release.ask(port, "MGET", ...keys)).toEqual(keys);
}

async function expectRefusedStart(place: Place, containers: Containers, reason: string): Promise<void> {
  expect(await containers.start(0).exited).toBe(2);
  expect(readFileSync(join(place.folder, "container-0.log"), "utf8")).toContain(reason);
}

describe.skipIf(helmPath === null)("the chart", () => {
  scenario("a pod does not start without a token or a cluster password", async (place) => {
    const { pods } = new Release(place, {}, { vlot: { password } });
    await expectRefusedStart(place, pods, "the Secret vlot has neither cluster-token nor cluster-password");
  });

  scenario("pods that are scaled away leave no voters behind, and can come back", async (place) => {
    const release = new Release(place, { replicas: 5, tls: { enabled: true } }, withoutToken);
    const pods = release.start(0, 1, 2, 3, 4);
    const [first, last] = [release.pods.port(0), release.pods.port(4)];
    await release.hasVoters(5);
    expect(await release.ask(last, "SET", "k", "v")).toBe("OK");
    expect(await release.ask(last, "INFO", "cluster")).toContain("cluster_enabled:0");
    expect(await release.ask(last, "CONFIG", "GET", "standalone")).toContain("yes");
    for (const path of ["/readyz", "/livez", "/metrics"])
      expect((await release.get(4, 9121, path)).status).toBe(200);
    await until("the last pod to lead", async () => {
      await release.ask(last, "CLUSTER", "FAILOVER");
      return (await release.get(4, 9121, "/leader")).ok;
    });
    await stop(pods.slice(3));
    await release.hasVoters(3);
    await stop(pods.slice(2, 3));
    expect(await release.ask(first, "GET", "k")).toBe("v");
    await release.hasVoters(3);
    release.start(2, 3);
    await release.hasVoters(4);
  });

  longest(scenario)("two shards form by themselves, with TLS and the HTTP API, and scale", async (place) => {
    const tls = { enabled: true, authClients: true };
    const release = new Release(place, { replicas: 4, shards: 2, tls, http: { enabled: true } });
    const pods = release.start(0, 1, 2, 3);
    await release.isSharded();
    await until("a write", async () => (await release.ask(release.pods.port(3), "MSET", ...pairs)) === "OK");
    for (const port of [6379, 6380]) await release.hasVoters(4, port);
    await stop(pods.slice(3));
    for (const port of [6379, 6380]) await release.hasVoters(3, port);
    const last = release.start(3);
    await release.hasStarted(3);
    for (const port of [6379, 6380]) await release.hasVoters(4, port);
    expect(await release.ask(release.pods.port(3, 6380), "MGET", ...keys)).toEqual(keys);
    await until("the updater to see four pods serve", () => release.mayReplace(2, [2, 2, 2, 2]));
    await stop(last);
    expect(await release.mayReplace(2, [2, 2, 2, 2])).toBe(false);
    await stop(pods.slice(1, 3));
    await until("the probe to fail without a majority", async () => (await release.pods.probe(0)) === 1);
  });

  for (const shardsAtFirst of [1, 2]) {
    const title = `rolling updates remove and add a shard of a release that began with ${shardsAtFirst}`;
    longest(scenario)(title, async (place) => {
      const release = new Release(place, { shards: shardsAtFirst });
      const pods = release.start(0, 1, 2);
      if (shardsAtFirst === 1) {
        await release.hasVoters(3);
        await release.rollOut(pods, 2);
      }
      await release.isSharded();
      await until(
        "a write",
        async () => (await release.ask(release.pods.port(0), "MSET", ...pairs)) === "OK",
      );

      await stop(pods.splice(2, 1));
      release.upgrade({ shards: 1 });
      expect(await release.pods.start(2).exited).toBe(3);
      release.upgrade({ shards: 2 });
      pods.push(...release.start(2));
      await release.hasStarted(2);

      const nodes = [6379, 6380].map((port) => `vlot-0.vlot-nodes.shop:${port}`);
      await release.succeeds("the removal", "vlot", "shard", "remove", ...nodes);
      await release.rollOut(pods, 1);
      expect(await release.ask(release.pods.port(1), "MGET", ...keys)).toEqual(keys);
      await release.rollOut(pods, 2);
      await release.isSharded();
      expect(await release.ask(release.pods.port(1, 6380), "MGET", ...keys)).toEqual(keys);
    });
  }

  long(scenario)("all pods can be restarted with TLS, and keep their data", async (place) => {
    const release = new Release(place, {});
    const pods = release.start(0, 1, 2);
    await release.hasVoters(3);
    expect(await release.ask(release.pods.port(0), "MSET", ...pairs)).toBe("OK");
    await stop(pods);
    release.upgrade({ tls: { enabled: true }, http: { enabled: true } });
    release.start(0, 1, 2);
    await until("a ready pod", async () => (await release.get(1, 9121, "/readyz")).ok);
    expect(await release.ask(release.pods.port(1), "MGET", ...keys)).toEqual(keys);
    const response = await release.get(1, 8080, "/get/key:1", { authorization: `Bearer ${password}` });
    expect(await response.json()).toEqual({ result: "key:1" });
  });

  long(scenario)("pods with a tier archive to a shared claim", async (place) => {
    const archive = { claimName: "shared", keySecretName: "vlot-archive-key" };
    const release = new Release(place, { archive, tier: { enabled: true }, maxmemory: "8Gi" });
    release.start(0, 1, 2);
    await restoresFromArchive(release, "file:///archive");
    expect(await release.ask(release.pods.port(0), "INFO", "tier")).toContain("tier_memory:632494549\r\n");
  });

  describe.skipIf(minioPath === null)("with S3", () => {
    long(scenario)("pods archive and back up with the credentials of a Secret", async (place) => {
      const s3 = await S3Server.start(place);
      const archive = { url: s3.url("vlot"), endpoint: s3.endpoint, credentialsSecretName: "vlot-s3" };
      const values = { archive: { ...archive, keySecretName: "vlot-archive-key" } };
      const release = new Release(place, values, { "vlot-s3": s3.env });
      release.start(0, 1, 2);
      await restoresFromArchive(release, archive.url);
      const backup = ["vlot", "backup", "127.0.0.1:6379", s3.url("monday.vlot")];
      expect(await release.pods.exec(0, backup).exited).toBe(0);
    });
  });
});

scenario("a service of compose.yml does not start without a token or a cluster password", async (place) => {
  const services = new Containers(place, composeServices(place, { VLOT_REQUIREPASS: password }));
  await expectRefusedStart(place, services, "Set VLOT_CLUSTER_TOKEN");
});

long(scenario)("the services of compose.yml form a cluster, and pass their health checks", async (place) => {
  const services = new Containers(
    place,
    composeServices(place, { VLOT_REQUIREPASS: password, VLOT_CLUSTER_TOKEN: newToken() }),
  );
  for (const at of [0, 1, 2]) services.start(at);
  for (const at of [0, 1, 2]) await until("health", async () => (await services.probe(at)) === 0);
  expect(await call(services.port(0), { password }, "MSET", ...pairs)).toBe("OK");
  expect(await call(services.port(2), { password }, "MGET", ...keys)).toEqual(keys);
  expect(await call(services.port(1), { password }, "INFO", "cluster")).toContain("cluster_enabled:0");
  expect(await call(services.port(1), { password }, "CONFIG", "GET", "standalone")).toContain("yes");
});

describe.skipIf(haproxyPath === null)("haproxy.cfg", () => {
  scenario("closes the connections to a node that has handed over", async (place) => {
    const authority = new TestAuthority(place);
    const { cert, key } = authority.issue("node");
    const variables = {
      ...passwords,
      ...{ VLOT_FOLLOWER_MODE: "redirect", VLOT_CLUSTER_ENABLED: "yes" },
      ...{ VLOT_PORT: "0", VLOT_TLS_PORT: "6379", VLOT_TLS_CLUSTER: "yes", VLOT_TLS_AUTH_CLIENTS: "no" },
      ...{ VLOT_TLS_CERT_FILE: cert, VLOT_TLS_KEY_FILE: key, VLOT_TLS_CA_CERT_FILE: authority.ca },
    };
    const nodes = new Containers(place, composeServices(place, variables));
    for (const at of [0, 1, 2]) nodes.start(at);
    const [front = 0] = freePorts(1);
    const configuration = readFileSync(join(import.meta.dir, "../../../docs/deploy/haproxy.cfg"), "utf8")
      .replace("bind :6379", `bind 127.0.0.1:${front}`)
      .replace("default-server check", `default-server check check-ssl ca-file ${authority.ca}`)
      .replaceAll(
        /10\.0\.0\.(\d):6379 port 9121/g,
        (_, nth) => `127.0.0.1:${nodes.port(nth - 1)} port ${nodes.port(nth - 1, 9121)}`,
      );
    writeFileSync(join(place.folder, "haproxy.cfg"), configuration);
    place.adopt(
      Bun.spawn([haproxyPath!, "-db", "-f", "haproxy.cfg"], { cwd: place.folder, stderr: "ignore" }),
    );
    const login = { password, tls: authority.client(null) };
    const writes = (): Promise<boolean> =>
      until("writes", async () => (await call(front, login, "SET", "k", "v")) === "OK");
    await writes();
    const idle = await until("a connection to the leader", async () => {
      const client = await place.connect(front, login);
      return (await client.ask("SET", "k", "v")) === "OK" && client;
    });
    await until("the handover", async () => (await call(front, login, "RAFT.TRANSFER_LEADER")) === "OK");
    await until("the old connection to be closed", () => idle.isClosed);
    await writes();
  });
});
