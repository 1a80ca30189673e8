// Positions one by one: GEOADD, and what a member's position is or how far two are apart. They are kept as the scores of a sorted
// set, so all its commands work on them as well.

import { SortedSetValue } from "../../values/sorted-set/sorted-set-value.ts";
import { errors } from "../../resp/errors.ts";
import { type Command, dataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { applyScores, plainRules } from "../sorted-sets/score-changes.ts";
import { readCollection } from "../typed-entry.ts";
import { findsPositions, setsPositions } from "../costs/elements.ts";
import { distance } from "./distance.ts";
import { geohashOf, positionOf, scoreAt } from "./geohash.ts";
import { answerPosition, readPosition } from "./position-text.ts";
import { formatLength, metresPer } from "./units.ts";

const geoadd = dataCommand({
  name: "geoadd",
  event: "zadd",
  summary: "Gives members of a sorted set positions and returns how many of them are new.",
  since: "3.2.0",
  history: [["6.2.0", "Takes `CH`, `NX` and `XX`."]],
  group: "geo",
  complexity: "O(log N) a member with N members in the set",
  flags: ["write", "denyoom"],
  effects: "from-handler",
  work: setsPositions,
  keys: ["RW update"],
  syntax: "key condition=[NX | XX]@6.2.0 [change=CH]@6.2.0 data=<longitude:double latitude:double member>...",
  run: addMembers,
});

const readFacts = {
  since: "3.2.0",
  group: "geo",
  flags: ["readonly"],
  work: findsPositions,
  keys: ["RO access"],
} as const;

const geodist = dataCommand({
  ...readFacts,
  name: "geodist",
  summary: "Returns how far two members are apart, nil if one of them is not there.",
  syntax: "key member1 member2 unit=[M | KM | FT | MI]",
  run(context, args) {
    const { reply } = context;
    const metresPerUnit = args.length === 5 ? metresPer(args[4] ?? "") : 1;
    if (metresPerUnit === undefined) return reply.error(errors.unitInvalid);
    if (args.length > 5) return reply.error(errors.syntax);
    const entry = readCollection(context, args[1] ?? "", SortedSetValue);
    if (entry === null) return;
    const from = entry?.value.scoreOf(args[2] ?? "");
    const to = entry?.value.scoreOf(args[3] ?? "");
    if (from === undefined || to === undefined) return reply.nil();
    reply.bulk(formatLength(distance(positionOf(from), positionOf(to)) / metresPerUnit));
  },
});

const geohash = dataCommand({
  ...readFacts,
  name: "geohash",
  summary: "Returns the positions of members as geohashes of 11 characters.",
  complexity: "O(N) with N members to look up",
  syntax: "key [member...]",
  run(context, args) {
    const { reply } = context;
    const entry = readCollection(context, args[1] ?? "", SortedSetValue);
    if (entry === null) return;
    reply.array(args.length - 2);
    for (let at = 2; at < args.length; at++) {
      const score = entry?.value.scoreOf(args[at] ?? "");
      if (score === undefined) reply.nil();
      else reply.bulk(geohashOf(score));
    }
  },
});

const geopos = dataCommand({
  ...readFacts,
  name: "geopos",
  summary: "Returns the longitudes and latitudes of members, nil for those that are not there.",
  complexity: "O(N) with N members to look up",
  syntax: "key [member...]",
  run(context, args) {
    const { reply } = context;
    const entry = readCollection(context, args[1] ?? "", SortedSetValue);
    if (entry === null) return;
    reply.array(args.length - 2);
    for (let at = 2; at < args.length; at++) {
      const score = entry?.value.scoreOf(args[at] ?? "");
      if (score === undefined) reply.nilArray();
      else answerPosition(reply, positionOf(score));
    }
  },
});

export const geoMemberCommands: readonly Command[] = [geoadd, geodist, geohash, geopos];

interface AddOptions {
  nx: boolean;
  xx: boolean;
  countsChanges: boolean;
  /** Where the first position is. */
  from: number;
}

function addMembers(context: DataContext, args: readonly string[]): void {
  const { reply } = context;
  const { nx, xx, countsChanges, from } = readAddOptions(args);
  const isComplete = args.length > from && (args.length - from) % 3 === 0;
  if (!isComplete || (nx && xx)) return reply.error(errors.syntax);
  const scores: number[] = [];
  for (let at = from; at < args.length; at += 3) {
    const position = readPosition(args[at] ?? "", args[at + 1] ?? "");
    if (typeof position === "string") return reply.error(position);
    scores.push(scoreAt(position));
  }
  const rules = { addsOnly: nx, changesOnly: xx, countsChanges, scoresFrom: from, width: 3 };
  applyScores(context, args, scores, { ...plainRules, ...rules });
}

function readAddOptions(args: readonly string[]): AddOptions {
  const options: AddOptions = { nx: false, xx: false, countsChanges: false, from: 2 };
  for (; options.from < args.length; options.from++) {
    const word = args[options.from]?.toLowerCase();
    if (word === "nx") options.nx = true;
    else if (word === "xx") options.xx = true;
    else if (word === "ch") options.countsChanges = true;
    else break;
  }
  return options;
}
