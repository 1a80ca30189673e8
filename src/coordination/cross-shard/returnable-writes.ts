// Some writes may turn out not to be executable when their entry is applied: a script that reaches a key of another shard, and a command
// that would take a reserved element. The leader logs such a write as returnable (`Call.returnable`), and its client's node sends it again.
// Nothing that the connection has sent later may be executed before that. So later commands either join the write in its entry, and are
// returned with it, or wait for its outcome.
//
// Where keys may be evicted, the writes of a client with CLIENT TRACKING are returnable too. If one takes the data over maxmemory, the
// commands behind it are returned, so that their replies follow the invalidations of the evicted keys.

import { mayReachOtherKeys } from "../../engine/slots/attempts.ts";
import { foundCalls, isTransaction } from "../../engine/slots/footprint.ts";
import { hasOtherShards } from "../../engine/slots/ownership.ts";
import { keysTakenByCall } from "../../engine/slots/reserved-keys.ts";
import type { CommandTable } from "../../engine/table.ts";
import { transactionOf } from "../../engine/transactions/codec.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { expectsEviction } from "./eviction-waits.ts";
import type { Replica } from "../../node/replica/replica.ts";
import type { Request } from "../../engine/requests/request.ts";
import { reserveName } from "../../shard-entries/cross-shard/messages.ts";
import type { ShardEnvironment } from "../member.ts";

type Environment = Pick<ShardEnvironment, "commands" | "config">;

/** Sets `request.returnable`. False if the request has to wait for an earlier one of its requester. */
export function placeInSequence(replica: Replica, environment: Environment, request: Request): boolean {
  const { keyspace } = replica.stateMachine;
  const sequence = replica.sequenceOf(request.requester);
  if (sequence !== "none") request.returnable = "next";
  else request.returnable = request.isWrite && mayBeReturned(keyspace, environment, request) ? "first" : "no";
  return sequence !== "closed";
}

function mayBeReturned(keyspace: Keyspace, { commands, config }: Environment, request: Request): boolean {
  const { rules, shard, waiters } = keyspace;
  const isTracked = request.report?.wantsReads === true;
  if (isTracked && rules.endsSequenceAtMemoryLimit && expectsEviction(config, keyspace.limits)) return true;
  if (shard === null || !rules.rollsBackScripts) return false;
  const isAttempt = request.caller.seesOneServer === true && hasOtherShards(keyspace);
  if (isAttempt && hasCallBeyondKeys(commands, request)) return true;
  const reserving = waiters.keysAwaitedBy(reserveName);
  return !reserving.isEmpty && reserving.overlaps(keysTakenByCall(commands, request, false));
}

function hasCallBeyondKeys(commands: CommandTable, request: Request): boolean {
  if (!isTransaction(request)) return mayReachOtherKeys(request);
  return foundCalls(commands, transactionOf(request.args)?.calls ?? []).some(mayReachOtherKeys);
}
