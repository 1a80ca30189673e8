// What an operator sees of a virtual world: the findings of `vlot doctor`, the verdict of `vlot status`, and /readyz.

import { isHealthy, nodeStatuses } from "../../../src/cli/status.ts";
import { addressProblemOf } from "../../../src/cli/wait.ts";
import { otherAddresses } from "../../../src/cli/ask-node.ts";
import { ClusterPoller } from "../../../src/health/cluster-poller.ts";
import { infoFields } from "../../../src/health/reply-values.ts";
import { ShardsPoller } from "../../../src/health/shards-poller.ts";
import { readiness } from "../../../src/web/health.ts";
import { virtualPort } from "../world/virtual-process.ts";
import { worldStartMs } from "../world/virtual-time.ts";

/** About the number of voters and the speed of disks, which a history chooses, and about what its faults have left in the statistics. */
const unrelated = /voters|leaders within an hour|to sync the log|Writes wait for/;

/** As long as the subcommands wait for a node. */
const timeoutMs = 2000;

/** The operator is logged in on `machine`. */
function ask(world, machine, { host }, args) {
  const name = world.network.reachedFrom(machine.name, host);
  const stillForMs = world.machines.find((each) => each.name === name)?.process?.stillForMs ?? 0;
  const isLimited = world.network.packetBytesMax(name, machine.name) < Infinity;
  if (isLimited && args[0] === "INFO") return { kind: "unreachable", reason: "timed out" };
  return (
    (name === "" || stillForMs > timeoutMs ? null : world.tryCall(name, args)) ?? {
      kind: "unreachable",
      reason: "no answer",
    }
  );
}

function addressOf(world, machine) {
  return { host: world.network.addressOf(machine.name), port: virtualPort };
}

function pollerOptions(world, machine) {
  return {
    start: addressOf(world, machine),
    ask: (address, args) => Promise.resolve(ask(world, machine, address, args)),
    clock: { monotonicMs: () => world.time.nowMs, wallMs: () => worldStartMs + world.time.nowMs },
    isEncrypted: false,
  };
}

/** Without hints. */
export async function doctor(world, machine) {
  const { findings } = await new ClusterPoller({
    ...pollerOptions(world, machine),
    readsSettings: false,
  }).poll();
  return findings.filter(({ severity, text }) => severity !== "hint" && !unrelated.test(text));
}

/** With hints, and with the findings about options and shards. */
export async function allFindings(world, machine) {
  const { cluster } = await new ShardsPoller({
    ...pollerOptions(world, machine),
    readsSettings: true,
  }).poll();
  return cluster.findings;
}

function reportFrom(world, machine, address) {
  const reply = ask(world, machine, address, ["INFO", "raft", "tier"]);
  return { address, problem: reply.kind === "unreachable" ? reply.reason : null, fields: infoFields(reply) };
}

/** Why `vlot wait` fails because of an address; null if it does not. */
export function waitProblem(world, machine) {
  const reportOf = (address) => reportFrom(world, machine, address);
  return addressProblemOf(reportOf(addressOf(world, machine)), async (address) => reportOf(address));
}

export function isStatusHealthy(world, machine) {
  const reportOf = (address) => reportFrom(world, machine, address);
  const start = reportOf(addressOf(world, machine));
  return isHealthy(nodeStatuses([start, ...otherAddresses(start).map(reportOf)]));
}

export function isReady({ process }) {
  return process !== null && readiness(process.node, process.config.get("follower-mode")).isWell;
}

/** Runs the finding's command if it is one of `vlot cli`; false if it is not. */
export function follow(world, { command }) {
  const [, host, line] = /^vlot cli (\S+):\d+ (RAFT\.(?:CLUSTER REJOIN|RESET_TIME))$/.exec(command) ?? [];
  if (host !== undefined) world.call(world.network.machineAt(host), line.split(" "));
  return host !== undefined;
}
