// SCRIPT: the scripts that EVALSHA knows. They are part of the replicated state, so no failover forgets them.

import { redis8Level } from "../../base/version.ts";
import { errors } from "../../resp/errors.ts";
import { valkeyErrors } from "../../resp/valkey-errors.ts";
import { sha1Hex } from "../../script/script-engine.ts";
import {
  type Command,
  containerCommand,
  type DataCommand,
  dataCommand,
  type Declaration,
  localCommand,
  unlessSpanning,
} from "../../engine/command.ts";
import { arrayReply, elementsIn, integerReply, isErrorReply } from "../../engine/slots/encoded-replies.ts";
import { firstErrorOrFirst, onEveryShard } from "../../engine/slots/splits.ts";
import { helpSubcommand } from "../help.ts";
import { bodyOf } from "./evaluation.ts";
import { compiledFactor, compiledScript } from "../../engine/scripts/programs.ts";
import { refuseProgram } from "./run.ts";

/** Whether `args`, a container's word and `flush` before them, are complete. */
export function isFlush(args: readonly string[]): boolean {
  return args.length === 2 || (args.length === 3 && /^(a?sync)$/i.test(args[2] ?? ""));
}

/** What a definition counts beside its name and its text. */
const definitionBytes = 96;

const sharedFacts = { since: "2.6.0", group: "scripting" } as const;
const facts = { ...sharedFacts, managesScripts: true } as const satisfies Partial<Declaration<DataCommand>>;

const load = dataCommand({
  ...facts,
  name: "script|load",
  summary: "Keeps a Lua script for EVALSHA.",
  complexity: "O(N) on every node, to hash and compile N bytes of source",
  flags: ["noscript", "stale"],
  effects: "none",
  goesByLevel: true,
  syntax: "script",
  permitsGateway: () => true,
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  run(context, args) {
    const { budget, reply, keyspace, caller } = context;
    const body = args[2] ?? "";
    const sha = sha1Hex(body);
    if (keyspace.definitions.get("script", sha) === undefined) {
      budget.grow(definitionBytes + sha.length + body.length);
      budget.require(body.length * compiledFactor);
    }
    const script = compiledScript(sha, body, keyspace.level, !caller.mayRunLong);
    if (typeof script === "string") return refuseProgram(context, script);
    if (keyspace.definitions.get("script", sha) !== body) keyspace.definitions.set("script", sha, body);
    reply.bulk(sha);
  },
});

const exists = dataCommand({
  ...facts,
  name: "script|exists",
  summary: "Tells which scripts EVALSHA knows.",
  complexity: "O(1) per SHA-1 named",
  flags: ["noscript"],
  syntax: "sha1...",
  permitsGateway: () => true,
  tips: ["request_policy:all_shards", "response_policy:agg_logical_and"],
  split: onEveryShard(mergeScriptExists),
  run({ reply, keyspace }, args) {
    reply.array(args.length - 2);
    for (let at = 2; at < args.length; at++) {
      const isKnown = keyspace.definitions.get("script", (args[at] ?? "").toLowerCase()) !== undefined;
      reply.integer(isKnown ? 1 : 0);
    }
  },
});

const show = dataCommand({
  ...facts,
  name: "script|show",
  summary: "Returns the source of a script that EVALSHA knows.",
  since: "8.0.0",
  complexity: "O(N) with N bytes of source returned",
  flags: ["noscript", "stale"],
  level: redis8Level,
  syntax: "sha1",
  permitsGateway: () => true,
  run({ reply, keyspace }, args) {
    const body = bodyOf(keyspace.definitions, (args[2] ?? "").toLowerCase());
    if (body === undefined) reply.error(valkeyErrors.noSuchScript);
    else reply.bulk(body);
  },
});

const flush = dataCommand({
  ...facts,
  name: "script|flush",
  summary: "Forgets all scripts.",
  complexity: "O(N) with N stored scripts",
  history: [["6.2.0", "Takes `ASYNC` and `SYNC`, which make no difference in vlot."]],
  flags: ["noscript"],
  effects: "none",
  syntax: "flush-type=[ASYNC | SYNC]@6.2.0",
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  split: onEveryShard(firstErrorOrFirst),
  coversOneShard: unlessSpanning,
  run({ reply, keyspace }, args) {
    if (!isFlush(args)) return reply.error(errors.scriptFlushOption);
    keyspace.definitions.clear("script");
    reply.ok();
  },
});

/** No command runs while a script does, so this one never finds a running script. */
const kill = localCommand({
  ...sharedFacts,
  name: "script|kill",
  summary: "Answers NOTBUSY once no script runs: scripts cannot be killed.",
  flags: ["noscript", "allow_busy"],
  tips: ["request_policy:all_shards", "response_policy:one_succeeded"],
  run: ({ reply }) => reply.error(errors.noScriptRuns),
});

const debug = localCommand({
  ...sharedFacts,
  name: "script|debug",
  summary: "Sets whether scripts run in the debugger, which vlot does not have.",
  since: "3.2.0",
  flags: ["noscript"],
  syntax: "mode=<YES | SYNC | NO>",
  run({ reply }, args) {
    const mode = args[2]?.toLowerCase();
    if (mode === "no") reply.ok();
    else reply.error(mode === "yes" || mode === "sync" ? errors.noScriptDebugger : errors.scriptDebugMode);
  },
});

const help = helpSubcommand({ container: "script", group: "scripting" });

/** A script exists if any shard has it. */
export function mergeScriptExists(replies: readonly string[]): string {
  const lists = replies.map(elementsIn);
  const merged = lists[0]!.map((_, at) =>
    integerReply(lists.some((list) => list[at] === integerReply(1)) ? 1 : 0),
  );
  return replies.find(isErrorReply) ?? arrayReply(merged);
}

export const scriptCommands: readonly Command[] = [
  containerCommand({
    name: "script",
    summary: "Loads, looks up and removes the scripts that EVALSHA runs.",
    since: "2.6.0",
    group: "scripting",
    subcommands: [debug, exists, flush, help, kill, load, show],
  }),
];
