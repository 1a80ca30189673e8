// Commands whose effect on one shard depends on another shard's data, but not on whole values. The shards answer probes when they
// lock their keys, and from the answers the coordinator decides what each shard runs.

import type { InnerCall } from "../transactions/codec.ts";
import { integerIn, integerReply, isErrorReply } from "./encoded-replies.ts";
import type { FoundCall } from "./footprint.ts";
import { firstErrorOrFirst, type Layout, type Split, type Step, stepsByShard } from "./splits.ts";

/** What is done once the probes are answered. */
export interface Verdict {
  /** Whether the steps that the shards have stored are run. */
  readonly runsSteps: boolean;
  /** Steps to run after the stored ones. */
  readonly late: readonly Step[];
  /** Makes the reply from the replies of the stored steps that have run, followed by those of the late steps. */
  merge(replies: readonly string[]): string;
}

export interface Conditional {
  /** Answered in RESP2. */
  readonly probes: readonly Step[];
  readonly steps: readonly Step[];
  decide(probes: readonly string[]): Verdict;
}

/** A split, which needs no probes. */
export function unconditional({ steps, merge }: Split): Conditional {
  return { probes: [], steps, decide: () => ({ runsSteps: true, late: [], merge }) };
}

/** No shard runs anything. */
export function answerWith(reply: string): Verdict {
  return { runsSteps: false, late: [], merge: () => reply };
}

/** The shards run these steps instead of the stored ones. */
export function runInstead(...late: readonly Step[]): Verdict {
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
export function ifExisting(call: FoundCall, layout: Layout, test: ExistenceTest): Conditional {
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

export type Planner = (call: FoundCall, layout: Layout) => Conditional;

/** Runs `step` on all shards that own slots, unless one of them answers `check` with an error. */
export function unlessOneObjects(step: InnerCall, check: readonly string[], { owners }: Layout): Conditional {
  const onAll = (args: readonly string[]): Step[] =>
    owners.map((shardId) => ({ shardId, dbIndex: step.dbIndex, args }));
  return {
    probes: onAll(check),
    steps: onAll(step.args),
    decide(probes) {
      const objection = probes.find(isErrorReply);
      return objection === undefined
        ? { runsSteps: true, late: [], merge: firstErrorOrFirst }
        : answerWith(objection);
    },
  };
}
