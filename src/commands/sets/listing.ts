// All members of a set, and a walk over them: SMEMBERS, SSCAN.

import { SetValue } from "../../values/set/set-value.ts";
import type { Reply } from "../../resp/reply.ts";
import { type Command, dataCommand, onBytes } from "../../engine/command.ts";
import { scanElements, walkArguments, type WalkedElements } from "../elements.ts";
import { readCollection } from "../typed-entry.ts";
import { scansElements } from "../costs/scans.ts";
import { plain } from "../../engine/limits/work.ts";

const smembers = dataCommand({
  name: "smembers",
  summary: "Lists every member that a set has.",
  since: "1.0.0",
  group: "set",
  complexity: "O(N) with N members of the set",
  flags: ["readonly"],
  work: plain,
  keys: ["RO access"],
  syntax: "key",
  tips: ["nondeterministic_output_order"],
  ...onBytes((context, args) => {
    const entry = readCollection(context, args[1] ?? "", SetValue);
    if (entry !== null) answerMembers(context.reply, entry?.value);
  }),
});

const sscan = dataCommand({
  name: "sscan",
  summary: "Walks over the members of a set step by step.",
  since: "2.8.0",
  group: "set",
  complexity: "O(COUNT) a step, O(N) for the whole walk with N members",
  flags: ["readonly"],
  work: scansElements,
  keys: ["RO access"],
  syntax: `key ${walkArguments}`,
  tips: ["nondeterministic_output"],
  run: (context, args) => scanElements(context, args, walkedMembers),
});

export const setListingCommands: readonly Command[] = [smembers, sscan];

const walkedMembers: WalkedElements<SetValue> = {
  type: SetValue,
  nameAt: (set, at) => set.memberAt(at),
  width: 1,
  write: (set, at, reply) => set.writeMember(at, reply),
};

/** All members of `set`, in its order; none without it. */
export function answerMembers(reply: Reply, set: SetValue | undefined): void {
  reply.set(set?.size ?? 0);
  if (set === undefined) return;
  for (let at = set.first(); at >= 0; at = set.next(at)) set.writeMember(at, reply);
}
