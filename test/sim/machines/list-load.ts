// The clients of a history with cloned and restored disks. They append unique ids to one list and read it whole, so every reply shows which
// history its node has. They also set keys with expiry times, and watch that none expires early.

import { clockToleranceMs } from "../../../src/node/agreement/cluster-clock.ts";
import { textOf } from "../world/virtual-client.ts";
import { worldStartMs } from "../world/virtual-time.ts";

const first = "first";
const giveUpMs = 2500;

export class ListLoad {
  counts = { sent: 0, acknowledged: 0, unknown: 0, undecided: 0 };
  /** Machines that may answer as a second cluster. */
  strays = new Set();
  /** Keys may expire early from now on, because a majority of the clocks has been wrong. */
  isTimeWrong = false;

  #world;
  #random;
  #clusterId;
  /** Each with `startMs`, `endMs`, and the `length` of the list. A read has the `list`, and a write its `id` and the `leader` that answered it. */
  #seen = [];
  #expiring = [];
  #isRunning = true;

  constructor(world, random, clients) {
    this.#world = world;
    this.#random = random;
    this.#clusterId = world.leader.process.node.clusterId;
    world.expectCall(world.leader.name, ["RPUSH", "list", first], /^1$/);
    for (let count = 0; count < clients; count++) this.#next();
  }

  stop() {
    this.#isRunning = false;
  }

  /** The writes that were acknowledged and are not in `list`. */
  lostWrites(list) {
    return this.#seen.filter((each) => each.id !== undefined && !fits(each, list));
  }

  /** Throws unless all replies fit `list`, in the order of real time. */
  checkOneHistory(list) {
    for (const each of this.#seen) {
      if (!fits(each, list)) throw new Error(`${describe(each)}, which the cluster does not have in the end`);
      const newer = this.#seen.find(({ endMs, length }) => endMs < each.startMs && length > each.length);
      if (newer !== undefined) throw new Error(`${describe(each)}, after ${describe(newer)}`);
    }
  }

  /** After the loss of a majority's copies, one other history may have been served, but not in turns with the final one. */
  checkNoTwoHistories(list) {
    const others = this.#seen.filter((each) => !fits(each, list));
    const sharedLength = Math.min(...others.map((each) => sharedLengthOf(each, list)));
    const beginMs = Math.min(...others.map(({ endMs }) => endMs));
    const last = others.reduce((a, b) => (a.startMs > b.startMs ? a : b), others[0]);
    const between = this.#seen.find(
      (each) =>
        fits(each, list) && each.length > sharedLength && each.startMs > beginMs && each.endMs < last.startMs,
    );
    if (between !== undefined)
      throw new Error(`two histories: ${describe(between)}, and then ${describe(last)}`);
  }

  #next() {
    if (this.#isRunning) this.#world.time.after(this.#random.below(120), () => this.#send());
  }

  #send() {
    const world = this.#world;
    const random = this.#random;
    const machine =
      (random.below(2) === 0 && world.leader) || world.machines[random.below(world.machines.length)];
    const { args, answered } = this.#draw();
    const startMs = world.time.nowMs;
    const client = world.connect(machine.name);
    const timer = world.time.after(giveUpMs, () => client.close());
    this.counts.sent++;
    client.send(args, (reply) => {
      timer.cancel();
      const clusterId = machine.process?.node.clusterId;
      const isStray = this.strays.has(machine) && clusterId !== this.#clusterId;
      if (reply === null || reply.kind === "error") this.counts.unknown++;
      else if (!isStray) answered(reply, { startMs, endMs: world.time.nowMs, name: machine.name }, machine);
      client.close();
      this.#next();
    });
  }

  #draw() {
    const choice = this.#random.below(10);
    const id = `<${this.counts.sent}>`;
    if (choice < 4)
      return { args: ["RPUSH", "list", id], answered: (...outcome) => this.#pushed(id, ...outcome) };
    if (choice < 8)
      return { args: ["LRANGE", "list", "0", "-1"], answered: (...outcome) => this.#read(...outcome) };
    const known = this.#expiring[this.#random.below(this.#expiring.length + 1)];
    if (choice === 9 && known !== undefined)
      return { args: ["EXISTS", known.key], answered: (...outcome) => this.#checkExists(known, ...outcome) };
    const atMs = Math.floor(worldStartMs + this.#world.time.nowMs) + 1500 + this.#random.below(10_000);
    return {
      args: ["SET", id, "v", "PXAT", String(atMs)],
      answered: (_, times) => this.#expiring.push({ key: id, atMs, ...times }),
    };
  }

  #pushed(id, reply, times, machine) {
    this.counts.acknowledged++;
    const leader = machine === this.#world.leader ? machine : null;
    this.#seen.push({ ...times, id, length: Number(textOf(reply)), leader });
  }

  #read(reply, times, machine) {
    const list = reply.items.map(textOf);
    // It has given up its own cluster since it answered.
    if (list[0] !== first && this.strays.has(machine)) return;
    this.#seen.push({ ...times, list, length: list.length });
  }

  #checkExists(known, reply, { endMs, name }, machine) {
    const earlyMs = known.atMs - worldStartMs - endMs;
    if (textOf(reply) === "1" || earlyMs <= clockToleranceMs || this.isTimeWrong || this.strays.has(machine))
      return;
    this.earlyExpiry ??= `${name} has let ${known.key} expire ${Math.round(earlyMs)} ms early, at ${Math.round(endMs)} ms`;
  }
}

function fits(seen, list) {
  return sharedLengthOf(seen, list) === seen.length;
}

/** How many elements at the start are not known to differ. */
function sharedLengthOf({ id, length, list: read }, list) {
  if (read === undefined) return list[length - 1] === id ? length : length - 1;
  const at = read.findIndex((element, index) => element !== list[index]);
  return at === -1 ? length : at;
}

function describe({ name, startMs, id, length, list }) {
  const what =
    id === undefined
      ? `read ${length} elements, ending with ${list.at(-1)}`
      : `appended ${id} as number ${length}`;
  return `${name} ${what} at ${Math.round(startMs)} ms`;
}
