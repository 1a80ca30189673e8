// CLUSTER ADDSLOTS and ADDSLOTSRANGE: assign unowned slots to this shard. On a node without a cluster they bootstrap one that owns only
// these slots.

import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { addressParts } from "../../shard-state/remote-shard.ts";
import { formatSlots, rangesOf, slotCount, type SlotRange, slotsOf } from "../../shard-state/slots.ts";
import { bootstrapShardOf, isBootstrapShard, isPledged } from "../../shard-state/sharded-cluster.ts";
import { type LocalCommand, localCommand } from "../../engine/command.ts";
import type { LocalContext } from "../../engine/context.ts";
import { outcomeLater } from "../outcome-later.ts";
import { gossipArgs } from "../../shard-entries/shard-entries.ts";
import { shardedClusterCommand } from "../../shard-entries/sharded-cluster-entries.ts";
import { steeringFacts } from "./members.ts";

type Done = (error: string | null) => void;

/** How often a node that has just bootstrapped its cluster is polled. */
const pollMs = 2;

const addSlots = localCommand({
  ...steeringFacts,
  name: "cluster|addslots",
  summary: "Assigns unowned slots to this node's shard; bootstraps a cluster if the node has none.",
  complexity: "O(N) with N slots to assign",
  syntax: "slot:int...",
  run(context, args) {
    const words = args.slice(2);
    add(
      context,
      words.flatMap((word) => [word, word]),
    );
  },
});

const addSlotsRange = localCommand({
  ...steeringFacts,
  name: "cluster|addslotsrange",
  summary: "Assigns ranges of unowned slots, as CLUSTER ADDSLOTS does.",
  since: "7.0.0",
  complexity: "O(N) with N slots in the ranges",
  syntax: "range=<start-slot:int end-slot:int>...",
  run(context, args) {
    if (args.length % 2 === 1) context.reply.error(errorFor.wrongArity("cluster|addslotsrange"));
    else add(context, args.slice(2));
  },
});

/** `words` are the first and the last slot of each range. */
function add(context: LocalContext, words: readonly string[]): void {
  const { client, cluster, reply } = context;
  const slots = slotsIn(words);
  if (typeof slots === "string") return reply.error(slots);
  if (cluster.prospect !== null) {
    const initialized = cluster.life.initShard(slots);
    if ("error" in initialized) return reply.error(initialized.error);
    return awaitService(context, outcomeLater(client));
  }
  const error = cluster.stateError() ?? (cluster.isLoading ? errors.loading : null);
  if (error !== null) return reply.error(error);
  const table = cluster.keyspace?.shard?.table;
  const busy = [...slotsOf(slots)].find((slot) => table === undefined || table.ownerOf(slot) !== "");
  if (busy !== undefined) return reply.error(shardErrors.slotBusy(busy));
  claim(context, slots, outcomeLater(client));
}

/** The slots that pairs of first and last ones name, or the error reply. */
export function slotsIn(words: readonly string[]): readonly SlotRange[] | string {
  const own = new Set<number>();
  for (let at = 0; at < words.length; at += 2) {
    const first = parseSafeInteger(words[at] ?? "") ?? -1;
    const last = parseSafeInteger(words[at + 1] ?? "") ?? -1;
    if (first < 0 || last < 0 || first >= slotCount || last >= slotCount) return shardErrors.slotOutOfRange;
    if (first > last) return shardErrors.slotRangeBackwards(first, last);
    for (let slot = first; slot <= last; slot++) {
      if (own.has(slot)) return shardErrors.slotTwice(slot);
      own.add(slot);
    }
  }
  return rangesOf((slot) => own.has(slot));
}

/** Requests the slots from the bootstrap shard, if that is another shard, and takes them. */
function claim({ cluster }: LocalContext, slots: readonly SlotRange[], done: Done): void {
  const shard = cluster.keyspace?.shard ?? null;
  if (shard === null) return done(errors.noCluster);
  const args = [shardedClusterCommand.name, "claim", shard.id, formatSlots(slots), shard.shardedClusterId];
  const take = (): void =>
    cluster.calls.ask({ args, dbIndex: 0 }, (answer) => done(answer.kind === "error" ? answer.text : null));
  if (isBootstrapShard(shard)) return take();
  const bootstrapNode = shard.remoteShards.get(bootstrapShardOf(shard))?.nodes[0];
  const { shardGossip } = cluster;
  if (isPledged(shard) || bootstrapNode === undefined || shardGossip === null)
    return done(shardErrors.founderUnknown);
  const grant = [
    "grant",
    bootstrapShardOf(shard),
    formatSlots(slots),
    ...gossipArgs({ ...shardGossip, slots: [] }),
  ];
  cluster.calls.askOther(addressParts(bootstrapNode.address), ["RAFT.INTRODUCE", ...grant], (answer) => {
    if (answer === null) done(errors.timeoutNoReply);
    else if (answer.kind === "error") done(answer.text);
    else take();
  });
}

function awaitService(context: LocalContext, done: Done): void {
  const { cluster, server } = context;
  if (cluster.stateError() === null && !cluster.isLoading && cluster.leading) done(null);
  else server.after(pollMs, () => awaitService(context, done));
}

export const slotClaimCommands: readonly LocalCommand[] = [addSlots, addSlotsRange];
