// What happens to the machines of a cluster with `voter-count` before its lasting faults. Each event ends when the cluster has all the
// voters that it can have. A supervisor restarts every node that exits, unless an event has stopped it.

import type { Random } from "../../../src/base/random.ts";
import { textOf } from "../world/virtual-client.ts";
import type { VirtualMachine } from "../world/virtual-machine.ts";
import type { VirtualWorld } from "../world/virtual-world.ts";

export const deadMs = 2000;
/** Smaller than one `write`, so that a witness drops entries. */
export const witnessLogSize = "64kb";

const kinds = [
  "long-reboot",
  "long-reboot",
  "terminate-two",
  "terminate-two",
  "wipe",
  "restore",
  "destroy",
] as const;
const limitMs = 30_000;

export class MemberEvents {
  /** Machines that stay off. */
  readonly off = new Set<VirtualMachine>();
  readonly #shard: VirtualWorld;
  readonly #random: Random;
  readonly #counts: Record<string, number>;
  readonly #voterCount: number;
  #writeCount = 0;

  constructor(shard: VirtualWorld, random: Random, counts: Record<string, number>, voterCount: number) {
    this.#shard = shard;
    this.#random = random;
    this.#counts = counts;
    this.#voterCount = voterCount;
  }

  get voters(): VirtualMachine[] {
    return this.#membersWhere(({ voting }) => voting);
  }

  get members(): VirtualMachine[] {
    return this.#membersWhere(() => true);
  }

  run(): void {
    this.#supervise();
    for (let left = 1 + this.#random.below(3); left > 0; left--) {
      this.#settle();
      this.#write();
      this.#strike(this.#pick(kinds));
    }
    this.#settle();
  }

  /** `first` is away while much is written, and `second` goes before `first` is back. Returns what starts `second` again. */
  stagger(first: VirtualMachine, second: VirtualMachine): () => void {
    this.#record("staggered-outage", [first, second]);
    this.#shard.expectCall(this.#shard.leader!.name, ["CONFIG", "SET", "dead-member-timeout", "0"], /OK/);
    this.#stop(first);
    this.#write();
    this.#stop(second);
    this.#start(first);
    this.#shard.run(deadMs);
    return () => this.#start(second);
  }

  /** There is one cluster, and it has every acknowledged write. */
  check(target: string): void {
    const ids = new Set(this.#shard.running.map(({ process }) => process!.node.clusterId));
    ids.delete("");
    if (ids.size !== 1) throw new Error(`there are ${ids.size} clusters; ${this.#shard.describe()}`);
    this.#shard.expectCall(target, ["HLEN", "written"], new RegExp(`^${this.#writeCount}$`));
  }

  #strike(kind: (typeof kinds)[number]): void {
    const shard = this.#shard;
    const data = this.voters.filter(({ isWitness }) => !isWitness);
    const spareCount = this.members.length - this.voters.length;
    // The first machine has `init`.
    const victim = this.#random.below(2) === 0 ? data[0]! : this.#pick(data);
    if (kind === "terminate-two" && spareCount >= 2) {
      const both = [victim, this.#pick(data.filter((each) => each !== victim))];
      this.#record(kind, both);
      for (const machine of both) {
        this.off.add(machine);
        machine.process!.terminate();
      }
      return shard.runUntil("both have exited", () => both.every(({ isRunning }) => !isRunning), limitMs);
    }
    if (kind === "terminate-two" || (kind === "destroy" && spareCount === 0)) return;
    this.#record(kind, [victim]);
    const image = victim.disk.copy();
    if (kind === "restore") this.#write();
    this.#stop(victim);
    if (kind === "destroy") return;
    shard.run(kind === "long-reboot" ? 3 * deadMs : this.#random.below(deadMs / 2));
    if (kind === "wipe") victim.wipe();
    if (kind === "restore") victim.putBack(image);
    this.#start(victim);
    shard.run(deadMs);
  }

  #write(): void {
    const shard = this.#shard;
    for (let left = 6; left > 0; left--) {
      const args = ["HSET", "written", String(++this.#writeCount), "x".repeat(40_000)];
      shard.runUntil("a write", () => shard.leader?.process!.node.disposition === "serve", limitMs);
      while (!/^\d$/.test(textOf(shard.call(shard.leader!.name, args))))
        shard.runUntil("a leader", () => shard.leader?.process!.node.disposition === "serve", limitMs);
    }
    shard.run(300);
  }

  #settle(): void {
    const shard = this.#shard;
    const isWhole = (): boolean =>
      shard.isAtRest &&
      this.voters.length === this.#voterCount &&
      this.members.length === shard.machines.length - this.off.size;
    shard.runUntil("every running machine is a member, and enough of them vote", isWhole, limitMs);
  }

  #supervise(): void {
    for (const machine of this.#shard.machines)
      if (!machine.isRunning && !this.off.has(machine)) machine.start();
    this.#shard.time.after(200, () => this.#supervise());
  }

  #stop(machine: VirtualMachine): void {
    this.off.add(machine);
    if (this.#random.below(2) === 0) machine.kill();
    else machine.cutPower();
  }

  #start(machine: VirtualMachine): void {
    this.off.delete(machine);
    machine.start();
  }

  #membersWhere(isWanted: (member: { readonly voting: boolean }) => boolean): VirtualMachine[] {
    const ids = this.#shard.leader?.process!.node.member!.members.filter(isWanted).map(({ id }) => id) ?? [];
    return this.#shard.running.filter(({ process }) => ids.includes(process!.node.nodeId));
  }

  #record(kind: string, machines: readonly VirtualMachine[]): void {
    this.#counts[kind] = (this.#counts[kind] ?? 0) + 1;
    this.#shard.trace.event("----", `${kind}: ${machines.map(({ name }) => name).join()}`);
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#random.below(items.length)]!;
  }
}
