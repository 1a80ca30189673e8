// Workers that take jobs by blocking commands and reconnect, and a producer. For cases that count lost and repeated jobs.

import { textOf } from "../world/virtual-client.ts";

/** For each kind of queue: how a job is added, and how it is taken. */
const kinds = [
  { add: (tag, job) => ["LPUSH", `${tag}list`, job], take: (tag) => ["BRPOP", `${tag}list`, "0"] },
  { add: (tag, job) => ["ZADD", `${tag}set`, "1", job], take: (tag) => ["BZPOPMIN", `${tag}set`, "1"] },
  {
    add: (tag, job) => ["XADD", `${tag}stream`, "*", "job", job],
    take: (tag) => `XREADGROUP GROUP g w COUNT 1 BLOCK 0 NOACK STREAMS ${tag}stream >`.split(" "),
  },
];

export class Workers {
  acknowledged = new Set();
  taken = [];
  /** Error replies to the workers. */
  errors = [];
  isProducing = true;
  #world;

  /** Each node gets a producer, and a worker for each queue. `tags` are the hash tags of the queues. */
  constructor(world, tags) {
    this.#world = world;
    const names = world.machines.map(({ name }) => name);
    for (const tag of tags)
      world.expectCall(names[0], ["XGROUP", "CREATE", `${tag}stream`, "g", "0", "MKSTREAM"], /^OK$/);
    const queues = tags.flatMap((tag) => kinds.map((kind) => ({ tag, add: kind.add, take: kind.take })));
    const takes = queues.map(({ tag, take }) => take(tag));
    if (tags.length > 1) takes.push(["BRPOP", ...tags.map((tag) => `${tag}list`), "0"]);
    let count = 0;
    for (const name of names) {
      for (const args of takes) this.#loop(name, 0, () => ({ args, answered: (reply) => this.#took(reply) }));
      this.#loop(name, 8, () => {
        const job = `job-${++count}`;
        const { add, tag } = queues[count % queues.length];
        const answered = (reply) => reply.kind === "error" || this.acknowledged.add(job);
        return this.isProducing ? { args: add(tag, job), answered } : null;
      });
    }
  }

  get lost() {
    return [...this.acknowledged.difference(new Set(this.taken))];
  }

  get repeatedCount() {
    return this.taken.length - new Set(this.taken).size;
  }

  #took(reply) {
    if (reply.kind === "error") this.errors.push(reply.text);
    else this.taken.push(...(textOf(reply).match(/job-\d+/g) ?? []));
  }

  #loop(name, pauseMs, next) {
    const { time } = this.#world;
    let client = this.#world.connect(name);
    const step = () => {
      const call = next();
      if (call === null) return;
      if (client.isOver) client = this.#world.connect(name);
      client.send(call.args, (reply) => {
        if (reply !== null) call.answered(reply);
        time.after(reply === null ? 20 : pauseMs, step);
      });
    };
    step();
  }
}
