// Merges two introduced clusters into one sharded cluster, whichever of them got CLUSTER MEET. The joiner enters the target's sharded
// cluster:
//
//   a joiner without keys, which gives up any slots    FOUND at the target, JOIN at the joiner
//   a single cluster whose slots no other shard owns   PLEDGE at the joiner, GRANT at the bootstrap shard, ENTER at the joiner
//                                                      (shard-state/sharded-cluster.ts)
//
// Each step is idempotent: the next CLUSTER MEET continues an interrupted merge.

import { errors } from "../../resp/errors.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { addressParts, type ShardGossip, type ShardNode } from "../../shard-state/remote-shard.ts";
import { countOfSlots, slotCount, slotsOf } from "../../shard-state/slots.ts";
import type { Introduction } from "../raft/introduction.ts";
import { gossipArgs } from "../../shard-entries/shard-entries.ts";

export type Done = (error: string | null) => void;
/** `mayBeOld`: the error follows from the introductions alone, each of which is one node's possibly outdated view of its cluster. */
type Merged = (error: string | null, mayBeOld?: boolean) => void;
type Answered = (answer: ReplyValue | null) => void;

/** One of the two clusters. */
export interface Party extends Introduction {
  /** Makes the cluster log the entry for a subcommand of RAFT.INTRODUCE. `done` gets null if the cluster does not reply. */
  readonly write: (call: readonly string[], done: Answered) => void;
}

export interface Merge {
  readonly asked: Party;
  readonly other: Party;
  /** Asks a node of another shard, as RAFT.INTRODUCE does. */
  readonly askNode: (
    address: ReturnType<typeof addressParts>,
    call: readonly string[],
    done: Answered,
  ) => void;
}

/** `done` is called once; an error that begins with TRYAGAIN is transient. */
export function mergeClusters({ asked, other, askNode }: Merge, done: Merged): void {
  const isOne = asked.shardedClusterId !== "" && asked.shardedClusterId === other.shardedClusterId;
  const isPending = [asked, other].some(({ bootstrapNodes }) => bootstrapNodes.length === 0);
  if (asked.gossip.id === other.gossip.id || (isOne && !isPending)) return done(null);
  const [joiner, target] = joinerFirst(asked, other);
  if (awaitsFormerBootstrapShard(joiner, target))
    return joiner.write(["withdraw", joiner.gossip.id], () => done(shardErrors.shardedClusterForming));
  if (joiner.isFree) return joinWithNothing(joiner, target, done);
  if (!joiner.isAlone && !isOne)
    return done(isPending ? shardErrors.shardedClusterForming : shardErrors.bothAreSharded, true);
  const common = slotOfBoth(joiner.gossip, target.gossip);
  if (common !== null) return done(shardErrors.slotOfBoth(common), true);
  joinWithSlots({ joiner, target, askNode }, done);
}

/**
 * The joiner is the same whichever cluster was asked; otherwise each could wait for the other. Only if both own all slots and have no keys,
 * the one that was asked gives up its slots.
 */
function joinerFirst(asked: Party, other: Party): readonly [Party, Party] {
  const isWhole = [asked, other].every(({ gossip }) => countOfSlots(gossip.slots) === slotCount);
  const order =
    effortOf(asked) - effortOf(other) ||
    countOfSlots(asked.gossip.slots) - countOfSlots(other.gossip.slots) ||
    (isWhole || asked.gossip.id > other.gossip.id ? -1 : 1);
  return order < 0 ? [asked, other] : [other, asked];
}

/** The joiner waits for a grant from a bootstrap shard that has itself joined another sharded cluster, and grants nothing any more. */
function awaitsFormerBootstrapShard(joiner: Party, target: Party): boolean {
  const isWaiting = joiner.bootstrapNodes.length === 0 && joiner.shardedClusterId === target.gossip.id;
  return isWaiting && target.bootstrapNodes.length > 0 && shardedClusterOf(target) !== target.gossip.id;
}

/** How hard it is for a cluster to join another sharded cluster; the highest value means that it cannot. */
function effortOf({ bootstrapNodes, isAlone, isFree }: Party): number {
  // The cluster is already joining.
  if (bootstrapNodes.length === 0) return 0;
  if (isAlone) return isFree ? 1 : 2;
  return isFree ? 3 : 4;
}

function slotOfBoth(one: ShardGossip, other: ShardGossip): number | null {
  const own = new Set(slotsOf(one.slots));
  for (const slot of slotsOf(other.slots)) if (own.has(slot)) return slot;
  return null;
}

function joinWithNothing(joiner: Party, target: Party, done: Done): void {
  const find = (then: Done): void =>
    target.write(["found", ...gossipArgs({ ...joiner.gossip, slots: [] })], (answer) =>
      then(errorIn(answer)),
    );
  const join = (then: Done): void =>
    joiner.write(["join", shardedClusterOf(target), ...gossipArgs(target.gossip)], (answer) => {
      const error = errorIn(answer);
      // The joiner has got keys or slots of which the introducing node did not know yet.
      then(error === shardErrors.shardNotEmpty ? shardErrors.introductionOld : error);
    });
  // If the second step fails, the command can be repeated. A shard that expects a joiner which has gone elsewhere could not join other
  // clusters any more. A cluster that has all slots never needs to, so in that case the joiner keeps its slots until it is expected.
  const [first, second] = target.shardedClusterId === "" ? [find, join] : [join, find];
  first((error) => (error === null ? second(done) : done(error)));
}

interface Joining extends Pick<Merge, "askNode"> {
  readonly joiner: Party;
  readonly target: Party;
}

function joinWithSlots({ joiner, target, askNode }: Joining, done: Done): void {
  const shardedClusterId = shardedClusterOf(target);
  const { id } = joiner.gossip;
  joiner.write(["pledge", id, shardedClusterId], (pledged) => {
    if (pledged?.kind !== "bulk") return done(errorIn(pledged));
    const grant = ["grant", shardedClusterId, pledged.text, ...gossipArgs({ ...joiner.gossip, slots: [] })];
    askBootstrapShard({ joiner, target, askNode }, grant, (granted) => {
      const error = errorIn(granted);
      if (error === null)
        joiner.write(["enter", id, shardedClusterId, pledged.text, ...gossipArgs(target.gossip)], (entered) =>
          done(errorIn(entered)),
        );
      // The outcome is unknown: the bootstrap shard may have granted the slots to the joiner.
      else if (/^(TRYAGAIN|CLUSTERDOWN|TIMEOUT|LOADING)/.test(error)) done(error);
      else
        joiner.write(["withdraw", id], () => done(error === errors.syntax ? shardErrors.otherTooOld : error));
    });
  });
}

/** The bootstrap shard may be the target itself, or another shard. */
function askBootstrapShard({ target, askNode }: Joining, call: readonly string[], done: Answered): void {
  if (target.shardedClusterId === "" || target.shardedClusterId === target.gossip.id)
    return target.write(call, done);
  const askFrom = ([node, ...others]: readonly ShardNode[]): void => {
    if (node === undefined) return done(null);
    askNode(addressParts(node.address), call, (answer) => {
      if (answer === null && others.length > 0) askFrom(others);
      else done(answer);
    });
  };
  askFrom(target.bootstrapNodes);
}

function errorIn(answer: ReplyValue | null): string | null {
  if (answer === null) return errors.timeoutNoReply;
  return answer.kind === "error" ? answer.text : null;
}

/** A single cluster would bootstrap a sharded cluster under its own id. */
function shardedClusterOf({ shardedClusterId, gossip }: Party): string {
  return shardedClusterId || gossip.id;
}
