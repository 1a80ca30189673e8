// The guide's set-up and the systems that it is compared with, all in one `DistantSite`. Each has
//
//   connect()         a client, with `set(keys)` for one pipeline of writes, `get(key)` and `close()`
//   hasPipelines
//   beforeFailure()   where there is a failover: the leader's `pid`, a `write()` that resolves once it is acknowledged, and `recover(signal)`

import { mkdirSync } from "node:fs";
import { connect as connectHttp2 } from "node:http2";
import { join } from "node:path";
import { realServers } from "../../differential/targets/real-servers.ts";
import { freePorts } from "../../support/free-ports.ts";
import { until } from "../../support/until.ts";
import { password } from "../parts/distant-site.ts";
import { launchRedis } from "../parts/servers.ts";

const value = "x".repeat(128);

/** Three nodes, and a gateway on the client's machine. */
export async function startVlot(site, build) {
  const cluster = await site.formCluster(build);
  const gateway = await site.startGateway(build, cluster);
  const connect = () => respClient(site, gateway.port);
  return {
    name: "vlot",
    hasPipelines: true,
    connect,
    cluster,
    gateway,
    async beforeFailure() {
      const leader = await cluster.settled();
      const client = await connect();
      return {
        pid: leader.pid,
        write: () => client.set(["failover"]),
        async recover(signal) {
          client.close();
          if (signal === "SIGSTOP") return leader.resume();
          await leader.exited;
          await leader.start();
        },
      };
    },
  };
}

/** A primary that syncs each write. With replicas, each write or pipeline also waits until one of them has synced it. */
export async function startRedis(site, name, replicaCount) {
  const [primary, ...replicas] = freePorts(1 + replicaCount);
  const port = site.distantPortOf({ port: primary });
  for (const each of [primary, ...replicas]) {
    const folder = join(site.place.folder, `redis-${each}`);
    mkdirSync(folder);
    const login = ["--requirepass", password, "--masterauth", password];
    const flags = each === primary ? login : [...login, "--replicaof", "127.0.0.1", String(port)];
    const executable = realServers["redis-8.8"].path;
    launchRedis(site.place, { executable, port: each, folder, isDurable: true, flags });
  }
  await until("the replicas sync", async () => {
    const client = await site.connect({ port });
    const copies = await client.ask("WAITAOF", "1", String(replicaCount), "1000");
    client.close();
    return String(copies) === `1,${replicaCount}`;
  });
  const confirmation = replicaCount === 0 ? [] : [["WAITAOF", "1", "1", "0"]];
  return { name, hasPipelines: true, connect: () => respClient(site, port, confirmation) };
}

async function respClient(site, port, confirmation = []) {
  const client = await site.connect({ port });
  const send = async (commands) => {
    const failed = (await client.pipeline(commands)).find(({ kind }) => kind === "error");
    if (failed !== undefined) throw new Error(`port ${port}: ${failed.text}`);
  };
  return {
    set: (keys) => send([...keys.map((key) => ["SET", key, value]), ...confirmation]),
    get: (key) => send([["GET", key]]),
    close: () => client.close(),
  };
}

/** A write that a follower has forwarded to a lost leader gets no answer for seconds, so the client sends it again. */
const etcdRetryMs = 50;

/** Three members with their defaults. The client speaks gRPC to the leader. */
export async function startEtcd(site, executable) {
  const members = [0, 1, 2].map((at) => ({ name: `etcd${at}`, ports: freePorts(2), child: null }));
  const peerUrlOf = ({ ports }) => urlOf(site.distantPortOf({ port: ports[1] }));
  const launch = (member) => {
    const flags = {
      name: member.name,
      "data-dir": join(site.place.folder, member.name),
      "listen-client-urls": urlOf(member.ports[0]),
      "advertise-client-urls": urlOf(member.ports[0]),
      "listen-peer-urls": urlOf(member.ports[1]),
      "initial-advertise-peer-urls": peerUrlOf(member),
      "initial-cluster": members.map((each) => `${each.name}=${peerUrlOf(each)}`).join(),
    };
    const words = Object.entries(flags).map(([name, text]) => `--${name}=${text}`);
    member.child = site.place.adopt(
      Bun.spawn([executable, ...words], { stdout: "ignore", stderr: "ignore" }),
    );
  };
  for (const member of members) launch(member);
  const leaderOf = () =>
    until("all members of etcd have one leader", async () => {
      const states = await Promise.all(members.map(({ ports }) => statusAt(urlOf(ports[0]))));
      const isAgreed = states.every(({ leader }) => leader !== undefined && leader === states[0].leader);
      return isAgreed ? members[states.findIndex(({ header, leader }) => header.member_id === leader)] : null;
    });
  const distantUrlOf = ({ ports }) => urlOf(site.distantPortOf({ port: ports[0] }));
  for (const member of members) distantUrlOf(member);
  return {
    name: "etcd",
    hasPipelines: false,
    connect: async () => grpcClient(distantUrlOf(await leaderOf())),
    async beforeFailure() {
      const leader = await leaderOf();
      const client = grpcClient(distantUrlOf(members.find((each) => each !== leader)));
      const attempt = () => Promise.race([client.set(["failover"]).then(yes, no), Bun.sleep(etcdRetryMs)]);
      return {
        pid: leader.child.pid,
        async write() {
          while ((await attempt()) !== true);
        },
        async recover(signal) {
          client.close();
          if (signal === "SIGSTOP") return leader.child.kill("SIGCONT");
          await leader.child.exited;
          launch(leader);
        },
      };
    },
  };
}

const urlOf = (port) => `http://127.0.0.1:${port}`;
const yes = () => true;
const no = () => false;

function statusAt(url) {
  const asked = fetch(`${url}/v3/maintenance/status`, { method: "POST", body: "{}" });
  return asked.then((response) => response.json()).catch(() => ({}));
}

function grpcClient(url) {
  const session = connectHttp2(url).on("error", () => undefined);
  const call = (method, ...fields) =>
    new Promise((resolve, reject) => {
      const path = `/etcdserverpb.KV/${method}`;
      const stream = session.request({
        ":method": "POST",
        ":path": path,
        "content-type": "application/grpc",
      });
      let status;
      stream.on("trailers", (trailers) => (status = trailers["grpc-status"])).on("error", reject);
      stream.on("close", () =>
        status === "0" ? resolve() : reject(new Error(`etcd has refused ${method}`)),
      );
      stream.resume().end(grpcMessage(fields));
    });
  return {
    set: ([key]) => call("Put", key, value),
    get: (key) => call("Range", key),
    close: () => session.destroy(),
  };
}

/** A protobuf message whose fields 1, 2 and so on are these texts, each shorter than 16 kB, with gRPC's header. */
function grpcMessage(texts) {
  const fields = texts.flatMap(({ length }, at) => [
    Buffer.from([((at + 1) << 3) | 2, ...(length < 128 ? [length] : [(length & 127) | 128, length >> 7])]),
    Buffer.from(texts[at]),
  ]);
  const message = Buffer.concat([Buffer.alloc(5), ...fields]);
  message.writeUInt32BE(message.length - 5, 1);
  return message;
}
