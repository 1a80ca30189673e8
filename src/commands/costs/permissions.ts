// What it costs to check a script's call against the permissions of a user who may not do everything.

import type { User } from "../../engine/permissions/user.ts";
import { channelsOf } from "../../engine/permissions/channels.ts";
import { keysOf } from "../../engine/keys-of.ts";
import type { FoundCommand } from "../../engine/table.ts";
import { globCost, type GlobCost, globSteps } from "./glob.ts";

const stepsPerCheck = 30;
const stepsPerSelector = 3;
const stepsPerName = 20;
/** A check ends at the first pattern that matches, and a comparison at the first byte that does not. */
const comparedShare = 1 / 2;

/** What all patterns of a user cost together. */
interface PatternCosts {
  readonly keys: GlobCost;
  readonly channels: GlobCost;
}

/** Users that commands run for never change: a change builds another. */
const costsByUser = new WeakMap<User, PatternCosts>();

/** The charge for `denialFor(user, found, args)`. */
export function permissionSteps(user: User, found: FoundCommand, args: readonly string[]): number {
  const { keys, channels } = costsOf(user);
  let steps = stepsPerCheck + user.selectors.length * stepsPerSelector;
  if (keys.perName > 0) for (const at of keysOf(found.command, args)) steps += nameSteps(keys, args[at]!);
  if (found.command.group === "pubsub")
    for (const { position } of channelsOf(found, args)) steps += nameSteps(channels, args[position]!);
  return steps;
}

function nameSteps(cost: GlobCost, name: string): number {
  return stepsPerName + globSteps(cost, name.length) * comparedShare;
}

function costsOf(user: User): PatternCosts {
  let costs = costsByUser.get(user);
  if (costs === undefined) {
    const { selectors } = user;
    costs = {
      keys: costOfRules(selectors.map((selector) => (selector.allKeys ? "" : selector.keysText))),
      channels: costOfRules(selectors.map((selector) => (selector.allChannels ? "" : selector.channelsText))),
    };
    costsByUser.set(user, costs);
  }
  return costs;
}

/** Each text has rules separated by spaces; the few chars before a rule's pattern count as part of it. */
function costOfRules(texts: readonly string[]): GlobCost {
  const total = { perName: 0, perByte: 0 };
  for (const rule of texts.flatMap((text) => (text === "" ? [] : text.split(" ")))) {
    const { perName, perByte } = globCost(rule);
    total.perName += perName;
    total.perByte += perByte;
  }
  return total;
}
