// How local commands (INFO, PUBSUB, CONFIG SET) reach all shards for a client to which the cluster is one server.

import type { SubscriptionKind } from "../../engine/ports/client-port.ts";
import type { SubscriptionsPort } from "../../engine/ports/server-port.ts";
import type { DatabaseFigures, ShardsPort } from "../../engine/ports/shards-port.ts";
import { SubscriberCounts, subscriptionKinds } from "../../keyspace/subscriber-counts.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { errors } from "../../resp/errors.ts";
import { dataCommand } from "../../engine/command.ts";
import type { LocalContext } from "../../engine/context.ts";
import { textsIn } from "../../engine/slots/encoded-replies.ts";
import { countInSlots } from "../../engine/slots/slot-keys.ts";
import { answerTexts, readFacts } from "../../shard-entries/cross-shard/parts.ts";

/** INFO must work while a shard is down. */
const infoTimeoutMs = 250;

/** Null unless the client's commands cover several shards. */
export function shardsFor({ client, cluster }: LocalContext): ShardsPort | null {
  return client.followerMode === "standalone" && !client.followsRedirects ? cluster.shards : null;
}

/** Adds up the databases of the shards that answer soon. If this node's leader does not, the node's own state counts. */
export function askDatabases(
  shards: ShardsPort,
  { cluster }: LocalContext,
  done: (databases: readonly DatabaseFigures[]) => void,
): void {
  shards.askAll([figuresCommand.name, "keyspace"], infoTimeoutMs, (replies) => {
    const sums = new Map<number, DatabaseFigures>();
    for (const [at, reply] of replies.entries()) {
      const own = at === 0 ? cluster.keyspace : null;
      const texts = isArray(reply) ? textsIn(reply) : own === null ? [] : databaseTexts(own, cluster.nowMs());
      for (const text of texts) {
        const [index = 0, keys = 0, expires = 0, averageTtlMs = 0] = text.split(" ").map(Number);
        sums.set(index, added({ index, keys, expires, averageTtlMs }, sums.get(index)));
      }
    }
    done([...sums.values()].sort((one, other) => one.index - other.index));
  });
}

function added(one: DatabaseFigures, other: DatabaseFigures | undefined): DatabaseFigures {
  if (other === undefined) return one;
  const expires = one.expires + other.expires;
  const ttlMs = one.averageTtlMs * one.expires + other.averageTtlMs * other.expires;
  const averageTtlMs = expires === 0 ? 0 : Math.round(ttlMs / expires);
  return { index: one.index, keys: one.keys + other.keys, expires, averageTtlMs };
}

/** The subscribers of the other shards to `names`, or to anything if there are none. Null if a shard does not answer. */
export function askSubscribers(
  shards: ShardsPort,
  wanted: { readonly kind: SubscriptionKind; readonly names: readonly string[]; readonly timeoutMs: number },
  done: (subscriptions: SubscriptionsPort | null) => void,
): void {
  const { kind, names, timeoutMs } = wanted;
  shards.askAll([figuresCommand.name, kind, ...names], timeoutMs, (replies) => {
    const others = replies.slice(1);
    if (!others.every(isArray)) return done(null);
    const counts = new SubscriberCounts();
    for (const [shardAt, texts] of others.map(textsIn).entries())
      for (let at = 0; at < texts.length; at += 2)
        counts.set(shardAt, kind, texts[at]!, Number(texts[at + 1]));
    done(counts);
  });
}

function isArray(reply: string | null): reply is string {
  return reply?.startsWith("*") === true;
}

/** `RAFT.FIGURES keyspace` and `RAFT.FIGURES channel|pattern|shard [name …]`. It does not wait for locks. */
export const figuresCommand = dataCommand({
  ...readFacts,
  name: "raft.figures",
  summary: "Internal: returns a shard's counts of keys or of subscribers.",
  complexity: "O(N) with N databases or channels",
  syntax: "subject [name...]",
  run({ keyspace, nowMs, reply }, [, subject, ...names]) {
    if (subject === "keyspace") return answerTexts(reply, databaseTexts(keyspace, nowMs));
    const kind = subscriptionKinds.find((each) => each === subject);
    if (kind === undefined) return reply.error(errors.syntax);
    const { subscribers } = keyspace;
    const listed = names.length > 0 ? names : [...subscribers.names(kind)];
    answerTexts(
      reply,
      listed.flatMap((name) => [name, String(subscribers.listenerCount(kind, name))]),
    );
  },
});

function databaseTexts({ databases, shard }: Keyspace, nowMs: number): string[] {
  return databases.flatMap((db) => {
    const keys = countInSlots(db, (slot) => shard === null || shard.table.isOwn(slot));
    return keys === 0 ? [] : `${db.index} ${keys} ${Math.min(keys, db.volatileSize)} ${db.averageTtl(nowMs)}`;
  });
}
