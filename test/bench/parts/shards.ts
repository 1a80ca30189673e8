// Clusters of several shards on this machine.

import { slotCount } from "../../../src/shard-state/slots.ts";
import { Cluster } from "../../support/cluster.ts";
import type { Place } from "../../support/scenario.ts";
import { until } from "../../support/until.ts";
import type { VlotProcess } from "../../support/vlot-process.ts";
import type { Build } from "./servers.ts";

const moveTimeoutMs = 600_000;

/** `count` shards of one node each, the first of which owns all slots; gives their nodes. */
export async function startShards(place: Place, build: Build, count: number): Promise<VlotProcess[]> {
  const nodes: VlotProcess[] = [];
  for (let shard = 0; shard < count; shard++) {
    const options = {
      executable: build.path,
      prefix: `s${shard + 1}`,
      flags: ["--log-segment-size", "64mb"],
    };
    const [node] = (await Cluster.form(place, 1, options)).nodes;
    if (node !== undefined) nodes.push(node);
  }
  const [first, ...others] = nodes;
  for (const other of others) await asked(other, "CLUSTER", "MEET", "127.0.0.1", String(first?.port));
  await until("all shards to know each other", async () => {
    const infos = await Promise.all(nodes.map((node) => node.ask("CLUSTER", "INFO")));
    return infos.every((info) => String(info).includes(`cluster_known_nodes:${count}`));
  });
  return nodes;
}

/** Moves slots between shards, and resolves when the last has arrived. */
export async function moveSlots(
  from: VlotProcess,
  to: VlotProcess,
  [first, last]: readonly [first: number, last: number],
): Promise<void> {
  const before = await slotsAt(to);
  const target = String(await to.ask("CLUSTER", "MYID"));
  await asked(from, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", String(first), String(last), "NODE", target);
  await until(
    `slots ${first} to ${last} to arrive`,
    async () => (await slotsAt(to)) === before + last - first + 1,
    { stallMs: moveTimeoutMs },
  );
}

/** Resolves when no move is under way at a node's shard, and nothing of one is left to do. */
export function movesEnded(node: VlotProcess): Promise<unknown> {
  const isOver = async (): Promise<boolean> =>
    !/"(?!success|cancelled|failed)[\w-]+","message"/.test(
      JSON.stringify(await node.ask("CLUSTER", "GETSLOTMIGRATIONS")),
    );
  return until("all moves to end", isOver, { stallMs: moveTimeoutMs });
}

/** Gives each of the nodes' shards as many slots as the others; the first has all. */
export async function spreadSlots([first, ...others]: readonly VlotProcess[]): Promise<void> {
  const share = slotCount / (others.length + 1);
  for (const [at, node] of others.entries())
    if (first !== undefined)
      await moveSlots(first, node, [Math.ceil((at + 1) * share), Math.ceil((at + 2) * share) - 1]);
}

async function slotsAt(node: VlotProcess): Promise<number> {
  return (await ownSlots(node)).size;
}

/** Those of the node's shard. */
export async function ownSlots(node: VlotProcess): Promise<ReadonlySet<number>> {
  const ranges = (await node.ask("CLUSTER", "SLOTS")) as [number, number, [string, number]][];
  const slots = new Set<number>();
  for (const [first, last, [, port]] of ranges)
    if (port === node.port) for (let slot = first; slot <= last; slot++) slots.add(slot);
  return slots;
}

async function asked(node: VlotProcess, ...command: string[]): Promise<void> {
  const answer = await node.ask(...command);
  if (answer !== "OK") throw new Error(`${command.slice(0, 2).join(" ")}: ${String(answer)}`);
}
