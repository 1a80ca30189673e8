// Clients of a gateway that count on one connection each, and never retry: any error, lost connection or wrong count fails the test.

import { expect } from "bun:test";
import { Pace } from "./pace.ts";
import { until } from "./until.ts";

const clientCount = 4;
const pauseMs = 10;

export class ExactCounters {
  #counts = Array.from({ length: clientCount }, () => 0);
  #gateway;
  #work;
  #isStopping = false;

  constructor(place, gateway) {
    this.#gateway = gateway;
    this.#work = Promise.all(this.#counts.map((_, at) => this.#count(at)));
    // `more` and `verify` report the failure.
    this.#work.catch(() => undefined);
    place.atEnd(() => void (this.#isStopping = true));
  }

  /** Waits until each client has had some more replies. */
  async more() {
    const goals = this.#counts.map((count) => count + 10);
    const isDone = () => this.#isStopping || this.#counts.every((count, at) => count >= goals[at]);
    await until("more writes", isDone);
    if (this.#isStopping) await this.#work;
  }

  /** Ends the load, and compares the counters with the numbers of replies. */
  async verify() {
    await this.more();
    this.#isStopping = true;
    await this.#work;
    const client = await this.#gateway.connect();
    const values = await client.askAll(this.#counts.map((_, at) => ["GET", `counter:${at}`]));
    expect(values).toEqual(this.#counts.map(String));
  }

  async #count(at) {
    try {
      const client = await this.#gateway.connect();
      const pace = new Pace(pauseMs);
      while (!this.#isStopping) {
        expect(await client.ask("INCR", `counter:${at}`)).toBe(++this.#counts[at]);
        await pace.pause();
      }
    } finally {
      this.#isStopping = true;
    }
  }
}
