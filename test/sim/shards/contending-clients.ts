// Clients that each repeat `MULTI; INCR hot; INCR own; EXEC` without a pause, or after one if they were refused.

import { textOf } from "../world/virtual-client.ts";

const pauseMs = 50;

export class ContendingClients {
  /** By client. */
  commits;
  /** Each error reply to EXEC, with the time that it took. */
  refusals = [];
  #world;
  #clients;
  #isRunning = true;

  /** One client for each of `ownKeys`, on the machine that `machineOf` names for its number. */
  constructor(world, { hot, ownKeys, machineOf }) {
    this.#world = world;
    this.commits = ownKeys.map(() => 0);
    this.#clients = ownKeys.map((_, at) => world.connect(machineOf(at)));
    for (const [at, own] of ownKeys.entries()) this.#send(at, [["MULTI"], ["INCR", hot], ["INCR", own]]);
  }

  get commitCount() {
    return this.commits.reduce((sum, count) => sum + count, 0);
  }

  get leastCommits() {
    return Math.min(...this.commits);
  }

  /** Waits for the transactions under way. */
  stop() {
    this.#isRunning = false;
    this.#world.runUntil("the last replies", () => this.#clients.every(({ openCount }) => openCount === 0));
    for (const client of this.#clients) client.close();
  }

  #send(at, commands) {
    if (!this.#isRunning) return;
    const { time } = this.#world;
    const sentMs = time.nowMs;
    for (const args of commands) this.#clients[at].send(args, () => undefined);
    this.#clients[at].send(["EXEC"], (reply) => {
      if (reply === null) return;
      if (reply.kind === "array") this.commits[at]++;
      else this.refusals.push({ text: textOf(reply), tookMs: time.nowMs - sentMs });
      time.after(reply.kind === "array" ? 0 : pauseMs, () => this.#send(at, commands));
    });
  }
}
