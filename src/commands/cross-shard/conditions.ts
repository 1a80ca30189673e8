// Commands whose effect on one shard depends on what another one holds, but not on whole values. The shards answer probes when they lock
// their keys, and the coordinator decides from those what each of them runs.

import { errors } from "../../resp/errors.ts";
import { searchErrors } from "../../resp/search-errors.ts";
import { pinCheckCommand } from "../cluster/pinning.ts";
import { changesFeeds, feedCheckCommand } from "../feeds/definition.ts";
import { keysOf } from "../keys-of.ts";
import { indexCheckCommand } from "../search/definition-changes.ts";
import { parseId } from "../streams/ids.ts";
import { deadlineIn, parseSetOptions } from "../strings/set-options.ts";
import { readDeadline } from "../waiting/timeout.ts";
import { errorReply, integerIn, integerReply, isErrorReply, isNilReply, textIn } from "./encoded-replies.ts";
import type { FoundCall } from "./footprint.ts";
import { isWellFormedPop, popArgsWith, popForms } from "./pops.ts";
import {
  firstErrorOrFirst,
  type Layout,
  readingStreams,
  settingPairs,
  type Split,
  type Step,
  stepAt,
  stepsByShard,
} from "./splits.ts";

/** What is done once the probes are answered. */
export interface Verdict {
  /** Whether the steps that the shards have stored are run. */
  readonly runsSteps: boolean;
  /** To be run after those. */
  readonly late: readonly Step[];
  /** The reply from those of the steps that have run, and then of the late ones. */
  merge(replies: readonly string[]): string;
}

export interface Conditional {
  /** Answered in RESP2. */
  readonly probes: readonly Step[];
  readonly steps: readonly Step[];
  decide(probes: readonly string[]): Verdict;
}

export function unconditional({ steps, merge }: Split): Conditional {
  return { probes: [], steps, decide: () => ({ runsSteps: true, late: [], merge }) };
}

function answering(reply: string): Verdict {
  return { runsSteps: false, late: [], merge: () => reply };
}

function running(...late: readonly Step[]): Verdict {
  return { runsSteps: false, late, merge: firstErrorOrFirst };
}

interface ExistenceTest {
  /** One for each shard. */
  readonly steps: readonly Step[];
  readonly mustExist: boolean;
  /** The verdict if the shard of that step fails the test. */
  readonly otherwise: (step: Step) => Verdict;
}

/** Runs the steps if all keys exist, or none; the reply is 1 then. */
function ifExisting(call: FoundCall, layout: Layout, test: ExistenceTest): Conditional {
  const { steps, mustExist, otherwise } = test;
  const probes = stepsByShard(call, layout, (keys) => ["exists", ...keys.map((at) => call.args[at]!)]);
  return {
    probes,
    steps,
    decide(counts) {
      const failed = probes.findIndex(
        ({ args }, at) => integerIn(counts[at]!) !== (mustExist ? args.length - 1 : 0),
      );
      return failed < 0
        ? { runsSteps: true, late: [], merge: (replies) => replies.find(isErrorReply) ?? integerReply(1) }
        : otherwise(steps[failed]!);
    },
  };
}

function settingIfNew(call: FoundCall, layout: Layout): Conditional {
  const split = settingPairs(call, layout);
  if (split.steps.length === 0) return unconditional(split);
  const { steps } = split;
  return ifExisting(call, layout, { steps, mustExist: false, otherwise: () => answering(integerReply(0)) });
}

function settingWithOptions(call: FoundCall, layout: Layout): Conditional {
  const { command, args } = call;
  const end = 2 + 2 * keysOf(command, args).length;
  const steps = stepsByShard(call, layout, (positions) => [
    args[0]!,
    String(positions.length),
    ...positions.flatMap((at) => args.slice(at, at + 2)),
    ...args.slice(end),
  ]);
  // The last value is missing, which its shard says.
  if (end > args.length) {
    const step = stepAt(call, layout, args.at(-1)!, [args[0]!, "2", args.at(-1)!, ""]);
    return unconditional({ steps: [step], merge: firstErrorOrFirst });
  }
  const split = { steps, merge: firstErrorOrFirst };
  const options = parseSetOptions(args, end, { get: false, comparison: false });
  const isValid = options !== null && typeof deadlineIn(options, 0, command.name) !== "string";
  if (!isValid || options.condition === "none") return unconditional(split);
  // A shard that fails the test changes nothing. It answers 0, or that the expiry time overflows at its present time.
  return ifExisting(call, layout, { steps, mustExist: options.condition === "xx", otherwise: running });
}

function popping(call: FoundCall, layout: Layout): Conditional {
  const keys = keysOf(call.command, call.args).map((at) => call.args[at]!);
  // With as many arguments as before, the first key's shard gives the right error.
  if (!isWellFormedPop(popForms.get(call.command.name)!, call.args)) {
    const step = stepAt(call, layout, keys[0]!, popArgsWith(call, keys.fill(keys[0]!)));
    return unconditional({ steps: [step], merge: firstErrorOrFirst });
  }
  return {
    probes: keys.map((key) => stepAt(call, layout, key, ["exists", key])),
    steps: [],
    decide(probes) {
      const key = keys[Math.max(0, probes.indexOf(integerReply(1)))]!;
      return running(stepAt(call, layout, key, popArgsWith(call, [key])));
    },
  };
}

/** LMOVE and its variants. Only the element travels. */
function movingElement(call: FoundCall, layout: Layout): Conditional {
  const { command, args } = call;
  const [, source = "", destination = ""] = args;
  const ends = command.name.endsWith("move")
    ? args.slice(3, 5).map((end) => end.toLowerCase())
    : ["right", "left"];
  const [from, to] = ends.map((end) => ({ left: "l", right: "r" })[end]);
  // On its source alone, the command gives the right reply where nothing moves.
  const alone = stepAt(call, layout, source, args.with(2, source));
  const hasBadTimeout = command.waits !== undefined && typeof readDeadline(args.at(-1)!, 0) === "string";
  if (typeof from !== "string" || typeof to !== "string" || hasBadTimeout)
    return unconditional({ steps: [alone], merge: firstErrorOrFirst });
  return {
    probes: [
      stepAt(call, layout, source, ["lindex", source, from === "l" ? "0" : "-1"]),
      stepAt(call, layout, destination, ["llen", destination]),
    ],
    steps: [],
    decide([element = "", length = ""]) {
      if (isNilReply(element) || isErrorReply(element)) return running(alone);
      if (isErrorReply(length)) return answering(errorReply(errors.wrongType));
      return running(
        stepAt(call, layout, source, [`${from}pop`, source]),
        stepAt(call, layout, destination, [`${to}push`, destination, textIn(element)]),
      );
    },
  };
}

function movingMember(call: FoundCall, layout: Layout): Conditional {
  const [, source = "", destination = "", member = ""] = call.args;
  return {
    probes: [
      stepAt(call, layout, source, ["scard", source]),
      stepAt(call, layout, source, ["sismember", source, member]),
      stepAt(call, layout, destination, ["scard", destination]),
    ],
    steps: [],
    decide([size = "", isMember = "", otherSize = ""]) {
      if (isErrorReply(size) || integerIn(size) === 0) return answering(size);
      if (isErrorReply(otherSize)) return answering(otherSize);
      if (integerIn(isMember) === 0) return answering(isMember);
      return running(
        stepAt(call, layout, source, ["srem", source, member]),
        stepAt(call, layout, destination, ["sadd", destination, member]),
      );
    },
  };
}

/** XREADGROUP delivers nothing if one of its streams has an error: then it runs on that stream alone. */
function readingAsConsumer(call: FoundCall, layout: Layout): Conditional {
  const { args } = call;
  const { steps, merge } = readingStreams(call, layout);
  const group = args[args.findIndex((arg) => arg.toLowerCase() === "group") + 1]!;
  const keys = keysOf(call.command, args).map((at) => args[at]!);
  return {
    probes: steps.map((step, at) => ({ ...step, args: ["xpending", keys[at]!, group, "-", "+", "0"] })),
    steps,
    decide(probes) {
      const faulty = steps.find(({ args: own }, at) => {
        const id = own.at(-1)!;
        return isErrorReply(probes[at]!) || (id !== ">" && parseId(id) === null);
      });
      return faulty === undefined ? { runsSteps: true, late: [], merge } : running(faulty);
    },
  };
}

/** A command of all-shard-changes.ts runs on all shards, unless one objects. */
function changingAllShards({ command, args, dbIndex }: FoundCall, { owners }: Layout): Conditional {
  const isOfIndex = command.group === "search";
  const check = changesFeeds(command) ? feedCheckCommand : pinCheckCommand;
  const onAll = (each: readonly string[]): Step[] =>
    owners.map((shardId) => ({ shardId, dbIndex: isOfIndex ? dbIndex : 0, args: each }));
  return {
    probes: onAll(
      isOfIndex ? [indexCheckCommand.name, ...args] : [check.name, command.name, ...args.slice(2)],
    ),
    steps: onAll(args),
    decide(probes) {
      const objection = probes.find(isErrorReply);
      if (objection?.startsWith(`-ERR unknown command '${indexCheckCommand.name}'`) === true)
        return answering(errorReply(searchErrors.shardTooOld));
      return objection === undefined
        ? { runsSteps: true, late: [], merge: firstErrorOrFirst }
        : answering(objection);
    },
  };
}

type Planner = (call: FoundCall, layout: Layout) => Conditional;

/** By the command's name. */
export const conditionals: ReadonlyMap<string, Planner> = new Map<string, Planner>([
  ["msetnx", settingIfNew],
  ["msetex", settingWithOptions],
  // XGROUP CREATE has one key, and so needs no planner.
  ...["pindb", "unpindb", "create", "drop"].map((name) => [name, changingAllShards] as const),
  ...["create", "alter", "dropindex", "aliasadd", "aliasupdate", "aliasdel"].map(
    (name) => [`ft.${name}`, changingAllShards] as const,
  ),
  ["smove", movingMember],
  ["xreadgroup", readingAsConsumer],
  ...["lmove", "blmove", "rpoplpush", "brpoplpush"].map((name) => [name, movingElement] as const),
  ...Array.from(popForms.keys(), (name) => [name, popping] as const),
]);
