// `vlot restart --finalize`: releases the feature level on all shards, and waits until it has risen. No node is restarted.

import { systemClock } from "../../platform/system-clock.ts";
import { pause } from "../retries.ts";
import { addressesOf, startRefusal } from "./next-step.ts";
import type { RestartCalls } from "./restart-calls.ts";
import type { SurveyedNode, Surveyor } from "./survey.ts";

const pauseMs = 200;

/** Resolves to why it has failed, or to null. */
export async function finalize(
  surveyor: Surveyor,
  calls: RestartCalls,
  timeoutSeconds: number,
): Promise<string | null> {
  const nodes = await surveyor.survey();
  const refusal = finalizeRefusal(nodes);
  if (refusal !== null) return `${refusal}\nThe feature level was not changed.`;
  const level = nodes[0]!.status!.buildLevel;
  const oneOfEachShard = [
    ...new Map(nodes.filter(({ isWitness }) => !isWitness).map((node) => [node.shard, node])).values(),
  ];
  const failure =
    (await calls.askAll(nodes, ["FINISH"])) ?? (await calls.askAll(oneOfEachShard, ["RELEASE"]));
  if (failure !== null) return `${failure}\nThe level may have risen. Run vlot restart --finalize again.`;
  for (const endMs = systemClock.monotonicMs() + timeoutSeconds * 1000; ; await pause(pauseMs)) {
    const behind = (await surveyor.survey()).filter(({ status }) => status?.level !== level);
    if (behind.length === 0) break;
    if (systemClock.monotonicMs() > endMs)
      return `the hold is released, but ${addressesOf(behind)} did not reach level ${level} in ${timeoutSeconds} s. See vlot doctor.`;
  }
  console.log(`The cluster runs at feature level ${level}.`);
  return null;
}

/** Why the level would not rise on all shards now. It would otherwise rise at some later moment that nobody has chosen. */
function finalizeRefusal(nodes: readonly SurveyedNode[]): string | null {
  const unready = nodes.find(({ status }) => status?.phase !== "ready");
  if (unready !== undefined)
    return (
      startRefusal(nodes) ??
      `${unready.address}: ${unready.status?.text ?? unready.problem}\nAll members have to be ready. Start that node, or remove it.`
    );
  const newest = Math.max(1, ...nodes.map(({ status }) => Number(status!.buildLevel)));
  const old = nodes.filter(({ status }) => Number(status!.buildLevel) < newest);
  if (old.length > 0)
    return `these nodes still run an older version: ${addressesOf(old)}. Install the new one there, and run vlot restart --hold.`;
  const holding = nodes.filter(({ status }) => status!.heldBy === "option");
  if (holding.length === 0) return null;
  return `max-feature-level holds the level on ${addressesOf(holding)}. Remove it from their configuration, and run CONFIG SET max-feature-level 0 on each.`;
}
