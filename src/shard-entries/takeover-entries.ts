// The entries by which a restored shard takes the place of a lost one (shard-state/takeover.ts). `cluster` is the sharded cluster's id.
//
//   RAFT.TAKEOVER survey cluster                       changes nothing; answers what this shard knows, as `surveyWords`
//   RAFT.TAKEOVER definitions cluster                  changes nothing; answers all users and functions, as RAFT.DEFINE hear takes them
//   RAFT.TAKEOVER transactions cluster                 changes nothing; answers the open cross-shard transactions
//   RAFT.TAKEOVER bar cluster lost successor nodes     that shard is lost; if it is this one, it stops serving
//   RAFT.TAKEOVER replace cluster lost gossip …        the first gossip is its successor's, the others tell who owns the remaining slots
//
// `RAFT.TAKEOVER check cluster shard` is no entry: any node answers whether it knows that shard as lost (relay.ts).

import { parseSafeInteger } from "../base/numbers/parse-integer.ts";
import { takeoverLevel } from "../base/version.ts";
import { errors } from "../resp/errors.ts";
import { shardErrors } from "../resp/shard-errors.ts";
import { openTransactionWords } from "../shard-state/in-doubt.ts";
import { formatNodes, type LostShard, parseNodes, type ShardGossip } from "../shard-state/remote-shard.ts";
import type { Shard } from "../shard-state/shard.ts";
import type { ShardId } from "../shard-state/slot-table.ts";
import { type Survey, surveyOf } from "../shard-state/takeover-plan.ts";
import { declareLost, isNewLoss, isReplaced, replace } from "../shard-state/takeover.ts";
import { type Command, dataCommand } from "../engine/command.ts";
import { answerTexts } from "./cross-shard/parts.ts";
import { allDefinitionWords } from "./definition-entries.ts";
import { shardEntryFacts } from "./facts.ts";
import { gossipArgs, gossipOf, stopReplacedShard } from "./shard-entries.ts";

const gossipLength = 4;
const shardIdPattern = /^\w+$/;

export const takeoverCommand = dataCommand({
  ...shardEntryFacts,
  name: "raft.takeover",
  since: "0.11.0",
  summary: "Internal: declares a shard lost, or gives its slots to a restored shard.",
  complexity: "O(N) with N slots",
  level: takeoverLevel,
  run(context, [, word, shardedClusterId, id = "", ...rest]) {
    const { keyspace, reply } = context;
    const { shard } = keyspace;
    if (shard === null) return reply.error(shardErrors.notOneOfSeveral);
    if (isReplaced(shard)) return word === "bar" ? reply.ok() : reply.error(shardErrors.shardReplaced);
    if (shard.shardedClusterId !== shardedClusterId) return reply.error(shardErrors.otherShardedCluster);
    if (word === "survey") return answerTexts(reply, surveyWords(surveyOf(shard)));
    if (word === "definitions") return answerTexts(reply, allDefinitionWords(keyspace));
    if (word === "transactions" && keyspace.rules.spansSlots)
      return answerTexts(reply, openTransactionWords(shard.transactions));
    shard.nowMs = keyspace.clockMs;
    if (word === "replace") {
      const [successor, ...owners] = gossipsOf(rest) ?? [];
      if (successor === undefined || !shardIdPattern.test(successor.id) || successor.id === shard.id)
        return reply.error(errors.syntax);
      return replace(shard, id, successor, owners) ? reply.ok() : reply.error(shardErrors.otherTakeover);
    }
    const [successor = "", nodesText = ""] = rest;
    const nodes = parseNodes(nodesText);
    const hasIds = shardIdPattern.test(id) && (successor === "" || shardIdPattern.test(successor));
    if (word !== "bar" || nodes === null || !hasIds) return reply.error(errors.syntax);
    if (id === shard.id) stopReplacedShard(context, shard);
    else declareLost(shard, id, { successor, nodes });
    reply.ok();
  },
});

/** The arguments of the entry that declares a shard lost. */
export function declareLostArgs(shardedClusterId: ShardId, id: ShardId, lost: LostShard): readonly string[] {
  return [takeoverCommand.name, "bar", shardedClusterId, id, lost.successor, formatNodes(lost.nodes)];
}

/** Whether a call is a `bar` that would change nothing on this shard. */
export function isKnownLoss(shard: Shard, [, word, , id = "", successor = ""]: readonly string[]): boolean {
  return word === "bar" && (isReplaced(shard) || !isNewLoss(shard, id, successor));
}

/** Id, sharded cluster and highest epoch, then records of a kind, a successor and a gossip. */
function surveyWords({ id, shardedClusterId, epochMax, shards, lost, fenced }: Survey): readonly string[] {
  return [
    ...[id, shardedClusterId, String(epochMax)],
    ...shards.flatMap((one) =>
      [lost.has(one.id) ? "lost" : "shard", lost.get(one.id)?.successor ?? ""].concat(gossipArgs(one)),
    ),
    ...fenced.flatMap((one) => ["fenced", ""].concat(gossipArgs(one))),
  ];
}

/** Parses a shard's answer to `survey`; null if it is malformed. */
export function surveyIn([
  id = "",
  shardedClusterId = "",
  epoch = "",
  ...rest
]: readonly string[]): Survey | null {
  const epochMax = parseSafeInteger(epoch);
  if (epochMax === null) return null;
  const shards: ShardGossip[] = [];
  const fenced: ShardGossip[] = [];
  const lost = new Map<ShardId, LostShard>();
  for (let at = 0; at < rest.length; at += 2 + gossipLength) {
    const [kind, successor = "", ...words] = rest.slice(at, at + 2 + gossipLength);
    const gossip = gossipOf(words);
    if (gossip === null) return null;
    (kind === "fenced" ? fenced : shards).push(gossip);
    if (kind === "lost") lost.set(gossip.id, { successor, nodes: gossip.nodes });
  }
  return { id, shardedClusterId, epochMax, shards, lost, fenced };
}

function gossipsOf(words: readonly string[]): readonly ShardGossip[] | null {
  const all: ShardGossip[] = [];
  for (let at = 0; at < words.length; at += gossipLength) {
    const gossip = gossipOf(words.slice(at, at + gossipLength));
    if (gossip === null) return null;
    all.push(gossip);
  }
  return all;
}

export const takeoverEntryCommands: readonly Command[] = [takeoverCommand];
