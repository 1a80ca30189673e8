// Nodes with two passwords and nothing but TLS, and the programs that an operator uses on them.

import { join } from "node:path";
import { freePorts } from "./free-ports.ts";
import { redisCliPath } from "./redis-cli.ts";
import { runVlot } from "./run-vlot.ts";
import { until } from "./until.ts";
import { VlotProcess } from "./vlot-process.ts";

const portFlags = (port) => ["--port", "0", "--tls-port", String(port)];

export async function securedNodes(place) {
  const made = await runVlot(place, ["certs", "--dir", "certs", "127.0.0.1"]);
  if (made.status !== 0) throw new Error(made.errors);
  const file = (name) => join(place.folder, "certs", name);
  const env = {
    VLOT_REQUIREPASS: "secret",
    VLOT_CLUSTER_PASSWORD: "another",
    VLOT_TLS_CLUSTER: "yes",
    VLOT_TLS_CA_CERT_FILE: file("ca.crt"),
    VLOT_TLS_CERT_FILE: file("127.0.0.1.crt"),
    VLOT_TLS_KEY_FILE: file("127.0.0.1.key"),
  };
  const tls = [
    "--tls",
    "--cacert",
    file("ca.crt"),
    "--cert",
    file("client.crt"),
    "--key",
    file("client.key"),
  ];

  /** What redis-cli prints. */
  async function redisCli(...args) {
    const child = Bun.spawn([redisCliPath, ...tls, ...args], {
      env: { ...process.env, REDISCLI_AUTH: "secret" },
      stdin: "ignore",
      stderr: "pipe",
    });
    const [output] = await Promise.all([new Response(place.adopt(child).stdout).text(), child.exited]);
    return output.trimEnd();
  }
  const ask = ({ port }, ...args) => redisCli("-c", "-p", String(port), ...args);
  const field = async (node, name) =>
    new RegExp(`^raft_${name}:(.*?)\r?$`, "m").exec(await ask(node, "INFO", "raft"))?.[1];

  return {
    redisCli,
    ask,
    /** A field of `INFO raft`, without its prefix. */
    field,
    portFlags,
    /** Runs a subcommand with the environment of the nodes. */
    vlot: (...args) => runVlot(place, args, env),
    /** A node that has not been started. Nodes of one name have the same directory. */
    node(name, port = freePorts(1)[0]) {
      return new VlotProcess(place, { name, port, flags: portFlags(port), env });
    },
    async start(node, ...flags) {
      node.launch(flags);
      await until(`${node.name} to answer`, async () => (await field(node, "role")) !== undefined);
    },
  };
}
