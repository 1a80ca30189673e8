// CHANGEFEED CREATE and DROP. With several shards, each is a cross-shard transaction that locks every shard that owns slots: each shard
// answers RAFT.FEEDCHECK under its lock, and if none objects, each runs the command as its part. Other shards get the definition by
// gossip, and at the latest with their first slots (migration.ts).

import { rulesAt } from "../../base/level-rules.ts";
import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { effectsLevel } from "../../base/version.ts";
import { definitionText, type FeedDefinition } from "../../keyspace/feeds/feed.ts";
import { capturesStreams, hasNumberTag } from "../../keyspace/feeds/stream-names.ts";
import { isOutOfMemory } from "../../keyspace/memory-limit.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { feedErrors } from "../../resp/feed-errors.ts";
import { indirectDenial } from "../../engine/call-report.ts";
import { type DataCommand, dataCommand, type Declaration } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { pinErrors } from "../../resp/pin-errors.ts";
import { globCost } from "../costs/glob.ts";
import { type Conditional, unlessOneObjects } from "../../engine/slots/conditions.ts";
import type { FoundCall } from "../../engine/slots/named-keys.ts";
import type { Layout } from "../../engine/slots/splits.ts";
import { denialOfChange } from "./permissions.ts";
import { isOnlyShard } from "../../shard-state/sharded-cluster.ts";

// Every write pays for each feed, on every replica. Changing these needs a feature level.
const feedCountMax = 16;
const nameBytesMax = 256;
const patternBytesMax = 256;
const stepsPerKeyByteMax = 8;
const defaultLength = 100_000;
const lengthLimit = 100_000_000;

const facts = {
  since: "0.13.0",
  group: "server",
  flags: ["write", "noscript", "no_multi"],
  level: effectsLevel,
  usesAllKeys: "shard",
  databases: "all",
} as const satisfies Partial<Declaration<DataCommand>>;

const create = dataCommand({
  ...facts,
  name: "changefeed|create",
  summary: "Creates a change feed, which appends each change of matching keys to a stream.",
  effects: "none",
  categories: ["dangerous"],
  syntax: "stream [MATCH pattern] [MAXLEN length:int] [VALUES]",
  changesAllShards: true,
  conditional: checkedOnAllShards,
  run(context, args) {
    const { feedWriter, keyspace, reply } = context;
    const definition = parseCreate(args);
    if (typeof definition === "string") return reply.error(definition);
    const refusal = refusalOfRun(context, args);
    if (refusal !== null) return reply.error(refusal);
    const text = definitionText(definition);
    // Gossip may have delivered the definition before this part ran.
    if (keyspace.definitions.get("feed", definition.name) !== text)
      keyspace.definitions.set("feed", definition.name, text);
    feedWriter.createStream(keyspace.feeds.get(definition.name)!);
    reply.ok();
  },
});

const drop = dataCommand({
  ...facts,
  name: "changefeed|drop",
  summary: "Ends a change feed. Its streams remain as ordinary keys.",
  effects: "none",
  categories: ["dangerous"],
  syntax: "stream",
  changesAllShards: true,
  conditional: checkedOnAllShards,
  run(context, args) {
    const refusal = refusalOfRun(context, args);
    if (refusal !== null) return context.reply.error(refusal);
    context.feedWriter.markDropped(args[2]!);
    context.keyspace.definitions.delete("feed", args[2]!);
    context.reply.ok();
  },
});

export const feedDefinitionCommands: readonly DataCommand[] = [create, drop];

/** `RAFT.FEEDCHECK create|drop stream [option …]` */
export const feedCheckCommand = dataCommand({
  ...facts,
  name: "raft.feedcheck",
  summary: "Internal: tells whether this shard lets a change feed be created or dropped.",
  group: "raft",
  flags: ["noscript", "no_multi"],
  internal: true,
  syntax: "word argument...",
  permitsGateway: (args, rights, dbIndex) => rights.mayRun({ args: args.with(0, "changefeed"), dbIndex }),
  run(context, args) {
    const { level } = context.keyspace;
    const refusal = !rulesAt(level).hasFeeds
      ? errorFor.levelTooLow("changefeed", effectsLevel, level)
      : refusalOf(context, args);
    if (refusal === null) context.reply.ok();
    else context.reply.error(refusal);
  },
});

/** Whether the call creates or drops a feed whose keys or streams the user may not use. */
export function isFeedChangeDenied(
  asker: Pick<DataContext, "commands" | "keyspace" | "user">,
  command: DataCommand,
  args: readonly string[],
): boolean {
  if (!feedDefinitionCommands.includes(command)) return false;
  const feed = command === drop ? asker.keyspace.feeds.get(args[2]!) : parseCreate(args);
  return typeof feed === "object" && denialOfChange(asker, asker.user, command.name, feed) !== null;
}

function checkedOnAllShards({ command, args }: FoundCall, layout: Layout): Conditional {
  return unlessOneObjects(
    { dbIndex: 0, args },
    [feedCheckCommand.name, command.name, ...args.slice(2)],
    layout,
  );
}

function refusalOfRun(context: DataContext, args: readonly string[]): string | null {
  // Neither MULTI nor a script can call it, so within another command it is a committed part, which has been checked.
  if (!context.mayWait) return null;
  return isOnlyShard(context.keyspace.shard) ? refusalOf(context, args) : feedErrors.shardsChange;
}

function refusalOf(context: DataContext, args: readonly string[]): string | null {
  const { keyspace } = context;
  const existing = keyspace.feeds.get(args[2]!);
  if (args[1]!.toLowerCase() === drop.name)
    return existing === undefined ? feedErrors.unknown : denialOf(context, drop.name, existing);
  const wanted = parseCreate(args);
  if (typeof wanted === "string") return wanted;
  const denial = denialOf(context, create.name, wanted);
  if (denial !== null) return denial;
  if (existing !== undefined)
    return existing.pattern === wanted.pattern && existing.hasValues === wanted.hasValues
      ? null
      : feedErrors.exists;
  const pin = keyspace.pins.prefixes.find(({ prefix }) => capturesStreams(prefix, wanted.name));
  if (pin !== undefined) return pinErrors.feedInPrefix(wanted.name, pin.prefix);
  if (keyspace.feeds.all.length >= feedCountMax) return feedErrors.tooMany(feedCountMax);
  if ((keyspace.db(0).peek(wanted.name)?.type ?? "stream") !== "stream") return errors.wrongType;
  return isOutOfMemory(keyspace, keyspace.limits) ? errors.outOfMemory : null;
}

function denialOf(context: DataContext, subcommand: string, feed: FeedDefinition): string | null {
  const denial = denialOfChange(context, context.caller.user, subcommand, feed);
  if (denial !== null) context.denied(indirectDenial(`changefeed|${subcommand}`, feed.name));
  return denial;
}

/** The definition, or the error reply. */
function parseCreate(args: readonly string[]): FeedDefinition | string {
  const name = args[2]!;
  let pattern = "*";
  let lengthText = String(defaultLength);
  let hasValues = false;
  for (let at = 3; at < args.length; at++) {
    const option = args[at]!.toLowerCase();
    const hasArgument = at + 1 < args.length;
    if (option === "values") hasValues = true;
    else if (option === "match" && hasArgument) pattern = args[++at]!;
    else if (option === "maxlen" && hasArgument) lengthText = args[++at]!;
    else return errors.syntax;
  }
  const lengthMax = parseSafeInteger(lengthText);
  if (lengthMax === null) return errors.notAnInteger;
  if (lengthMax < 1 || lengthMax > lengthLimit) return feedErrors.badLength(lengthLimit);
  if (name === "" || name.length > nameBytesMax || hasNumberTag(name))
    return feedErrors.badName(nameBytesMax);
  if (pattern.length > patternBytesMax) return feedErrors.patternTooLong(patternBytesMax);
  if (globCost(pattern).perByte > stepsPerKeyByteMax) return feedErrors.patternTooSlow;
  return { name, pattern, lengthMax, hasValues };
}
