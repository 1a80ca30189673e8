// Turns a case of cases.ts into data and an endless script.

import { Execution } from "../../../src/engine/execution.ts";
import { CommandHost } from "../../../src/commands/scripting/command-host.ts";
import { compiledScript, engines } from "../../../src/engine/scripts/programs.ts";
import { allCommands } from "../../../src/commands/all-commands.ts";
import { CommandTable } from "../../../src/engine/table.ts";
import { databaseCount } from "../../../src/keyspace/database-count.ts";
import { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { keyspaceChunks, snapshotLoader } from "../../../src/keyspace/snapshots/snapshot.ts";
import { StringBuffer } from "../../../src/values/string/string-buffer.ts";
import { forkOf } from "../../../src/values/value.ts";
import { wideLimits } from "../../../src/script/limits.ts";
import { sha1Hex } from "../../../src/script/script-engine.ts";
import { ValueWriter } from "../../../src/script/value-writer.ts";
import { startMs } from "../harness.ts";
import { ReplyRecorder, replyText } from "../reply-recorder.ts";
import { fixtures, generated, settings } from "./fixtures.ts";

export const table = new CommandTable(allCommands);

/** ARGV has, for each command: how to call it, the count of its arguments, and those. */
const endlessScript = `
  local calls, at = {}, 1
  local function failing(...) assert(redis.pcall(...).err, 'it did not fail') end
  local callers = { call = redis.call, fail = failing, check = redis.acl_check_cmd }
  while ARGV[at] do
    local last = at + 1 + ARGV[at + 1]
    calls[#calls + 1] = { caller = callers[ARGV[at]], unpack(ARGV, at + 2, last) }
    at = last + 1
  end
  while true do
    for index = 1, #calls do calls[index].caller(unpack(calls[index])) end
  end`;

/** Runs commands in one log entry after the other. */
export class Replica {
  /** With `like`, it continues at the same place of the log, for the same caller. */
  constructor(keyspace = new Keyspace(databaseCount), like) {
    this.index = like?.index ?? 0;
    this.caller = like?.caller ?? { user: "", noMemory: false, mayRunLong: true };
    this.keyspace = keyspace;
    this.execution = new Execution(keyspace, table);
  }

  beginEntry(nowMs) {
    this.execution.beginEntry(++this.index, nowMs, 1);
  }

  replyTo(args) {
    const reply = new ReplyRecorder(2);
    const { caller } = this;
    this.execution.run({ command: table.lookup(args).command, args, dbIndex: 0, caller }, reply);
    return reply.only;
  }

  /** A host for a script of this replica's user. */
  newHost(isReadOnly) {
    // Leaves the context as scripts have it.
    this.replyTo(["EVAL", "return", "0"]);
    const host = new CommandHost();
    host.begin(this.execution, { isReadOnly, allowsOom: false });
    return host;
  }

  /** Runs `script` until it has taken `steps`. Unlike EVAL, it has no lower limit for the steps between two calls. */
  runUntilStopped({ script, args, isReadOnly }, steps) {
    const host = this.newHost(isReadOnly);
    const { program } = compiledScript(sha1Hex(script), script, this.keyspace.level);
    const limits = { ...wideLimits, stepsMax: steps, idleStepsMax: steps };
    const reply = new ReplyRecorder(2);
    const given = { args, firstKey: 0, keyCount: 0, functionName: null, limits };
    const outcome = engines[program.variant].run(program, given, host, reply);
    if (outcome !== "stopped")
      throw new Error(`${outcome} ${reply.replies.map((each) => replyText(each, 2))}`);
  }
}

/** The setting and the commands of a case, with the words as they stand there. */
export function parseCase(text) {
  const [, setting, body] = /^(?:\[(.*?)\] )?(.*)$/.exec(text);
  const calls = body.split("; ").map((line) => {
    const words = line.split(" ");
    const caller = { "!": "fail", ACL_CHECK_CMD: "check" }[words[0]] ?? "call";
    return { caller, words: caller === "call" ? words : words.slice(1) };
  });
  return { setting, calls };
}

/** A replica with the data of a case, and the case's commands with all their arguments. */
export function prepare(text) {
  const { setting, calls } = parseCase(text);
  const replica = new Replica();
  replica.beginEntry(startMs);
  for (const word of new Set(calls.flatMap(({ words }) => words)))
    if (Object.hasOwn(fixtures, word)) fill(replica, fixtures[word]);
  const commands = calls.map(({ caller, words }) => ({
    caller,
    args: words.flatMap((word) => argumentsOf(word)),
  }));
  if (setting !== undefined) fill(replica, settings[setting]);
  if (replica.keyspace.definitions.get("user", "tester") !== undefined) replica.caller.user = "tester";
  replica.beginEntry(startMs + 1000);
  return { replica, commands };
}

function argumentsOf(word) {
  const name = /^<(.+)>$/.exec(word)?.[1];
  if (name === undefined) return word;
  if (!name.startsWith("dump:")) return generated[name]();
  return templateOf(fixtures[name.slice(5)]).replyTo(["DUMP", name.slice(5)]).text;
}

const templates = new Map();

/** A replica that has run the commands that `make` gives. */
function templateOf(make) {
  if (!templates.has(make)) {
    const template = new Replica();
    template.beginEntry(startMs);
    for (const args of make()) {
      const reply = template.replyTo(args);
      if (reply.kind === "error") throw new Error(`${args[0]} ${args[1]}: ${reply.text}`);
    }
    templates.set(make, template);
  }
  return templates.get(make);
}

/** Copying takes much less time than running the commands again. */
function fill({ keyspace }, make) {
  const template = templateOf(make).keyspace;
  for (const [name, text] of template.definitions.entries("user"))
    keyspace.definitions.set("user", name, text);
  for (const { key, value, expireAtMs, rawEncoded } of template.db(0).listing.entries()) {
    const copy = keyspace
      .db(0)
      .set(key, value instanceof StringBuffer ? new StringBuffer(value.text) : forkOf(value));
    copy.rawEncoded = rawEncoded;
    if (expireAtMs !== 0) keyspace.db(0).setExpiry(copy, expireAtMs);
  }
}

/** The script that repeats `commands` for ever. */
export function endlessLoop(commands) {
  // Some commands are only for scripts that do not write.
  const isReadOnly = commands.some(({ args }) => args[0] === "OBJECT" || args[0] === "MEMORY");
  const given = commands.flatMap(({ caller, args }) => [caller, `${args.length}`, ...args]);
  return { script: endlessScript, args: given, isReadOnly };
}

/** A replica that has loaded a snapshot of `replica`. */
export function reloaded(replica) {
  const other = new Replica(new Keyspace(databaseCount), replica);
  const loader = snapshotLoader(other.keyspace);
  for (const chunk of keyspaceChunks(replica.keyspace)) loader.load(chunk);
  loader.finish();
  return other;
}

/** What a script is charged for each of `commands`, in a new log entry. */
export function chargesOf(replica, commands, nowMs = startMs + 2000) {
  replica.beginEntry(nowMs);
  const host = replica.newHost(false);
  const reply = new ValueWriter();
  const budget = { stepsLeft: Infinity };
  return commands.map(({ caller, args }) => {
    reply.clear();
    if (caller === "check") host.mayCall(args, budget);
    else host.call(args, reply, budget);
    return host.steps;
  });
}
