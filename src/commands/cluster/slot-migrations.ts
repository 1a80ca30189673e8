// Slot migration between shards: CLUSTER MIGRATESLOTS and related subcommands as in Valkey 9, and CLUSTER SETSLOT, which migrates one slot
// completely. Each shard's log decides which slots it owns (shard-state/shard.ts).

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { addressParts } from "../../shard-state/remote-shard.ts";
import type { Shard } from "../../shard-state/shard.ts";
import {
  formatSlots,
  rangesIn,
  rangesOf,
  slotCount,
  type SlotRange,
  slotsOf,
} from "../../shard-state/slots.ts";
import { type LocalCommand, localCommand } from "../../engine/command.ts";
import type { ClusterPort } from "../../engine/ports/cluster-port.ts";
import type { LocalContext } from "../../engine/context.ts";
import { outcomeLater } from "../outcome-later.ts";
import { migrationEntryCommand } from "../../shard-entries/migration-entries.ts";
import { steeringFacts } from "./members.ts";
import { type JobPhase, jobsOf, migrationIdsOf } from "../../shard-state/views/migration-jobs.ts";
import { leaderName, shardWithNode } from "../../shard-state/views/shard-views.ts";

/** Slots that are requested for one target. */
interface Job {
  readonly slots: readonly SlotRange[];
  /** Name of a node. */
  readonly node: string;
  /** The migration's id, when a client waits for a single slot. */
  readonly id?: string;
}

/** A large job is split into migrations of about this many keys, so that clients are held only briefly. Handing over a key takes about 2 µs. */
const keysPerMigration = 4000;
const slotsPerMigrationMax = 1024;
const migrationIdDigits = 40;
/** How often a migration is polled for a client that waits for it. */
const pollMs = 20;

const migrateSlots = localCommand({
  ...steeringFacts,
  name: "cluster|migrateslots",
  databases: "all",
  summary: "Starts migrating slots from this shard to other shards.",
  since: "9.0.0",
  complexity: "O(N) with N slots in the ranges; the keys migrate in the background",
  arity: -4,
  syntax: "migration=<SLOTSRANGE ranges=<start-slot:int end-slot:int>... NODE node-id>...",
  isAllowedForNodes: true,
  run(context, args) {
    const jobs = jobsIn(args.slice(2));
    if (typeof jobs === "string") return context.reply.error(jobs);
    begin(context, jobs, outcomeLater);
  },
});

/** Logs the start of all jobs in this shard; errors are replied at once. */
function begin(
  { reply, client, cluster, server }: LocalContext,
  jobs: readonly Job[],
  laterOf: typeof outcomeLater,
): void {
  const shard = cluster.keyspace?.shard ?? null;
  if (shard === null) return reply.error(cluster.stateError() ?? shardErrors.notOneOfSeveral);
  const words: string[] = [];
  for (const { slots, node, id } of jobs) {
    const target = shardWithNode(cluster, node);
    const error = target === undefined ? shardErrors.nodeNameUnknown(node) : jobError(shard, slots, target);
    if (error !== null) return reply.error(error);
    const parts = partsOf(cluster, slots);
    const ids = migrationIdsOf(id ?? server.access.randomDigits(migrationIdDigits), parts.length);
    for (const [at, part] of parts.entries()) words.push(ids[at] ?? "", target ?? "", formatSlots(part));
  }
  const done = laterOf(client);
  cluster.calls.ask({ args: [migrationEntryCommand.name, "begin", ...words], dbIndex: 0 }, (answer) => {
    if (answer.kind === "error") done(answer.text);
    else
      done(answer.kind === "integer" && Number(answer.value) === 1 ? null : shardErrors.slotsNotServedHere);
  });
}

function jobError(shard: Shard, slots: readonly SlotRange[], target: string): string | null {
  for (const slot of slotsOf(slots)) {
    if (shard.table.ownerOf(slot) !== shard.id) return shardErrors.slotsNotServedHere;
    if (shard.outgoingMigrationOf(slot) !== undefined) return shardErrors.slotAlreadyMoving(slot);
  }
  return target === shard.id ? shardErrors.targetIsThisNode : null;
}

/** Splits slots of this shard into the groups that migrate together. */
function partsOf({ keyspace }: ClusterPort, slots: readonly SlotRange[]): readonly (readonly SlotRange[])[] {
  const shard = keyspace?.shard ?? null;
  if (keyspace === null || shard === null) return [];
  const keys = keyspace.databases.reduce((sum, { size }) => sum + size, 0);
  return partsWith(keys, slots, { shard, owner: shard.id });
}

/** Splits slots of `owner`, which has `keys` keys, into groups of about `keysPerMigration` keys. */
export function partsWith(
  keys: number,
  slots: readonly SlotRange[],
  { shard, owner }: { readonly shard: Shard; readonly owner: string },
): readonly (readonly SlotRange[])[] {
  let ownSlots = 0;
  for (const run of shard.table.runs()) if (run.owner === owner) ownSlots += run.last - run.first + 1;
  const slotsAtOnce = Math.floor((keysPerMigration * ownSlots) / Math.max(1, keys));
  const size = Math.max(1, Math.min(slotsPerMigrationMax, slotsAtOnce));
  const all = [...slotsOf(slots)];
  const parts = [];
  for (let from = 0; from < all.length; from += size) parts.push(rangesIn(all.slice(from, from + size)));
  return parts;
}

/** Parses any number of `SLOTSRANGE start end … NODE name`; returns the error reply for anything else. */
function jobsIn(words: readonly string[]): readonly Job[] | string {
  const jobs: Job[] = [];
  const taken = new Set<number>();
  for (let at = 0; at < words.length;) {
    // valkey-cli sends a zero byte behind the word, where Valkey stops reading.
    if (words[at++]?.split("\0", 1)[0]?.toLowerCase() !== "slotsrange") return errors.syntax;
    const own = new Set<number>();
    for (; at < words.length && words[at]?.toLowerCase() !== "node"; at += 2) {
      if (words[at + 1] === undefined) return shardErrors.noEndSlot;
      const first = parseSafeInteger(words[at] ?? "") ?? -1;
      const last = parseSafeInteger(words[at + 1] ?? "") ?? -1;
      if (first < 0 || last < 0 || first >= slotCount || last >= slotCount) return shardErrors.slotOutOfRange;
      if (first > last) return shardErrors.slotRangeReversed(first, last);
      for (const slot of slotsOf([{ first, last }])) {
        if (own.has(slot) || taken.has(slot)) return shardErrors.slotRangesOverlap;
        own.add(slot);
      }
    }
    const node = words[at + 1];
    if (own.size === 0) return shardErrors.noSlotRanges;
    if (node === undefined) return errors.syntax;
    at += 2;
    for (const slot of own) taken.add(slot);
    jobs.push({ slots: rangesOf((slot) => own.has(slot)), node });
  }
  return jobs;
}

/** Valkey's names of the states. */
const states: Readonly<Record<JobPhase, string>> = {
  waiting: "waiting-for-ack",
  sending: "snapshotting",
  fenced: "failover-paused",
  "sending-given-up": "cancelled",
  receiving: "receiving-snapshot",
  following: "waiting-for-paused",
  "receiving-given-up": "failed",
  done: "success",
};

const getSlotMigrations = localCommand({
  ...steeringFacts,
  name: "cluster|getslotmigrations",
  needsData: true,
  summary: "Lists this shard's incoming and outgoing slot migrations, finished ones last.",
  since: "9.0.0",
  complexity: "O(N) with N migrations",
  tips: ["nondeterministic_output"],
  run({ reply, cluster }) {
    const shard = cluster.keyspace?.shard ?? null;
    const jobs = shard === null ? [] : jobsOf(shard, cluster.nowMs());
    reply.array(jobs.length);
    for (const { id, source, target, slots, begunMs, changedMs, phase, migrationIds, doneCount } of jobs) {
      const texts: readonly (readonly [string, string | number])[] = [
        ["name", id],
        ["operation", source === shard?.id ? "EXPORT" : "IMPORT"],
        ["slot_ranges", slots.map(({ first, last }) => `${first}-${last}`).join(" ")],
        ["target_node", leaderName(cluster, target)],
        ["source_node", leaderName(cluster, source)],
        ["create_time", Math.floor(begunMs / 1000)],
        ["last_update_time", Math.floor(changedMs / 1000)],
        ["last_ack_time", Math.floor(changedMs / 1000)],
        ["state", states[phase]],
        ["message", ""],
        ["cow_size", 0],
        // Valkey has no such fields, because it does not split jobs.
        ["moves", migrationIds.length],
        ["moves_done", doneCount],
      ];
      reply.map(texts.length);
      for (const [name, value] of texts) {
        reply.bulk(name);
        if (typeof value === "number") reply.integer(value);
        else reply.bulk(value);
      }
    }
  },
});

const cancelSlotMigrations = localCommand({
  ...steeringFacts,
  name: "cluster|cancelslotmigrations",
  databases: "all",
  summary: "Cancels the outgoing slot migrations that the target shard has not yet accepted.",
  since: "9.0.0",
  complexity: "O(N) with N migrations",
  run({ reply, client, cluster }) {
    const outgoingMigrations = [...(cluster.keyspace?.shard?.outgoingMigrations.values() ?? [])];
    const ids = outgoingMigrations
      .filter(({ stage }) => stage === "copying" || stage === "fenced")
      .map(({ id }) => id);
    if (ids.length === 0) return reply.error(shardErrors.noMigrations);
    const done = outcomeLater(client);
    let open = ids.length;
    let error: string | null = null;
    for (const id of ids) {
      cluster.calls.ask({ args: [migrationEntryCommand.name, "cancel", id], dbIndex: 0 }, (answer) => {
        if (answer.kind === "error") error = answer.text;
        if (--open === 0) done(error);
      });
    }
  },
});

const setSlot = localCommand({
  ...steeringFacts,
  name: "cluster|setslot",
  summary: "Moves a slot, with its keys, to the shard of a node, and answers when that is done.",
  complexity: "O(N) with N bytes of data in the slot, copied in the background while the client waits",
  syntax: "slot:int subcommand=<IMPORTING importing | MIGRATING migrating | NODE node | STABLE>",
  run(context, args) {
    const { reply, cluster, server } = context;
    const slot = parseSafeInteger(args[2] ?? "") ?? -1;
    const word = args[3]?.toLowerCase();
    if (slot < 0 || slot >= slotCount) return reply.error(shardErrors.slotOutOfRange);
    const isKnown = word === "node" || word === "importing" || word === "migrating";
    if (args.length !== (word === "stable" ? 4 : 5) || (!isKnown && word !== "stable"))
      return reply.error(shardErrors.setSlotInvalid);
    if (cluster.keyspace?.shard === null) return reply.error(shardErrors.notOneOfSeveral);
    // A slot migrates as a whole: the target has nothing to prepare, and there is no partial state to undo. redis-cli looks for keys to
    // transfer after MIGRATING, and must find none.
    if (word === "importing" || word === "stable") return reply.ok();
    const node = args[4] ?? "";
    const target = shardWithNode(cluster, node);
    if (target === undefined) return reply.error(errorFor.unknownNode(node));
    if (ownerOf(cluster, slot) === target) return reply.ok();
    const id = server.access.randomDigits(migrationIdDigits);
    const laterOf = (client: LocalContext["client"]): ((error: string | null) => void) => {
      const done = outcomeLater(client);
      return (error) =>
        error === null ? awaitOwner({ cluster, server, slot, target, id }, done) : done(error);
    };
    beginAnywhere(context, { slots: [{ first: slot, last: slot }], node, id }, laterOf);
  },
});

function ownerOf({ keyspace }: ClusterPort, slot: number): string | undefined {
  return keyspace?.shard?.table.ownerOf(slot);
}

/** As `begin`, by way of the slot's owner if that is another shard. */
function beginAnywhere(context: LocalContext, job: Required<Job>, laterOf: typeof outcomeLater): void {
  const { client, cluster, reply } = context;
  const shard = cluster.keyspace?.shard ?? null;
  const [slot = 0] = slotsOf(job.slots);
  const owner = shard?.table.ownerOf(slot) ?? "";
  if (owner === shard?.id) return begin(context, [job], laterOf);
  const node = shard?.nodeFor(slot);
  if (node === undefined) return reply.error(shardErrors.slotNotServed);
  const migration = [job.id, shardWithNode(cluster, job.node) ?? "", formatSlots(job.slots)];
  const done = laterOf(client);
  cluster.calls.askOther(
    addressParts(node.address),
    ["RAFT.RELAY", owner, migrationEntryCommand.name, "begin", ...migration],
    (answer) => {
      if (answer === null) done(errors.timeoutNoReply);
      else done(answer.kind === "error" ? answer.text : null);
    },
  );
}

interface Awaited extends Pick<LocalContext, "cluster" | "server"> {
  readonly slot: number;
  readonly target: string;
  /** The migration's id. */
  readonly id: string;
}

/** Calls `done` once this node knows that the target owns the slot, or that the migration was cancelled. */
function awaitOwner(awaited: Awaited, done: (error: string | null) => void): void {
  const { cluster, server, slot, target, id } = awaited;
  const shard = cluster.keyspace?.shard ?? null;
  if (shard?.table.ownerOf(slot) === target && shard.outgoingMigrationOf(slot) === undefined)
    return done(null);
  if (shard?.past.some((migration) => migration.id === id && !migration.isDone) === true)
    return done(shardErrors.slotStays);
  server.after(pollMs, () => awaitOwner(awaited, done));
}

export const slotMigrationCommands: readonly LocalCommand[] = [
  cancelSlotMigrations,
  getSlotMigrations,
  migrateSlots,
  setSlot,
];
