// The faults of one shard that a gateway's clients must not notice. The shard always has a working majority, and each gateway reaches
// a member of it. One server is faulty at a time, and catches up before the next fault.
//
// A server that restarts or installs a snapshot has forgotten the earlier messages and replies (docs/reference/limits.md). After that, the
// gateways and the other shards catch up too before the next fault, which could otherwise take the last copy of what they lack.

import type { Random } from "../../../src/base/random.ts";
import type { VirtualMachine } from "../world/virtual-machine.ts";
import type { VirtualWorld } from "../world/virtual-world.ts";
import type { GatewayWorld } from "./gateway-world.ts";
import { replaceLeader } from "./voter-changes.ts";
import { runSteps, type Steps } from "./steps.ts";

export interface ToleratedFaultsOptions {
  readonly world: GatewayWorld;
  readonly shard: VirtualWorld;
  readonly random: Random;
  readonly electionTimeoutMs: number;
  readonly kinds: readonly Kind[];
  /** Faults by kind, to which these are added. */
  readonly counts: Record<string, number>;
  /** Runs before each fault. */
  readonly prepare?: () => Steps;
  /** Is called when a fault begins, and its result when the shard has caught up. `isLost`: the server's clients lose it. */
  readonly struck: (host: string, isLost: boolean) => () => void;
}

const lossFaults = ["kill", "power-cut", "terminate", "freeze"] as const;
const serverFaults = [...lossFaults, "isolate", "isolate-one-way", "cut-one-peer"] as const;
const linkFaults = ["cut-gateway", "cut-gateway-from-two", "break-link", "tear-link", "forget-link"] as const;
const kinds = [...serverFaults, "kill", ...linkFaults, "snapshot"] as const;

/** These have two steps. */
export const successiveFaults = ["depose", "replace", "mute-and-kill"] as const;
export const toleratedKinds = [...kinds, ...successiveFaults, "stall-link"] as const;

type Kind = (typeof toleratedKinds)[number];

export class ToleratedFaults {
  /** Whether the last fault is over, and its server has caught up. */
  isOver = false;
  readonly #options: ToleratedFaultsOptions;
  #isStriking = true;

  constructor(options: ToleratedFaultsOptions) {
    this.#options = options;
  }

  start(): void {
    runSteps(this.#options.shard, this.#allFaults());
  }

  /** The fault that is under way takes its time. */
  stop(): void {
    this.#isStriking = false;
  }

  *#allFaults(): Steps {
    const { shard, random, electionTimeoutMs, struck, world } = this.#options;
    const hasGateways = world.gateways.length > 0;
    for (;;) {
      const memories = this.#memories();
      yield random.below(electionTimeoutMs);
      if (!this.#isStriking) break;
      yield* this.#options.prepare?.() ?? [];
      const victim = (random.below(3) > 0 ? shard.leader : undefined) ?? this.#pick(shard.machines);
      const kind = this.#pick(this.#options.kinds);
      // The gateway then depends on the third server.
      const isCombined = serverFaults.some((each) => each === kind) && random.below(4) === 0 && hasGateways;
      const heal = isCombined ? this.#cutGateway([this.#pick(this.#peersOf(victim))]) : null;
      if (isCombined) yield random.below(electionTimeoutMs);
      this.#record(kind, victim);
      const ended = struck(victim.name, [...lossFaults, "depose", "mute-and-kill"].includes(kind));
      yield* this.#strike(kind, victim);
      heal?.();
      yield* this.#catchUp();
      if (this.#memories().some((memory, at) => memory !== memories[at])) yield* this.#letGatewaysCatchUp();
      ended();
    }
    this.isOver = true;
  }

  *#strike(kind: Kind, victim: VirtualMachine): Steps {
    const { world, random, electionTimeoutMs } = this.#options;
    const { network, machines } = world.whole;
    const forMs = 1 + random.below(this.#pick([1, 3, 3]) * electionTimeoutMs);
    const peers = this.#peersOf(victim);
    const others = [...world.gateways, ...machines];
    const link = new Set([victim.name, this.#pick(others.filter((other) => other !== victim)).name]);
    switch (kind) {
      case "kill":
        victim.kill();
        return yield* restart(victim, forMs);
      case "power-cut":
        victim.cutPower();
        return yield* restart(victim, forMs);
      case "terminate":
        victim.process!.terminate();
        return yield* restart(victim, forMs);
      case "freeze":
        victim.process!.standStill(forMs);
        return yield forMs;
      case "depose": {
        // It continues as the leader of an old term, and does not hear of the new one.
        const heal = world.cut(victim, random.below(3) === 0 ? peers : [...peers, ...world.gateways]);
        victim.process!.standStill(3 * electionTimeoutMs + forMs);
        return yield* lasting(4 * electionTimeoutMs + 2 * forMs, heal);
      }
      case "replace":
        return yield* replaceLeader(this.#options);
      case "mute-and-kill": {
        // The gateways would otherwise hear the victim through its peers.
        const heals = [victim, ...peers].flatMap((from) =>
          world.gateways.map(({ name }) => network.cut(from.name, name)),
        );
        yield electionTimeoutMs / 2 + random.below(electionTimeoutMs);
        victim.cutPower();
        for (const heal of heals) heal();
        return yield* restart(victim, forMs);
      }
      case "isolate":
        return yield* lasting(
          forMs,
          world.cut(victim, this.#pick([peers, machines, [...machines, ...world.gateways]])),
        );
      case "isolate-one-way": {
        const isDeaf = random.below(2) === 0;
        const heals = peers.map(({ name }) =>
          isDeaf ? network.cut(name, victim.name) : network.cut(victim.name, name),
        );
        return yield* lasting(forMs, ...heals);
      }
      case "cut-one-peer":
        return yield* lasting(forMs, world.cut(victim, [this.#pick(peers)]));
      case "cut-gateway":
        return yield* lasting(2 * forMs, this.#cutGateway([victim]));
      case "cut-gateway-from-two":
        return yield* lasting(2 * forMs, this.#cutGateway([victim, this.#pick(peers)]));
      case "break-link":
        return void network.breakOne(link);
      case "tear-link":
        // Only a link that carries something can be torn.
        for (let leftMs = forMs; leftMs > 0 && !network.tearOne(link); leftMs--) yield 1;
        return;
      case "forget-link":
        network.forgetOne(link);
        return yield forMs;
      case "stall-link":
        network.stallOne(...link);
        return yield forMs;
      case "snapshot":
        return this.#snapshot(victim);
    }
  }

  /** In both directions or in one. */
  #cutGateway(servers: readonly VirtualMachine[]): () => void {
    const { world, random } = this.#options;
    const { network, trace } = world.whole;
    const gateway = this.#pick(world.gateways);
    trace.event(gateway.name, `fault: cut from ${servers.map(({ name }) => name).join()}`);
    if (random.below(2) === 0) return world.cut(gateway, servers);
    const isDeaf = random.below(2) === 0;
    const heals = servers.map(({ name }) =>
      isDeaf ? network.cut(name, gateway.name) : network.cut(gateway.name, name),
    );
    return () => heals.forEach((heal) => heal());
  }

  #snapshot({ name }: VirtualMachine): void {
    const client = this.#options.shard.connect(name);
    client.send(["BGSAVE"], () => client.close());
  }

  /** Until all servers have applied an entry that was committed after the fault, or all that there is. */
  *#catchUp(): Steps {
    const { shard } = this.#options;
    const statuses = () => shard.machines.map(({ process }) => process!.node.raftStatus());
    const index = Math.max(...statuses().map(({ log }) => log.commitIndex));
    yield () => {
      const leaderId = shard.leader?.process?.node.nodeId;
      const follows = (status): boolean => status.state === "up" && status.leaderId === leaderId;
      return (
        statuses().every((status) => follows(status) && status.log.lastAppliedIndex > index) || shard.isAtRest
      );
    };
    this.#options.world.whole.trace.event(shard.machines[0]!.name, "fault: the shard has caught up");
  }

  /** An element changes when a server has forgotten messages and replies. */
  #memories(): readonly unknown[] {
    return this.#options.shard.machines.flatMap(({ process }) => [
      process,
      process!.node.member?.blocked.kept.restoredIndex,
    ]);
  }

  /** A gateway asks each member that it hears for the outcomes of its lost writes, which takes a while. */
  *#letGatewaysCatchUp(): Steps {
    const { electionTimeoutMs, shard, world } = this.#options;
    const { clusterId } = shard.machines[0]!.process!.node;
    for (const { serving } of world.gateways)
      yield () => serving.gateway.links.watches.get(clusterId)!.hearsAllMembers;
    yield 3 * electionTimeoutMs;
  }

  #record(kind: Kind, { name }: VirtualMachine): void {
    const { world, counts } = this.#options;
    counts[kind] = (counts[kind] ?? 0) + 1;
    world.whole.trace.event(name, `fault: ${kind}`);
  }

  #peersOf(machine: VirtualMachine): VirtualMachine[] {
    return this.#options.shard.machines.filter((other) => other !== machine);
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#options.random.below(items.length)]!;
  }
}

function* restart(machine: VirtualMachine, downMs: number): Steps {
  yield () => !machine.isRunning;
  yield downMs;
  machine.start();
}

function* lasting(forMs: number, ...heals: readonly (() => void)[]): Steps {
  yield forMs;
  for (const heal of heals) heal();
}
