// Members of a sorted set in no order of theirs: a walk over all (ZSCAN), and some at random (ZRANDMEMBER).

import { formatDouble, formatLongDigits } from "../../base/numbers/format-double.ts";
import { SortedSetValue } from "../../values/sorted-set/sorted-set-value.ts";
import { type Command, dataCommand } from "../../engine/command.ts";
import {
  type PickedElements,
  pickElements,
  scanElements,
  walkArguments,
  type WalkedElements,
} from "../elements.ts";
import { picksElements } from "../costs/elements.ts";
import { scansScores } from "../costs/scans.ts";

const zscan = dataCommand({
  name: "zscan",
  summary: "Walks over the members of a sorted set and their scores step by step.",
  since: "2.8.0",
  history: [["8.0.0", "Takes `NOSCORES`, as in Valkey."]],
  group: "sorted-set",
  complexity: "O(COUNT) a step, O(N) for the whole walk with N members",
  flags: ["readonly"],
  work: scansScores,
  keys: ["RO access"],
  syntax: `key ${walkArguments} [NOSCORES]@8.0.0`,
  tips: ["nondeterministic_output"],
  run: (context, args) => scanElements(context, args, walkedMembers),
});

const zrandmember = dataCommand({
  name: "zrandmember",
  summary:
    "Returns members of a sorted set drawn at random: as many different ones, or -count of them in any repetition.",
  since: "6.2.0",
  group: "sorted-set",
  complexity: "O(N) with N members to return",
  flags: ["readonly"],
  work: picksElements,
  keys: ["RO access"],
  syntax: "key options=[count:int [WITHSCORES]]",
  tips: ["nondeterministic_output"],
  run: (context, args) => pickElements(context, args, pickedMembers),
});

export const sortedSetListingCommands: readonly Command[] = [zscan, zrandmember];

const walkedMembers: WalkedElements<SortedSetValue> = {
  type: SortedSetValue,
  nameAt: (set, at) => set.memberAt(at),
  width: 2,
  write(set, at, reply) {
    // Scores are texts here, over RESP3 too, and those of a large set have all digits that a double needs at most.
    const scoreText = set.encoding === "listpack" ? formatDouble : formatLongDigits;
    set.writeMember(at, reply);
    reply.bulk(scoreText(set.scoreAt(at)));
  },
};

const pickedMembers: PickedElements<SortedSetValue> = {
  type: SortedSetValue,
  writeName: (set, at, reply) => set.writeMember(at, reply),
  rest: { option: "withscores", write: (set, at, reply) => reply.double(set.scoreAt(at)) },
};
