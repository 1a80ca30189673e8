// Two data nodes and a witness that bootstrap a cluster by themselves, and what the tests of such sites have in common.

import { expect } from "bun:test";
import { freePorts } from "./free-ports.ts";
import { until } from "./until.ts";
import { VlotProcess } from "./vlot-process.ts";

export const asWitness = ["--role", "witness"];

export class WitnessSite {
  /** `flags` are for all three nodes. Further options are those of `VlotProcess`. */
  constructor(place, { flags = [], witnessFlags = [], ports = freePorts(3), prefix = "", ...options } = {}) {
    this.join = ["--join", ports.map((port) => `127.0.0.1:${port}`).join(",")];
    const common = ["--bootstrap-expect", "3", ...this.join, ...flags];
    const node = (name, port, own) =>
      new VlotProcess(place, { ...options, name: prefix + name, port, flags: [...common, ...own] });
    this.dataNodes = [node("m1", ports[0], []), node("m2", ports[1], [])];
    this.witness = node("witness", ports[2], [...asWitness, ...witnessFlags]);
    this.nodes = [...this.dataNodes, this.witness];
  }

  static async form(place, options) {
    const site = new WitnessSite(place, options);
    await Promise.all(site.nodes.map((node) => node.start()));
    await site.whole();
    return site;
  }

  /** Waits until all three vote and both data nodes are current. */
  async whole() {
    const leader = await untilVoters(this.nodes);
    await until("two current copies", async () =>
      (await Promise.all(this.dataNodes.map((node) => node.field("current_copies")))).includes("2"),
    );
    return { leader, follower: this.dataNodes.find((node) => node !== leader) };
  }

  /**
   * Runs `write` with one data node while the other is stopped, then kills the first and starts the other. So only the witness can
   * have given those writes to the `survivor`.
   */
  async failOver(write) {
    const { leader, follower } = await this.whole();
    const lostId = await leader.field("node_id");
    await follower.stop();
    await untilServes(leader);
    await write(leader);
    await leader.kill();
    await follower.start();
    return { lost: leader, lostId, survivor: follower };
  }
}

/** Waits until exactly these nodes vote, and follow a data node among them; gives that leader. */
export function untilVoters(nodes) {
  return until(`the voters to be ${nodes.map(({ name }) => name).join(", ")}`, async () => {
    const infos = await Promise.all(nodes.map((node) => node.info()));
    const at = infos.findIndex((info) => info?.get("role") === "leader" && info.get("is_witness") === "no");
    const agrees = (info) =>
      info?.get("is_voting") === "yes" &&
      info.get("leader_id") === infos[at].get("node_id") &&
      info.get("num_voting_nodes") === String(nodes.length) &&
      info.get("num_nodes") === infos[at].get("num_nodes");
    return at >= 0 && infos.every(agrees) && nodes[at];
  });
}

export function untilField(node, name, value) {
  return until(`${node.name} to have ${name}:${value}`, async () => (await node.field(name)) === value);
}

/** Waits until this node leads and answers reads. */
export async function untilServes(node) {
  const serves = async () =>
    (await node.field("role")) === "leader" && (await node.ask("GET", "none")) === null;
  await until(`${node.name} to serve`, serves);
}

const valueOf = (key, valueBytes) => key.padEnd(valueBytes, ".");
const keysOf = ({ prefix = "key", count }) => Array.from({ length: count }, (_, at) => `${prefix}:${at}`);

/** Sets `count` keys of `valueBytes` each, on a node or a gateway. */
export async function writeKeys(server, keys) {
  const client = await server.connect();
  const all = keysOf(keys);
  for (let from = 0; from < all.length; from += 20) {
    const writes = all.slice(from, from + 20).map((key) => ["SET", key, valueOf(key, keys.valueBytes)]);
    expect(await client.askAll(writes)).toEqual(writes.map(() => "OK"));
  }
  client.close();
}

/** All that `writeKeys` has set is there. */
export async function expectKeys(server, keys) {
  expectValues(await readKeys(server, keys), keys);
}

export async function readKeys(server, keys) {
  const client = await server.connect();
  const values = await client.askAll(keysOf(keys).map((key) => ["GET", key]));
  client.close();
  return values;
}

export function expectValues(values, keys) {
  expect(keysOf(keys).filter((key, at) => values[at] !== valueOf(key, keys.valueBytes))).toEqual([]);
}
