// Makes two clusters that know each other shards of one sharded cluster, whichever of the two was asked. One of them joins the other's sharded cluster:
//
//   one without keys that owns no slots, or gives up those that it has      FOUND there, JOIN here
//   one by itself that owns some, and has no slot that is another's         PLEDGE here, GRANT by the sharded cluster's founder, ENTER here (sharding/state/sharded-cluster.ts)
//
// Each step may be given again: whoever is left half way goes on from there at the next CLUSTER MEET.

import { errors } from "../../resp/errors.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { addressParts, type ShardGossip, type ShardNode } from "../../sharding/state/remote-shard.ts";
import { slotCount, slotsOf } from "../../sharding/state/slots.ts";
import type { Introduction } from "../raft/introduction.ts";
import { gossipArgs } from "../../sharding/entries/shard-entries.ts";

export type Done = (error: string | null) => void;
/** `mayBeOld`: the error follows from the introductions alone, and each is what one node has heard of its cluster. */
type United = (error: string | null, mayBeOld?: boolean) => void;
type Answered = (answer: ReplyValue | null) => void;

/** One of the two clusters. */
export interface Party extends Introduction {
  /** Has the cluster write the entry of a word as RAFT.INTRODUCE takes it; `done` gets null without an answer. */
  readonly write: (call: readonly string[], done: Answered) => void;
}

export interface Uniting {
  readonly asked: Party;
  readonly other: Party;
  /** Asks a node of another shard, as RAFT.INTRODUCE does. */
  readonly askNode: (
    address: ReturnType<typeof addressParts>,
    call: readonly string[],
    done: Answered,
  ) => void;
}

/** `done` is called once; an error that begins with TRYAGAIN passes. */
export function unite({ asked, other, askNode }: Uniting, done: United): void {
  const isOne = asked.shardedClusterId !== "" && asked.shardedClusterId === other.shardedClusterId;
  const isPending = [asked, other].some(({ bootstrapNodes: founder }) => founder.length === 0);
  if (asked.gossip.id === other.gossip.id || (isOne && !isPending)) return done(null);
  const [joiner, keeper] = joinerFirst(asked, other);
  if (isForsaken(joiner, keeper))
    return joiner.write(["withdraw", joiner.gossip.id], () => done(shardErrors.shardedClusterForming));
  if (joiner.isFree) return joinWithNothing(joiner, keeper, done);
  if (!joiner.isAlone && !isOne)
    return done(isPending ? shardErrors.shardedClusterForming : shardErrors.bothAreSharded, true);
  const common = slotOfBoth(joiner.gossip, keeper.gossip);
  if (common !== null) return done(shardErrors.slotOfBoth(common), true);
  joinWithSlots({ joiner, keeper, askNode }, done);
}

/**
 * Whoever is asked, the same one joins the other: if each waited for the other, neither would get anywhere. Only of two that own all slots,
 * both without keys, the one that is asked gives them up.
 */
function joinerFirst(asked: Party, other: Party): readonly [Party, Party] {
  const isWhole = [asked, other].every(({ gossip }) => slotsIn(gossip) === slotCount);
  const order =
    effortOf(asked) - effortOf(other) ||
    slotsIn(asked.gossip) - slotsIn(other.gossip) ||
    (isWhole || asked.gossip.id > other.gossip.id ? -1 : 1);
  return order < 0 ? [asked, other] : [other, asked];
}

/** The founder of whom it waits for a word has become part of another sharded cluster itself, and will hand out nothing any more. */
function isForsaken(joiner: Party, keeper: Party): boolean {
  const isWaiting = joiner.bootstrapNodes.length === 0 && joiner.shardedClusterId === keeper.gossip.id;
  return isWaiting && keeper.bootstrapNodes.length > 0 && shardedClusterOf(keeper) !== keeper.gossip.id;
}

/** What it would take for a cluster to join another sharded cluster; the last cannot. */
function effortOf({ bootstrapNodes: founder, isAlone, isFree }: Party): number {
  // It is about to already.
  if (founder.length === 0) return 0;
  if (isAlone) return isFree ? 1 : 2;
  return isFree ? 3 : 4;
}

function slotsIn({ slots }: ShardGossip): number {
  return slots.reduce((sum, { first, last }) => sum + last - first + 1, 0);
}

function slotOfBoth(one: ShardGossip, other: ShardGossip): number | null {
  const own = new Set(slotsOf(one.slots));
  for (const slot of slotsOf(other.slots)) if (own.has(slot)) return slot;
  return null;
}

function joinWithNothing(joiner: Party, keeper: Party, done: Done): void {
  const find = (then: Done): void =>
    keeper.write(["found", ...gossipArgs({ ...joiner.gossip, slots: [] })], (answer) =>
      then(errorIn(answer)),
    );
  const join = (then: Done): void =>
    joiner.write(["join", shardedClusterOf(keeper), ...gossipArgs(keeper.gossip)], (answer) => {
      const error = errorIn(answer);
      // It has got keys or slots of which the node that introduced it had yet to hear.
      then(error === shardErrors.shardNotEmpty ? shardErrors.introductionOld : error);
    });
  // Should the second fail, the command can be given again. A shard that waits for one which has gone elsewhere could not join others
  // any more; a cluster that has all slots has no need to, so there the other one keeps its slots until it is expected.
  const [first, second] = keeper.shardedClusterId === "" ? [find, join] : [join, find];
  first((error) => (error === null ? second(done) : done(error)));
}

interface Joining extends Pick<Uniting, "askNode"> {
  readonly joiner: Party;
  readonly keeper: Party;
}

function joinWithSlots({ joiner, keeper, askNode }: Joining, done: Done): void {
  const shardedClusterId = shardedClusterOf(keeper);
  const { id } = joiner.gossip;
  joiner.write(["pledge", id, shardedClusterId], (pledged) => {
    if (pledged?.kind !== "bulk") return done(errorIn(pledged));
    const grant = ["grant", shardedClusterId, pledged.text, ...gossipArgs({ ...joiner.gossip, slots: [] })];
    askFounder({ joiner, keeper, askNode }, grant, (granted) => {
      const error = errorIn(granted);
      if (error === null)
        joiner.write(["enter", id, shardedClusterId, pledged.text, ...gossipArgs(keeper.gossip)], (entered) =>
          done(errorIn(entered)),
        );
      // Without its word the slots may be the joiner's there.
      else if (/^(TRYAGAIN|CLUSTERDOWN|TIMEOUT|LOADING)/.test(error)) done(error);
      else
        joiner.write(["withdraw", id], () => done(error === errors.syntax ? shardErrors.otherTooOld : error));
    });
  });
}

/** The founder of the sharded cluster may be the keeper itself, or another shard. */
function askFounder({ keeper, askNode }: Joining, call: readonly string[], done: Answered): void {
  if (keeper.shardedClusterId === "" || keeper.shardedClusterId === keeper.gossip.id)
    return keeper.write(call, done);
  const askFrom = ([node, ...others]: readonly ShardNode[]): void => {
    if (node === undefined) return done(null);
    askNode(addressParts(node.address), call, (answer) => {
      if (answer === null && others.length > 0) askFrom(others);
      else done(answer);
    });
  };
  askFrom(keeper.bootstrapNodes);
}

function errorIn(answer: ReplyValue | null): string | null {
  if (answer === null) return errors.timeoutNoReply;
  return answer.kind === "error" ? answer.text : null;
}

/** A cluster by itself would found a sharded cluster under its own name. */
function shardedClusterOf({ shardedClusterId, gossip }: Party): string {
  return shardedClusterId || gossip.id;
}
