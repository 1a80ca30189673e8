// What the faults of a history with all features act on, and how they record themselves and their causes for deviations.ts.

import type { SeededRandom } from "../../../src/base/random.ts";
import type { GatewayWorld } from "../gateways/gateway-world.ts";
import { runSteps, type Steps } from "../gateways/steps.ts";
import type { MoveMaker } from "../shards/move-maker.ts";
import type { Swarm } from "../swarm.ts";
import type { Supervisor } from "../world/supervisor.ts";
import type { Audience } from "./client.ts";
import type { CauseKind, Causes } from "./deviations.ts";
import type { Plan } from "./plan.ts";

export interface FaultContext {
  readonly world: GatewayWorld;
  readonly audience: Audience;
  readonly plan: Plan;
  readonly hasArchive: boolean;
  readonly hasSearch: boolean;
  readonly causes: Causes;
  readonly mover: MoveMaker;
  /** Those that have keys. */
  readonly slots: readonly number[];
  readonly random: SeededRandom;
  readonly swarm: Swarm;
  /** For the shards whose processes may exit because of their disks, by the first letter of their machines' names. */
  readonly supervisors: Map<string, Supervisor>;
  /** Faults by kind, to which these are added. */
  readonly counts: Record<string, number>;
}

/** Returns the function that ends the cause. */
export function beginCause(
  { causes, world }: FaultContext,
  kind: CauseKind,
  hosts: readonly { readonly name: string }[],
  noticeMs?: number,
): () => void {
  const { time } = world.whole;
  const begun = hosts.map(({ name }) => Object.assign(causes.begin(kind, name, time.nowMs), { noticeMs }));
  return () => begun.forEach((cause) => (cause.toMs = time.nowMs));
}

/** As `beginCause`. The cause lasts until each gateway hears all nodes and their messages again. Only then has it found out what none has kept. */
export function beginRestart(context: FaultContext, hosts: readonly { readonly name: string }[]): () => void {
  const { gateways, whole } = context.world;
  const end = beginCause(context, "restart", hosts);
  function* endWhenHeard(): Steps {
    const indexes = new Map(
      [...whole.invariants.committedStates].map(([id, { appliedIndex }]) => [id, appliedIndex]),
    );
    const isHeard = ({ index, watch }) => watch.hearsAllMembers && index >= indexes.get(watch.id);
    for (const gateway of gateways) yield () => gateway.serving.changes.streams.every(isHeard);
    end();
  }
  return () => runSteps(whole, endWhenHeard());
}

export function recordFault(
  { counts, world }: FaultContext,
  kind: string,
  hosts: readonly { readonly name: string }[],
  detail = "",
): void {
  counts[kind] = (counts[kind] ?? 0) + 1;
  world.whole.trace.event(hosts.map(({ name }) => name).join(), `fault: ${kind} ${detail}`);
}

/** How long a fault lasts, in milliseconds. */
export function aWhile({ random, swarm }: FaultContext): number {
  return random.below(3 * swarm.electionTimeoutMs);
}

/** The first moments of a fault are the most telling, so all clients are active in them. */
export function rush({ audience, swarm }: FaultContext): void {
  for (const client of audience.clients) client.rush(swarm.electionTimeoutMs);
}

export function isUp({ process }): boolean {
  return process?.node.raftStatus().state === "up";
}
