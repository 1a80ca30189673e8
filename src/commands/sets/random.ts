// Members of a set drawn at random: SPOP takes them out, SRANDMEMBER leaves them in.

import { announceRemoval } from "../costs/elements.ts";
import { chargeElements, mustChargeRemoved } from "../../engine/limits/reply-charge.ts";
import { lacksFirstKey } from "../../engine/slots/pops.ts";
import { parseInteger } from "../../base/numbers/parse-integer.ts";
import { SetValue } from "../../values/set/set-value.ts";
import { errors } from "../../resp/errors.ts";
import { type Command, dataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { type PickedElements, pickElements } from "../elements.ts";
import { distinctPicks, PositionSet } from "../positions.ts";
import { findCollection, type TypedEntry } from "../typed-entry.ts";
import { picksElements } from "../costs/elements.ts";
import { answerMembers } from "./listing.ts";
import { addAll } from "../../engine/effects/rewrites.ts";
import { batches } from "../../values/command-text.ts";

const spop = dataCommand({
  name: "spop",
  summary: "Removes members drawn at random from a set and returns them.",
  since: "1.0.0",
  history: [["3.2.0", "Takes a count."]],
  group: "set",
  complexity: "O(N) with N members to remove",
  flags: ["write", "fast"],
  effects: "from-handler",
  work: picksElements,
  keys: ["RW access delete"],
  syntax: "key [count:int]@3.2.0",
  tips: ["nondeterministic_output"],
  drawsRandom: true,
  findsNothing: lacksFirstKey,
  run(context, args) {
    const { reply, db, random } = context;
    if (args.length > 3) return reply.error(errors.syntax);
    if (args.length > 2) return popSeveral(context, args);
    const entry = findCollection(context, args[1] ?? "", SetValue);
    if (entry === null) return;
    if (entry === undefined) return reply.nil();
    const { value } = entry;
    const position = value.positionAt(random.below(value.size));
    announceRemoval(context, entry, 1);
    if (mustChargeRemoved(context, value))
      chargeElements(context, (output) => value.writeMember(position, output));
    value.writeMember(position, reply);
    if (context.effects.isOn) context.effects.add(db.index, ["SREM", entry.key, value.memberAt(position)]);
    value.deleteAt(position);
    db.changed(entry);
  },
});

const srandmember = dataCommand({
  name: "srandmember",
  summary:
    "Returns members of a set drawn at random: as many different ones, or -count of them in any repetition.",
  since: "1.0.0",
  history: [["2.6.0", "Takes a count."]],
  group: "set",
  complexity: "O(N) with N members to return",
  flags: ["readonly"],
  work: picksElements,
  keys: ["RO access"],
  syntax: "key [count:int]@2.6.0",
  tips: ["nondeterministic_output"],
  run(context, args) {
    if (args.length > 3) context.reply.error(errors.syntax);
    else pickElements(context, args, pickedMembers);
  },
});

export const randomMemberCommands: readonly Command[] = [spop, srandmember];

/** With fewer than one member left for so many that go, those that stay are taken over into a new set, as in Redis. */
const removedPerLeftMax = 5;

function popSeveral(context: DataContext, args: readonly string[]): void {
  const { reply, db } = context;
  const count = parseInteger(args[2] ?? "");
  if (count === null || count < 0) return reply.error(errors.notPositive);
  const entry = findCollection(context, args[1] ?? "", SetValue);
  if (entry === null) return;
  if (entry === undefined || count === 0) return reply.set(0);
  if (count < entry.value.size) return popSome(context, entry, Number(count));
  // Redis looks the key up once more to answer all of it, which counts as a hit.
  db.read(entry.key);
  const { value } = entry;
  if (mustChargeRemoved(context, value))
    chargeElements(context, (output) => {
      for (let at = value.first(); at >= 0; at = value.next(at)) value.writeMember(at, output);
    });
  answerMembers(reply, value);
  db.notice(entry.key, "spop");
  db.remove(entry.key);
  context.effects.addResults();
}

/** `count` is less than the size of the set. */
function popSome(context: DataContext, entry: TypedEntry<SetValue>, count: number): void {
  const { reply, db, random } = context;
  const { value } = entry;
  const positions = distinctPicks(value, count, random);
  announceRemoval(context, entry, count);
  if (mustChargeRemoved(context, value))
    chargeElements(context, (output) => positions.forEach((at) => value.writeMember(at, output)));
  reply.set(count);
  positions.forEach((at) => value.writeMember(at, reply));
  if (context.effects.isOn) {
    const members: string[] = [];
    positions.forEach((at) => members.push(value.memberAt(at)));
    addAll(context, batches(["SREM", entry.key], members));
  }
  const isLarge = positions instanceof PositionSet;
  if ((value.size - count) * removedPerLeftMax <= count) {
    const removed = isLarge ? positions : new Set(positions);
    const rest = value.without(count, (at) => removed.has(at));
    return rest === value ? db.changed(entry) : db.replaceValue(entry, rest);
  }
  // From the last to the first: the positions before stay as they are.
  if (isLarge) positions.forEachDescending((at) => value.deleteAt(at));
  else for (let index = count - 1; index >= 0; index--) value.deleteAt(positions[index]!);
  db.changed(entry);
}

const pickedMembers: PickedElements<SetValue> = {
  type: SetValue,
  writeName: (set, at, reply) => set.writeMember(at, reply),
};
