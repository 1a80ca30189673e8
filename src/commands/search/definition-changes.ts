// How a command changes the definitions of indexes and aliases. With several shards it is a cross-shard transaction that locks every shard
// that owns slots: each answers RAFT.INDEXCHECK under its lock, and if none objects, each runs the command as its part. Gossip about indexes
// is refused under that lock, so the part finds what was checked. Other shards get the change by gossip, before they accept slots.

import { documentsLevel } from "../../base/version.ts";
import { type SearchKind, searchKinds } from "../../keyspace/definitions.ts";
import { errors } from "../../resp/errors.ts";
import { searchErrors } from "../../resp/search-errors.ts";
import { type DataCommand, dataCommand } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { answerWith, type Conditional, unlessOneObjects } from "../../engine/slots/conditions.ts";
import { errorReply, isErrorReply } from "../../engine/slots/encoded-replies.ts";
import type { FoundCall } from "../../engine/slots/named-keys.ts";
import type { Layout } from "../../engine/slots/splits.ts";
import { answeringErrors, type SearchCommand, searchCommand } from "./access.ts";
import { isPinned } from "../../shard-state/pins.ts";
import { isOnlyShard } from "../../shard-state/sharded-cluster.ts";
import { recordSkipped } from "../../search/skipped-keys.ts";
import { databaseOf, resolveName, storedName } from "../../search/index-names.ts";

export interface Change {
  /** A null `text` deletes the definition. */
  readonly texts: readonly {
    readonly kind: SearchKind;
    readonly name: string;
    readonly text: string | null;
  }[];
  /** The index among `texts` leaves out the keys that exist now. */
  readonly skipsExisting?: boolean;
  readonly deleted?: { readonly dbIndex: number; readonly keys: readonly string[] };
  /** The reply, unless that is OK. */
  readonly count?: number;
}

/** Changes nothing itself. Throws SearchError if the command is refused. */
type ChangeOf = (context: DataContext, args: readonly string[]) => Change;

type DefinitionCommand = Omit<SearchCommand, "run"> & { readonly changeOf: ChangeOf };

/** By the command's name. */
const changesOf = new Map<string, ChangeOf>();

/** Declares a command that applies what `changeOf` returns. */
export function definitionCommand({ changeOf, ...facts }: DefinitionCommand): DataCommand {
  changesOf.set(facts.name, changeOf);
  return searchCommand({
    ...facts,
    usesAllKeys: "shard",
    changesAllShards: true,
    conditional: checkedOnAllShards,
    // A part runs without a check, and a gateway could ignore the reply to RAFT.INDEXCHECK.
    permitsGateway(args, rights, dbIndex) {
      const { definitions } = rights.keyspace;
      const { namedIndexes } = facts;
      const names =
        namedIndexes === "new"
          ? [storedName(dbIndex, args[1]!)]
          : (namedIndexes?.(args) ?? [args[1]!]).flatMap(
              (given) => resolveName(definitions, dbIndex, given) ?? [],
            );
      return rights.hasUser && names.every((name) => rights.mayRun({ args, dbIndex: databaseOf(name) }));
    },
    run(context, args) {
      const change = changeOf(context, args);
      apply(context, change);
      if (change.count === undefined) context.reply.ok();
      else context.reply.integer(change.count);
    },
  });
}

function checkedOnAllShards(call: FoundCall, layout: Layout): Conditional {
  const conditional = unlessOneObjects(call, [indexCheckCommand.name, ...call.args], layout);
  return {
    ...conditional,
    decide(probes) {
      const isTooOld = probes
        .find(isErrorReply)
        ?.startsWith(`-ERR unknown command '${indexCheckCommand.name}'`);
      return isTooOld === true
        ? answerWith(errorReply(searchErrors.shardTooOld))
        : conditional.decide(probes);
    },
  };
}

/** `RAFT.INDEXCHECK command argument …` */
export const indexCheckCommand = dataCommand({
  name: "raft.indexcheck",
  summary: "Internal: tells whether this shard accepts a command that changes indexes or aliases.",
  since: "0.14.0",
  group: "raft",
  complexity: "As the command in it.",
  flags: ["noscript", "no_multi"],
  level: documentsLevel,
  internal: true,
  usesAllKeys: "shard",
  arity: -3,
  syntax: "argument...",
  permitsGateway: (args, rights, dbIndex) => rights.mayRun({ args: args.slice(1), dbIndex }),
  run: answeringErrors((context, [, ...args]) => {
    const changeOf = changesOf.get(args[0]!.toLowerCase());
    const found = context.commands.lookup(args);
    if (changeOf === undefined || found.kind === "error") return context.reply.error(errors.syntax);
    if ((found.command.level ?? 0) > context.keyspace.level)
      return context.reply.error(searchErrors.shardTooOld);
    changeOf(context, args);
    context.reply.ok();
  }),
});

/**
 * As in Redis, a flush drops the indexes of the database, and with those of database 0 the dictionaries. Not if it empties only one of several
 * shards, as that of a pinned database does: the definitions are those of all.
 */
export function dropIndexesByFlush(context: DataContext, dbIndex: number | "all"): void {
  const { definitions, pins, shard } = context.keyspace;
  const isEmpty = definitions.count("index") + definitions.count("dictionary") === 0;
  const isOnAllShards = context.part !== null && (dbIndex === "all" || !isPinned(pins, dbIndex));
  if (isEmpty || !(isOnAllShards || isOnlyShard(shard))) return;
  const texts = searchKinds.flatMap((kind) =>
    Array.from(definitions.entries(kind), ([name]) => ({ kind, name, text: null })),
  );
  apply(context, { texts: texts.filter(({ name }) => dbIndex === "all" || databaseOf(name) === dbIndex) });
}

function apply({ keyspace, part }: DataContext, { texts, deleted, skipsExisting = false }: Change): void {
  const { definitions, editions } = keyspace;
  for (const key of deleted?.keys ?? []) keyspace.db(deleted!.dbIndex).remove(key);
  for (const { kind, name, text } of texts) {
    const knownMs = editions?.of(kind, name)?.atMs ?? 0;
    if (kind === "index") recordSkipped(keyspace, name, skipsExisting);
    if (text === null) definitions.delete(kind, name);
    else definitions.set(kind, name, text);
    // All participants record the same version, so that late gossip about one change cannot undo the next.
    if (part !== null) editions?.take(kind, name, { atMs: Math.max(part.atMs, knownMs + 1), shardId: "" });
  }
}
