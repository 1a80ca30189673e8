// A small cluster that can go back to a saved state. Loading a snapshot takes a fraction of the time in which commands store the same data.

import { cpSync, realpathSync, rmSync } from "node:fs";
import { join } from "node:path";
import { range } from "../../commands/growth/stored.ts";
import { smallCluster } from "../../support/small-cluster.ts";

const connectionCount = 25;

export class RestorableCluster {
  /** What `smallCluster` returns. */
  readonly site;
  /** Of the leader, and of the gateway. All are closed when a node exits: they would wait for a new leader. */
  nodeClient;
  #clients = [];
  readonly #images;

  private constructor(place, site) {
    this.site = site;
    this.#images = join(place.folder, "saved");
    place.atEnd(() => rmSync(this.#images, { recursive: true, force: true }));
  }

  static async start(place, options) {
    const cluster = new RestorableCluster(place, await smallCluster(place, options));
    await cluster.#connect();
    return cluster;
  }

  /** The processes that are gone, each with its signal or status. */
  get lost() {
    const { nodes, gateway } = this.site;
    return [...nodes, { name: "gateway", ending: gateway.child.exitCode ?? gateway.child.signalCode }]
      .filter(({ ending }) => ending !== null)
      .map(({ name, ending }) => `${name} ${ending}`);
  }

  /** Saves the files as a crash of all nodes at once would leave them. */
  async save() {
    const { nodes, cluster } = this.site;
    await this.#whileRunning(cluster.caughtUp());
    await Promise.all(nodes.map((node) => node.ask("RAFT.DEBUG", "COMPACT")));
    for (const node of nodes) node.pause();
    for (const node of nodes) replace(join(this.#images, node.name), dataOf(node));
    for (const node of nodes) node.resume();
  }

  /** All processes are new afterwards. */
  async restore() {
    const { site } = this;
    site.gateway.child.kill("SIGKILL");
    await Promise.all([site.gateway.child.exited, ...site.nodes.map((node) => node.kill())]);
    for (const node of site.nodes) {
      rmSync(join(node.directory, "apply-marker"), { force: true });
      replace(dataOf(node), join(this.#images, node.name));
    }
    await Promise.all(site.nodes.map((node) => node.start()));
    await this.#whileRunning(Promise.all(site.nodes.map((node) => node.untilLoaded())));
    // Instead of waiting for an election timeout.
    if (site.nodes.length > 1) await site.nodes[0].ask("RAFT.TIMEOUT_NOW");
    site.gateway = await site.startGateway();
    await this.#connect();
  }

  /** Throws unless the replicas are equal. */
  async compare() {
    if (this.site.nodes.length === 1) return;
    const digests = await this.#whileRunning(this.site.cluster.digests());
    if (new Set(digests).size > 1) throw new Error(`the replicas differ: ${digests.join(", ")}`);
  }

  /** Sends each list of commands to the gateway, on one of many connections. Near the limit, one connection has one write under way at a time. */
  async spread(lists) {
    const byClient = Map.groupBy(lists, (_, at) => this.#clients[at % connectionCount]);
    return (await Promise.all(byClient.entries().map(([client, own]) => client.pipeline(own.flat())))).flat();
  }

  async #connect() {
    const { cluster, gateway, nodes } = this.site;
    this.#clients = await Promise.all(range(connectionCount, () => gateway.connect()));
    this.nodeClient = await (await cluster.leader()).connect();
    const clients = [...this.#clients, this.nodeClient];
    for (const node of nodes) for (const client of clients) void node.exited.then(() => client.close());
  }

  #whileRunning(work) {
    const exits = this.site.nodes.map((node) =>
      node.exited.then(() => Promise.reject(new Error(`${node.name} has exited`))),
    );
    return Promise.race([work, ...exits]);
  }
}

const dataOf = (node) => join(realpathSync(node.directory), "node");

function replace(directory, source) {
  rmSync(directory, { recursive: true, force: true });
  cpSync(source, directory, { recursive: true });
}
