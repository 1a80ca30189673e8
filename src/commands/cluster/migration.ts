// CLUSTER MIGRATION as in Redis 8.4, where the target requests the slots. What Redis calls a task is a job here
// (shard-state/views/migration-jobs.ts).

import { allDatabases, noDatabases } from "../../engine/permissions/databases.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import type { Reply } from "../../resp/reply.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { addressParts } from "../../shard-state/remote-shard.ts";
import type { Shard } from "../../shard-state/shard.ts";
import { formatSlots, type SlotRange, slotsOf } from "../../shard-state/slots.ts";
import { type LocalCommand, localCommand } from "../../engine/command.ts";
import type { ClusterPort } from "../../engine/ports/cluster-port.ts";
import type { LocalContext } from "../../engine/context.ts";
import { migrationEntryCommand } from "../../shard-entries/migration-entries.ts";
import { steeringFacts } from "./members.ts";
import {
  isOver,
  type JobView,
  type JobPhase,
  jobsOf,
  migrationIdsOf,
} from "../../shard-state/views/migration-jobs.ts";
import { leaderName } from "../../shard-state/views/shard-views.ts";
import { slotsIn } from "./slot-claims.ts";
import { partsWith } from "./slot-migrations.ts";

const taskIdDigits = 40;
/** The interval and the maximum number of polls for the start of a requested import. */
const pollMs = 20;
const pollsMax = 250;

/** Redis' names of the states. */
const states: Readonly<Record<JobPhase, string>> = {
  waiting: "connecting",
  sending: "send-bulk-and-stream",
  fenced: "handoff",
  "sending-given-up": "canceled",
  receiving: "accumulate-buffer",
  following: "wait-stream-eof",
  "receiving-given-up": "canceled",
  done: "completed",
};

const migration = localCommand({
  ...steeringFacts,
  name: "cluster|migration",
  databases: (args) => (args[2]?.toLowerCase() === "status" ? noDatabases : allDatabases),
  summary: "Starts, inspects or cancels the migration of slots from another shard to this shard.",
  since: "8.4.0",
  complexity: "O(N) with N slots in the ranges; the keys migrate in the background",
  syntax: `subcommand=<IMPORT <start-slot:int end-slot:int>... | CANCEL <ID task-id | ALL> |
    STATUS <ID task-id | ALL>>`,
  run(context, args) {
    const { reply, cluster } = context;
    const [, , word = "", which = "", id = ""] = args;
    const act = word.toLowerCase();
    if (act === "import")
      return args.length % 2 === 0 ? reply.error(wrongArity) : importSlots(context, args.slice(3));
    const isOne = which.toLowerCase() === "id";
    if ((act !== "status" && act !== "cancel") || (!isOne && which.toLowerCase() !== "all"))
      return reply.error(shardErrors.unknownArgument);
    if (args.length !== (isOne ? 5 : 4)) return reply.error(wrongArity);
    const shard = cluster.keyspace?.shard ?? null;
    const all = shard === null ? [] : jobsOf(shard, cluster.nowMs());
    const tasks = isOne ? all.filter((task) => task.id === id) : all;
    if (act === "cancel") return cancel(context, tasks);
    reply.array(tasks.length);
    for (const task of tasks) describe(reply, cluster, task);
  },
});

const wrongArity = errorFor.wrongArity("cluster|migration");

function describe(reply: Reply, cluster: ClusterPort, task: JobView): void {
  const { id, slots, source, target, phase, begunMs, changedMs, pausedMs } = task;
  const isLost = isOver(task) && phase !== "done";
  const fields: readonly (readonly [string, string | number])[] = [
    ["id", id],
    ["slots", formatSlots(slots).replaceAll(",", " ")],
    ["source", leaderName(cluster, source)],
    ["dest", leaderName(cluster, target)],
    ["operation", source === cluster.keyspace?.shard?.id ? "migrate" : "import"],
    ["state", states[phase]],
    ["last_error", isLost ? "the migration was cancelled" : ""],
    ["retries", 0],
    ["create_time", begunMs],
    ["start_time", begunMs],
    ["end_time", isOver(task) ? changedMs : -1],
    ["write_pause_ms", pausedMs],
  ];
  reply.map(fields.length);
  for (const [name, value] of fields) {
    reply.bulk(name);
    if (typeof value === "number") reply.integer(value);
    else reply.bulk(value);
  }
}

// ── Import ──────────────────────────────────────────────────────────────────────────────────────────────────────────

/** `words` are the first and the last slot of each range. */
function importSlots(context: LocalContext, words: readonly string[]): void {
  const { client, cluster, reply, server } = context;
  const slots = slotsIn(words);
  if (typeof slots === "string") return reply.error(slots);
  const shard = cluster.keyspace?.shard ?? null;
  if (shard === null) return reply.error(cluster.stateError() ?? shardErrors.notOneOfSeveral);
  const source = sourceOf(shard, slots);
  if (typeof source === "string") return reply.error(source);
  const later = client.answerLater();
  const fail = (error: string): void => later.answer((out) => out.error(error));
  const address = addressParts(shard.remoteShards.get(source.id)?.nodes[0]?.address ?? "");
  cluster.calls.askOther(address, ["INFO", "keyspace", "raft_general"], (info) => {
    if (info?.kind !== "bulk") return fail(info?.kind === "error" ? info.text : errors.timeoutNoReply);
    const keyCount = [...info.text.matchAll(/:keys=(\d+)/g)].reduce(
      (sum, [, count]) => sum + Number(count),
      0,
    );
    const task = server.access.randomDigits(taskIdDigits);
    const parts = partsWith(keyCount, slots, { shard, owner: source.id });
    const ids = migrationIdsOf(task, parts.length);
    const migrations = parts.flatMap((part, at) => [ids[at] ?? "", shard.id, formatSlots(part)]);
    cluster.calls.askOther(
      address,
      ["RAFT.RELAY", source.id, migrationEntryCommand.name, "begin", ...migrations],
      (begun) => {
        if (begun?.kind === "integer" && Number(begun.value) === 1)
          awaitTask(context, task, () => later.answer((out) => out.bulk(task)));
        else if (begun?.kind === "integer") fail(shardErrors.slotsNotServedHere);
        else fail(begun?.kind === "error" ? begun.text : errors.timeoutNoReply);
      },
    );
  });
}

/** The one shard that owns all of them, or the error reply. */
function sourceOf(shard: Shard, slots: readonly SlotRange[]): { readonly id: string } | string {
  for (const incoming of shard.incomingMigrations.values()) {
    if (incoming.stage !== "staging") continue;
    for (const { first, last } of slots)
      if (incoming.slots.some((range) => range.first <= last && first <= range.last))
        return shardErrors.importsOverlap(first, last);
  }
  const owners = new Set<string>();
  for (const slot of slotsOf(slots)) {
    const owner = shard.table.ownerOf(slot);
    if (owner === "") return shardErrors.slotOfNobody(slot);
    owners.add(owner);
  }
  const [id = ""] = owners;
  if (owners.size > 1) return shardErrors.severalSources;
  return id === shard.id ? shardErrors.ownSlotRange : { id };
}

/** Calls `done` once this node knows the task. */
function awaitTask(context: LocalContext, task: string, done: () => void, polls = pollsMax): void {
  const { cluster, server } = context;
  const shard = cluster.keyspace?.shard ?? null;
  if (polls === 0 || shard === null || jobsOf(shard, cluster.nowMs()).some(({ id }) => id === task)) done();
  else server.after(pollMs, () => awaitTask(context, task, done, polls - 1));
}

// ── Cancel ──────────────────────────────────────────────────────────────────────────────────────────────────────────

/** Replies with the number of cancelled tasks. */
function cancel({ client, cluster }: LocalContext, tasks: readonly JobView[]): void {
  const open = tasks.filter((task) => !isOver(task));
  const calls = open.flatMap(({ migrationIds, source }) =>
    migrationIds.map((id) => ({ source, args: [migrationEntryCommand.name, "cancel", id] })),
  );
  const later = client.answerLater();
  const shard = cluster.keyspace?.shard ?? null;
  let left = calls.length;
  let error: string | null = null;
  const end = (): void =>
    later.answer((out) => (error === null ? out.integer(open.length) : out.error(error)));
  if (left === 0) return end();
  const answered = (failure: string | null): void => {
    error ??= failure;
    if (--left === 0) end();
  };
  for (const { source, args } of calls) {
    const node = shard?.remoteShards.get(source)?.nodes[0];
    if (node === undefined)
      cluster.calls.ask({ args, dbIndex: 0 }, (answer) =>
        answered(answer.kind === "error" ? answer.text : null),
      );
    else
      cluster.calls.askOther(addressParts(node.address), ["RAFT.RELAY", source, ...args], (answer) => {
        if (answer === null) answered(errors.timeoutNoReply);
        else answered(answer.kind === "error" ? answer.text : null);
      });
  }
}

export const migrationCommands: readonly LocalCommand[] = [migration];
