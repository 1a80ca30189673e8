// The charge of every command that scripts can call is the same on all replicas. test/bench/timed/charges.test.ts compares it with the CPU time.

import { expect, test } from "bun:test";
import { isForScripts } from "../../../src/engine/command.ts";
import { noReply } from "../../../src/resp/no-reply.ts";
// Collects the garbage of scripts, as a server does.
import "../../../src/server/metrics/young-garbage.ts";
import { startMs } from "../harness.ts";
import { ExtremeCalls, groups } from "../reachable/extreme-calls.ts";
import { cases } from "./cases.ts";
import { scale } from "./fixtures.ts";
import { chargesOf, endlessLoop, parseCase, prepare, reloaded, Replica, table } from "./loops.ts";
import { long } from "../../support/long-tests.ts";

/** The full name of the command that a case stands for. */
function commandOf(text) {
  const [name, subcommand] = parseCase(text).calls.at(-1).words;
  return (table.find(name)?.scope === "container" ? `${name}|${subcommand}` : name).toLowerCase();
}

const casesByCommand = Map.groupBy(cases, commandOf);

test("every data command that scripts can call has a case", () => {
  const names = table.commands
    .flatMap((command) =>
      command.scope === "container"
        ? command.subcommands.map((subcommand) => [`${command.name}|${subcommand.name}`, subcommand])
        : [[command.name, command]],
    )
    .filter(([, command]) => command.scope === "data" && isForScripts(command))
    .map(([name]) => name);
  expect(names.length).toBeGreaterThan(150);
  expect(names.filter((name) => !casesByCommand.has(name))).toEqual([]);
});

/** All with SCALE. Otherwise, for each formula that looks at the data, the last case and those on streams of a special shape. */
function comparedCases() {
  if (process.env["SCALE"] !== undefined) return cases;
  const byWork = Map.groupBy(cases, (text) => table.find(commandOf(text))?.work);
  const lastCases = [...byWork]
    .filter(([work]) => work?.before || work?.after)
    .map(([, texts]) => texts.at(-1));
  return new Set([
    ...lastCases,
    ...cases.filter((text) => /stream:(tail|wide)|^PFCOUNT|patterns/.test(text)),
  ]);
}

long(test)(
  "a replica that was loaded from a snapshot, has served reads and is writing a snapshot charges the same",
  () => {
    for (const text of comparedCases()) {
      const { replica, commands } = prepare(text);
      const other = reloaded(replica);
      for (const { args } of commands) {
        const { command, isWrite } = table.lookup(args);
        if (command?.scope === "data" && !isWrite)
          other.execution.read({ command, args, dbIndex: 0, caller: other.caller }, noReply, {
            nowMs: startMs,
          });
      }
      other.keyspace.defragment();
      for (const database of other.keyspace.databases) database.fork();
      const [expected, charged] = [replica, other].map((each) => chargesOf(each, [...commands, ...commands]));
      expect({ text, charges: charged }).toEqual({ text, charges: expected });
      expect(expected.every((steps) => steps > 0 && steps < Infinity)).toBe(true);
    }
  },
);

const seed = Number(process.env["SEED"] ?? 1);

test.each(groups.filter((group) => group !== "scripting"))(
  `random calls of group %s, wrong and extreme ones too, are charged alike on a reloaded replica (SEED=${seed})`,
  (group) => {
    const replica = new Replica();
    const calls = new ExtremeCalls(group, seed, () => replica.keyspace.db(0));
    for (let round = 0; round < 3 * scale; round++) {
      const other = reloaded(replica);
      const commands = Array.from({ length: 50 }, () => ({ caller: "call", args: calls.next() }));
      const [expected, charged] = [replica, other].map((each) =>
        chargesOf(each, commands, startMs + round * 50),
      );
      const wrong = commands.filter(
        (_, at) => charged[at] !== expected[at] || !(expected[at] > 0 && expected[at] < Infinity),
      );
      expect(wrong).toEqual([]);
    }
  },
);

test.each([...casesByCommand])("%s uses up the steps of a script that repeats it", (_, texts) => {
  for (const text of texts) {
    const { replica, commands } = prepare(text);
    expect(() => replica.runUntilStopped(endlessLoop(commands), 1e5)).not.toThrow();
  }
});
