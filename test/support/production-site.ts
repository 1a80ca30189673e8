// Three machines that are set up as the documentation describes, with any choice of the options that production uses.

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { plain } from "../server/test-client.ts";
import { freePortRow } from "./free-ports.ts";
import { RespClient } from "./resp-client.ts";
import { runVlot } from "./run-vlot.ts";
import { VlotProcess } from "./vlot-process.ts";

export const siteOptions = ["shards", "tls", "twoPasswords", "namedUser", "hostNames", "maxmemory"];

const password = "sécret wörd";

/** `choice` has a boolean for each of `siteOptions`. */
export async function productionSite(place, choice) {
  const host = choice.hostNames ? "localhost" : "127.0.0.1";
  const shardCount = choice.shards ? 2 : 1;
  const firstPort = freePortRow(6 * shardCount);
  const ports = [0, 1, 2].map((at) => firstPort + at * shardCount);
  const consolePorts = ports.map((port) => port + 3 * shardCount);
  const user = choice.namedUser ? "admin" : "default";
  const file = (name) => join(place.folder, "certs", name);
  const made = await runVlot(place, ["certs", "--dir", "certs", host]);
  if (made.status !== 0) throw new Error(made.errors);
  const tlsFlags = ["--cacert", file("ca.crt"), "--cert", file("client.crt"), "--key", file("client.key")];
  const [ca, cert, key] = ["ca.crt", "client.crt", "client.key"].map((name) =>
    readFileSync(file(name), "utf8"),
  );
  const configFile = join(place.folder, "vlot.conf");
  writeFileSync(configFile, configurationOf(choice, { host, ports, file }).join("\n"));
  const env = {
    VLOT_REQUIREPASS: password,
    VLOT_CLUSTER_PASSWORD: choice.twoPasswords ? "another" : password,
  };
  const machines = ports.map((port, at) => {
    const portFlags = choice.tls ? ["--port", "0", "--tls-port", String(port)] : [];
    const flags = [...portFlags, "--addr", `${host}:${port}`, "--metrics-port", String(consolePorts[at])];
    return new VlotProcess(place, { name: `m${at + 1}`, port, configFile, flags, env });
  });
  const login = {
    user,
    password: Buffer.from(password).toString("latin1"),
    ...(choice.tls && { tls: { ca, cert, key } }),
  };
  const url = (port) =>
    `${choice.tls ? "rediss" : "redis"}://${user}:${encodeURIComponent(password)}@${host}:${port}`;
  return {
    machines,
    ports,
    shardCount,
    /** Sends the commands on one connection; returns their replies. */
    async askAll(port, commands) {
      const client = await RespClient.connect(port, login);
      try {
        return (await Promise.all(commands.map((args) => client.call(...args)))).map(plain);
      } finally {
        client.close();
      }
    },
    /** Runs a subcommand against the node at `port`, named by address and flags. */
    run: (name, port, ...args) =>
      runVlot(
        place,
        [name, `${host}:${port}`, ...args, "--user", user, ...(choice.tls ? ["--tls", ...tlsFlags] : [])],
        {
          VLOT_REQUIREPASS: password,
        },
      ),
    /** The same, named by a URL. */
    runByUrl: (name, port, ...args) =>
      runVlot(place, [name, url(port), ...args, ...(choice.tls ? tlsFlags : [])]),
    /** The same without the login, or without TLS. */
    runWithout: (what, name, port, ...flags) =>
      runVlot(place, [
        name,
        `${host}:${port}`,
        ...flags,
        ...(what === "login" && choice.tls ? ["--tls", ...tlsFlags] : []),
      ]),
    /** Logs in to the first machine's console; returns a function that posts to it. */
    async openConsole() {
      const base = `${choice.tls ? "https" : "http"}://${host}:${consolePorts[0]}`;
      const post = async (path, body = {}, token = "") => {
        const headers = { "content-type": "application/json", "x-vlot-session": token };
        const response = await fetch(base + path, {
          method: "POST",
          headers,
          body: JSON.stringify(body),
          tls: { ca },
        });
        return response.json();
      };
      const { token } = await post("/console/login", { user, password });
      return (path, body) => post(path, body, token);
    },
  };
}

function configurationOf(choice, { host, ports, file }) {
  return [
    "follower-mode standalone",
    "cluster-enabled no",
    "bootstrap-expect 3",
    `join ${ports.map((port) => `${host}:${port}`).join(",")} # all machines`,
    ...(choice.shards ? ["processes 2"] : []),
    ...(choice.maxmemory ? ["maxmemory 64mb", "maxmemory-policy allkeys-lru"] : []),
    ...(choice.namedUser ? ["user default off", `user admin on ">${password}" ~* &* +@all`] : []),
    ...(choice.tls
      ? [
          "tls-cluster yes",
          `tls-ca-cert-file ${file("ca.crt")}`,
          `tls-cert-file ${file(`${host}.crt`)}`,
          `tls-key-file ${file(`${host}.key`)}`,
        ]
      : []),
  ];
}
