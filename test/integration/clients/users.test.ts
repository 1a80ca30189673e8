// Users of ACL on the built executable: defined once, in force on every node, through failovers, restarts and snapshots, and never in
// the way of the nodes themselves.

import { expect } from "bun:test";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { Cluster } from "../../support/cluster.ts";
import { isUnanswered, type RespClient } from "../../support/resp-client.ts";
import { type Place, scenario } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";

const password = "requirepass and cluster-password";
/** Of the user `app`. */
const secret = "Tr0ub4dor-and-3";
const noKey = "-NOPERM No permissions to access a key";

function logIn(place: Place, node: VlotProcess): Promise<RespClient> {
  return place.connect(node.port, { user: "app", password: secret });
}

/** Waits until `node` goes by the rules of `app`: it hears of them a moment after the leader has answered. */
async function expectInForce(place: Place, node: VlotProcess): Promise<void> {
  await until(`${node.name} knows the user`, async () => {
    const client = await logIn(place, node);
    return (await client.ask("ACL", "WHOAMI")) === "app";
  });
  const client = await logIn(place, node);
  expect(await client.ask("GET", "other")).toBe(noKey);
  expect(await client.ask("FLUSHALL")).toBe(
    "-NOPERM User app has no permissions to run the 'flushall' command",
  );
}

scenario("users are the same on every node, whatever happens to the nodes", async (place) => {
  const cluster = await Cluster.form(place, 3, { password });
  const first = await cluster.leader();
  const rules = ["on", `>${secret}`, "~app:*", "+@read", "+@write", "+acl|whoami", "-flushall"];
  expect(await first.ask("ACL", "SETUSER", "app", ...rules)).toBe("OK");
  for (const node of cluster.nodes) await expectInForce(place, node);
  const [follower] = cluster.others(first) as [VlotProcess];
  const direct = await logIn(place, follower);
  expect(await direct.ask("SET", "app:1", "v")).toStartWith("-MOVED");
  await Promise.all(cluster.nodes.map((node) => node.ask("RAFT.CONFIG", "SET", "follower-proxy", "yes")));
  expect(await direct.ask("SET", "app:1", "v")).toBe("OK");
  expect(await direct.ask("SET", "other", "v")).toBe(noKey);
  expect(await follower.ask("ACL", "SETUSER", "guest", "on", "nopass", "+get", "~*")).toBe("OK");

  await first.kill();
  const second = await cluster.leader();
  await expectInForce(place, second);
  expect(await (await logIn(place, second)).ask("GET", "app:1")).toBe("v");
  await first.start();
  await cluster.settled();
  expect(await second.ask("SAVE")).toBe("OK");
  for (const node of cluster.nodes) {
    await node.kill();
    await node.start();
  }
  await cluster.settled();
  const newcomer = await cluster.grow();
  expect(await newcomer.ask("RAFT.CLUSTER", "JOIN", second.address)).toBe("OK");
  await cluster.settled();
  for (const node of cluster.nodes) {
    await expectInForce(place, node);
    expect(await node.ask("ACL", "USERS")).toEqual(["app", "default", "guest"]);
  }
  expect(new Set(await cluster.digests()).size).toBe(1);

  const connections = await Promise.all(cluster.nodes.map((node) => logIn(place, node)));
  expect(await (await cluster.leader()).ask("ACL", "DELUSER", "app")).toBe(1);
  await Promise.all(connections.map((client) => client.ended));
  expect(filesWith(place.folder, secret)).toEqual([]);
});

/** Files under `folder` in which `text` can be read. */
function filesWith(folder: string, text: string): string[] {
  return readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((name) => {
    const path = join(folder, name);
    // On its way to its name, under which it is looked at.
    if (name.endsWith(".new")) return false;
    return statSync(path).isFile() && readFileSync(path).includes(text);
  });
}

scenario("a cluster whose default user is off comes back after all nodes were gone", async (place) => {
  const cluster = await Cluster.form(place, 3, { password });
  const leader = await cluster.leader();
  expect(await leader.ask("ACL", "SETUSER", "root", "on", ">r", "~*", "&*", "+@all")).toBe("OK");
  expect(await leader.ask("ACL", "SETUSER", "default", "off")).toBe("OK");
  const asRoot = { user: "root", password: "r", timeoutMs: 1000 };
  const askRoot = async (node: VlotProcess, ...args: string[]): Promise<unknown> => {
    try {
      return await (await place.connect(node.port, asRoot)).ask(...args);
    } catch (error) {
      if (isUnanswered(error)) return null;
      throw error;
    }
  };
  for (const node of cluster.nodes) {
    await until(`${node.name} lets root in`, async () => (await askRoot(node, "ACL", "WHOAMI")) === "root");
  }
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  // One alone has nobody to ask, and lets in whom it did before.
  const [alone, ...others] = cluster.nodes as [VlotProcess, ...VlotProcess[]];
  alone.launch();
  await until("it lets root in", async () => (await askRoot(alone, "ACL", "WHOAMI")) === "root");
  const stranger = await place.connect(alone.port);
  expect(await stranger.ask("CONFIG", "GET", "cluster-password")).toBe("-NOAUTH Authentication required.");
  expect(await stranger.ask("AUTH", "default", "another")).toStartWith("-WRONGPASS");
  for (const node of others) node.launch();
  await until("all are one cluster again", async () => {
    const answers = await Promise.all(cluster.nodes.map((node) => askRoot(node, "SET", "k", "v")));
    return answers.includes("OK");
  });
});

scenario("links that new rules cut off come back with a cluster-password", async (place) => {
  const cluster = await Cluster.form(place, 3);
  const leader = await cluster.leader();
  const [member] = cluster.others(leader) as [VlotProcess];
  const root = await Promise.all(cluster.nodes.map((node) => node.connect()));
  // A connection is logged in once its node has accepted it, which only a reply proves.
  for (const client of root) await client.ask("GET", "k");
  expect(await leader.ask("ACL", "SETUSER", "default", ">p")).toBe("OK");
  await member.kill();
  member.launch();
  await until("it is refused", () => member.log.includes("NOAUTH"));
  await until("it has the new rules", async () => String(await member.ask("PING")).startsWith("-NOAUTH"));
  for (const client of [
    ...root.filter(({ port }) => port !== member.port),
    await place.connect(member.port, { password: "p" }),
  ]) {
    expect(await client.ask("RAFT.CONFIG", "SET", "cluster-password", "c")).toBe("OK");
  }
  await until("it follows again", async () => {
    const client = await place.connect(member.port, { password: "p" });
    return /\nraft_leader_id:[1-9]/.test(String(await client.ask("INFO", "raft")));
  });
});

const rulesChanged =
  "-NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. This command is no longer allowed for the following reason: ";

scenario("permissions count when a command is queued, and again when EXEC runs it", async (place) => {
  const cluster = await Cluster.form(place, 3, { password, flags: ["--follower-proxy", "yes"] });
  const leader = await cluster.leader();
  const admin = await leader.connect();
  const [follower] = cluster.others(leader) as [VlotProcess];
  for (const node of [leader, follower]) {
    // The password comes in a transaction, too.
    const rules = ["reset", "on", `>${secret}`, "~a", "~b", "+set", "+get", "+@transaction", "+client|id"];
    expect(
      await admin.askAll([["MULTI"], ["ACL", "SETUSER", "app", ...rules], ["SET", "a", "0"], ["EXEC"]]),
    ).toEqual(["OK", "QUEUED", "QUEUED", ["OK", "OK"]]);
    await until(`${node.name} knows the rules`, async () => {
      return (await (await logIn(place, node)).ask("SET", "a", "0")) === "OK";
    });
    const client = await logIn(place, node);
    expect(await client.askAll([["MULTI"], ["SET", "a", "1"], ["DEL", "a"], ["EXEC"]])).toEqual([
      "OK",
      "QUEUED",
      "-NOPERM User app has no permissions to run the 'del' command",
      "-EXECABORT Transaction discarded because of previous errors.",
    ]);
    expect(
      await client.askAll([
        ["WATCH", "c"],
        ["WATCH", "a"],
      ]),
    ).toEqual([noKey, "OK"]);
    const calls = [["MULTI"], ["SET", "a", "1"], ["CLIENT", "ID"], ["GET", "b"], ["GET", "a"]];
    expect(await client.askAll(calls)).toEqual(["OK", ...Array.from({ length: 4 }, () => "QUEUED")]);
    await admin.ask("ACL", "SETUSER", "app", "-set", "-client|id", "resetkeys", "~a");
    await until("the client may do less", async () => {
      return (await (await logIn(place, node)).ask("SET", "a", "1")) !== "OK";
    });
    expect(await client.ask("EXEC")).toEqual([
      `${rulesChanged}no permission to execute the command or subcommand`,
      `${rulesChanged}no permission to execute the command or subcommand`,
      `${rulesChanged}no permission to touch the specified keys`,
      "0",
    ]);
  }
  expect(filesWith(place.folder, secret)).toEqual([]);
});
