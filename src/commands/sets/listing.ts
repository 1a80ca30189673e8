// All members of a set, and a walk over them: SMEMBERS, SSCAN.

import { SetValue } from "../../values/set/set-value.ts";
import type { Reply } from "../../resp/reply.ts";
import type { ArgumentSpec, Command, DataCommand } from "../../engine/command.ts";
import { scanElements, walkArguments, type WalkedElements } from "../elements.ts";
import { oneKey } from "../../engine/key-specs.ts";
import { readCollection } from "../typed-entry.ts";
import { scansElements } from "../costs/scans.ts";
import { plain } from "../../engine/limits/work.ts";

const key: ArgumentSpec = { name: "key", type: "key", keySpecIndex: 0 };

const smembers = {
  name: "smembers",
  scope: "data",
  summary: "Lists every member that a set has.",
  since: "1.0.0",
  group: "set",
  complexity: "O(N) with N members of the set",
  arity: 2,
  flags: ["readonly"],
  work: plain,
  keySpecs: [oneKey(1, "RO", "access")],
  arguments: [key],
  tips: ["nondeterministic_output_order"],
  run(context, args) {
    const entry = readCollection(context, args[1] ?? "", SetValue);
    if (entry !== null) answerMembers(context.reply, entry?.value);
  },
} as const satisfies DataCommand;

const sscan = {
  name: "sscan",
  scope: "data",
  summary: "Walks over the members of a set step by step.",
  since: "2.8.0",
  group: "set",
  complexity: "O(COUNT) a step, O(N) for the whole walk with N members",
  arity: -3,
  flags: ["readonly"],
  work: scansElements,
  keySpecs: [oneKey(1, "RO", "access")],
  arguments: [key, ...walkArguments],
  tips: ["nondeterministic_output"],
  run: (context, args) => scanElements(context, args, walkedMembers),
} as const satisfies DataCommand;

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
