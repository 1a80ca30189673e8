// Pipelining clients for a trial that judges the replies by itself.

import { assert } from "../../../src/base/assert.ts";
import { unjudged } from "../../workload/conversation.ts";
import { LoadSession } from "../workload/load-session.ts";
import { textOf } from "../world/virtual-client.ts";

const attemptsMax = 200;

export class TrialClients {
  #world;
  #random;
  #sessions = [];

  constructor(world, random) {
    this.#world = world;
    this.#random = random;
  }

  /** Starts a client. `next` returns its next command as `args`, and perhaps `ended`, which gets the command's `Ending`. */
  add(next, dbIndex = 0) {
    const world = this.#world;
    const listeners = new WeakMap();
    const session = new LoadSession({
      number: this.#sessions.length,
      world,
      random: this.#random,
      patienceMs: 300,
      dbIndex,
      nextStep: () => {
        const { args, ended } = next();
        const step = unjudged(...args);
        listeners.set(step, ended);
        return step;
      },
      now: () => world.time.nowMs,
      ended: (step, ending) => listeners.get(step)?.(ending),
    });
    this.#sessions.push(session);
    session.start();
  }

  stop() {
    for (const session of this.#sessions) session.stop();
  }

  /** Asks any nodes until a reply matches, and returns that. */
  callUntil(args, expected) {
    const world = this.#world;
    for (let attempt = 1; ; attempt++) {
      const reply = world.tryCall(world.machines[this.#random.below(world.machines.length)].name, args);
      const text = reply === null ? "nothing" : textOf(reply);
      if (expected.test(text)) return reply;
      assert(attempt < attemptsMax, `${args.join(" ")} to succeed, not to answer ${text}`);
      world.run(20);
    }
  }
}
