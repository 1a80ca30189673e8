// The procedures of the documentation, with two passwords and nothing but TLS. production.test.ts has the subcommands.

import { expect } from "bun:test";
import { rmSync } from "node:fs";
import { long } from "../../support/long-tests.ts";
import { redisCliPath } from "../../support/redis-cli.ts";
import { scenario } from "../../support/scenario.ts";
import { securedNodes } from "../../support/secured-nodes.ts";
import { until } from "../../support/until.ts";

function procedure(name, run) {
  if (redisCliPath !== null) scenario(name, async (place) => run(await securedNodes(place)));
}

async function started(site, ...names) {
  const nodes = names.map((name) => site.node(name));
  await Promise.all(nodes.map((node) => site.start(node)));
  return nodes;
}

/** Three nodes with one key; the first leads. */
async function formed(site) {
  const nodes = await started(site, "a", "b", "c");
  expect(await site.ask(nodes[0], "RAFT.CLUSTER", "INIT")).toStartWith("OK ");
  for (const node of nodes.slice(1))
    expect(await site.ask(node, "RAFT.CLUSTER", "JOIN", nodes[0].address)).toBe("OK");
  expect(await site.ask(nodes[0], "SET", "key", "kept")).toBe("OK");
  await expectMembers(site, nodes);
  return nodes;
}

/** Exactly these nodes vote and answer, and the key is there. */
async function expectMembers(site, nodes) {
  const expected = nodes.map(({ address }) => address).sort();
  const holds = async () => {
    const { status, output } = await site.vlot("status", nodes[0].address, "--tls", "--json");
    if (status !== 0) return false;
    const listed = JSON.parse(output).nodes;
    const isWell = listed.every(({ role }) => role === "leader" || role === "follower");
    return isWell && Bun.deepEquals(listed.map(({ address }) => address).sort(), expected);
  };
  await until(`the members to be ${expected.join(", ")}`, holds);
  await until("the key", async () => (await site.ask(nodes.at(-1), "GET", "key")) === "kept");
}

long(procedure)("members are added, replaced, moved, wiped and removed", async (site) => {
  const [a, b, c] = await formed(site);
  const [d, e] = await started(site, "d", "e");
  const deadId = await site.field(c, "node_id");
  await c.kill();
  expect(await site.ask(d, "RAFT.CLUSTER", "JOIN", b.address, "REPLACE", deadId)).toBe("OK");
  await expectMembers(site, [a, b, d]);

  await b.stop();
  const moved = site.node("b");
  await site.start(moved);
  await expectMembers(site, [a, moved, d]);

  await d.kill();
  rmSync(d.directory, { recursive: true });
  await site.start(d, "--join", a.address);
  await until("the wiped node to vote", async () => (await site.field(d, "is_voting")) === "yes");
  await expectMembers(site, [a, moved, d]);

  expect(await site.ask(e, "RAFT.CLUSTER", "JOIN", d.address)).toBe("OK");
  await expectMembers(site, [a, moved, d, e]);
  expect(await site.ask(a, "RAFT.TRANSFER_LEADER", await site.field(e, "node_id"))).toBe("OK");
  expect(await site.ask(e, "RAFT.NODE", "REMOVE", await site.field(a, "node_id"))).toBe("OK");
  expect(await a.exited).toBe(0);
  await expectMembers(site, [e, moved, d]);
});

procedure("the cluster password is changed, and a lost majority is recovered from", async (site) => {
  const nodes = await formed(site);
  const [a, b, c] = nodes;
  expect(await site.ask(a, "ACL", "SETUSER", "default", ">another", ">third", "+raft.peer")).toBe("OK");
  for (const node of nodes)
    expect(await site.ask(node, "RAFT.CONFIG", "SET", "cluster-password", "third")).toBe("OK");
  expect(await site.ask(a, "ACL", "SETUSER", "default", "<another", "<third")).toBe("OK");
  await b.stop();
  await site.start(b, "--cluster-password", "third");
  await expectMembers(site, nodes);

  await Promise.all(nodes.map((node) => node.kill()));
  for (const { directory } of [b, c]) rmSync(directory, { recursive: true });
  expect(await site.vlot("recover", "--dir", a.directory, "--force-new-cluster", "--yes")).toMatchObject({
    status: 0,
  });
  await site.start(a);
  await Promise.all([b, c].map((node) => site.start(node, "--join", a.address)));
  await expectMembers(site, nodes);
});

procedure("an operator who is locked out gets back in", async (site) => {
  const nodes = await formed(site);
  expect(await site.ask(nodes[0], "ACL", "SETUSER", "default", "-@admin", "-acl")).toBe("OK");
  expect(await site.ask(nodes[0], "ACL", "SETUSER", "default", "+@all")).toStartWith("NOPERM");
  await Promise.all(nodes.map((node) => node.stop()));
  const rescue = ["--cluster-user", "rescue", "--cluster-password", "new"];
  await Promise.all(nodes.map((node) => site.start(node, ...rescue)));
  const repair = ["--user", "rescue", "--pass", "new", "ACL", "SETUSER", "default", "+@all"];
  const askAll = () => Promise.all(nodes.map((node) => site.ask(node, ...repair)));
  await until("the leader to accept", async () => (await askAll()).includes("OK"));
  await expectMembers(site, nodes);
});

long(procedure)("redis-cli creates, grows and shrinks shards, which are restored as two", async (site) => {
  const [a, b, c, d] = await started(site, "a", "b", "c", "d");
  const manage = (...args) => site.redisCli("--cluster", ...args, "--cluster-yes");
  expect(await manage("create", a.address, b.address, c.address)).toContain("All 16384 slots covered");
  const keys = Array.from({ length: 12 }, (_, at) => `key:${at}`);
  const valuesAt = (node) => Promise.all(keys.map((key) => site.ask(node, "GET", key)));
  await Promise.all(keys.map((key) => site.ask(a, "SET", key, key)));

  expect(await manage("add-node", d.address, a.address)).toContain("New node added correctly");
  const [from, to] = await Promise.all([a, d].map((node) => site.ask(node, "CLUSTER", "MYID")));
  const isKnown = async () => (await manage("check", a.address)).includes(to);
  await until("the new shard to be known", isKnown);
  const move = (source, target) =>
    manage("reshard", a.address, "--cluster-from", source, "--cluster-to", target, "--cluster-slots", "2");
  await move(from, to);
  expect(await site.ask(d, "CLUSTER", "NODES")).toMatch(/myself,master .* 0-1$/m);
  await move(to, from);
  expect(await manage("del-node", a.address, to)).not.toContain("ERR");
  expect(await valuesAt(b)).toEqual(keys);

  const imported = await site.vlot("import", `rediss://:secret@${a.address}`, "--dir", "part");
  expect(imported).toMatchObject({ status: 1, errors: expect.stringContaining("sharded vlot cluster") });
  expect(await site.vlot("backup", a.address, "backup", "--tls")).toMatchObject({ status: 0 });
  const halves = [site.node("first"), site.node("second")];
  for (const [at, node] of halves.entries()) {
    const where = ["--dir", node.directory, "--bind", "127.0.0.1", ...site.portFlags(node.port)];
    expect(await site.vlot("restore", "backup", "--shard", `${at + 1}/2`, ...where)).toMatchObject({
      status: 0,
    });
    await site.start(node);
  }
  const meet = () => site.ask(halves[1], "CLUSTER", "MEET", "127.0.0.1", String(halves[0].port));
  await until("the shards to meet", async () => (await meet()) === "OK");
  await until("the restored keys", async () => Bun.deepEquals(await valuesAt(halves[0]), keys));
});
