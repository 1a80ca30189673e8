// Whether a read is cheap enough for every replica to run it and keep its reply (forwarding/logged-reads.ts). The leader judges by its
// applied state: from the size of the values if they are small, and otherwise by a trial that stops at the limits.
//
// A write that is not applied yet can make the read larger. It then has the limits of any logged transaction.

import { type DataCommand, dataCommand } from "../../engine/command.ts";
import { keysOf } from "../../engine/keys-of.ts";
import { TransactionBudget } from "../../engine/limits/limit.ts";
import { bytesOfArguments } from "../../engine/limits/work.ts";
import { OwnCall } from "../../engine/requests/own-call.ts";
import { Request } from "../../engine/requests/request.ts";
import type { FoundCall } from "../../engine/slots/named-keys.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import type { Replica } from "../../node/replica/replica.ts";
import { workErrors } from "../../resp/work-errors.ts";

/** About 0.2 ms. */
const stepsMax = 50_000;
/** The replicas keep 8 MB of replies for all gateways. */
const replyBytesMax = 32 * 1024;
/** Small numbers take several times their size in a reply. */
const smallBytesMax = replyBytesMax / 4;

/** The read that `trialCommand` runs, and whether it has stayed within the limits. */
const trial: { read: FoundCall | null; isCheap: boolean } = { read: null, isCheap: false };

/** It is in no table of commands. */
const trialCommand: DataCommand = dataCommand({
  name: "raft.trial",
  summary: "Internal: measures a read.",
  since: "0.19.0",
  group: "raft",
  internal: true,
  run(context) {
    const { reply } = context;
    let isTooLarge = false;
    // The guard stops a read once its reply is large and needs memory.
    const take = (): boolean => !(isTooLarge = true);
    reply.guard!.begin({ spareBytes: 0, take, collectGarbage: () => undefined }, "read");
    const budget = new TransactionBudget(context);
    budget.stepsLeft = stepsMax;
    budget.execute(trial.read!, context.dbIndex, reply);
    isTooLarge ||= reply.sizeBytes! > replyBytesMax || reply.lastError === workErrors.tooMuchWork;
    trial.isCheap = !isTooLarge && budget.stepsLeft >= 0;
  },
});

/** `read` must be loggable. A larger value that is not in memory is not cheap. */
export function isCheapRead({ reads, stateMachine }: Replica, read: FoundCall, nowMs: number): boolean {
  const { keyspace } = stateMachine;
  if (isSmall(keyspace, read)) return true;
  // A command that ends a wait can let the next request of that client in, and no read can run within it.
  if (keyspace.openCollections.isInWrite || read.args.length > stepsMax) return false;
  const caller = new OwnCall(() => undefined);
  if (!reads.prefetch.isReady(new Request(caller, read.command, read.args, read.dbIndex, false)))
    return false;
  // Neither statistics nor subscribers learn of the trial.
  const { counters, observer } = keyspace;
  const { hits, misses } = counters;
  keyspace.observer = null;
  trial.read = read;
  trial.isCheap = false;
  const call = new Request(caller, trialCommand, [trialCommand.name], read.dbIndex, false);
  stateMachine.read(call, caller.reply, { nowMs, noTouch: true });
  trial.read = null;
  keyspace.observer = observer;
  counters.hits = hits;
  counters.misses = misses;
  return trial.isCheap;
}

/** The command's work follows its arguments and its reply, and each argument can return at most all values. */
function isSmall(keyspace: Keyspace, { args, command, dbIndex }: FoundCall): boolean {
  const { work } = command;
  if (work?.after !== null || work.multiplies !== false) return false;
  let valueBytes = 0;
  for (const at of keysOf(command, args))
    valueBytes += keyspace.db(dbIndex).peek(args[at]!, true)?.recordBytes ?? 0;
  return bytesOfArguments(args, 1) + (args.length - 1) * valueBytes <= smallBytesMax;
}
