import { expect, test } from "bun:test";
import { allCommands } from "../../src/commands/all-commands.ts";
import { serveTests } from "./serving-each.ts";

const { ask } = serveTests();
const containers = allCommands.filter(({ scope }) => scope === "container");
const namesIn = (lines) => lines.slice(1).flatMap((line) => /^[A-Z][A-Z-]*/.exec(line) ?? []);

test("HELP shows the syntax and the summary of each subcommand in Redis' layout", async () => {
  expect(await ask("FT.CURSOR", "HELP")).toEqual([
    "FT.CURSOR <subcommand> [<arg> [value] [opt] ...]. Subcommands are:",
    "DEL index cursor-id",
    "    Closes a cursor before its last row, and frees its memory.",
    "READ index cursor-id [COUNT count]",
    "    Returns the next rows of an aggregation.",
    "HELP",
    "    Lists the subcommands with their syntax.",
  ]);
});

test("HELP of every container lists all its subcommands, in lines of at most 100 columns", async () => {
  for (const { name, subcommands } of containers) {
    const lines = await ask(name, "HELP");
    expect(lines[0]).toStartWith(`${name.toUpperCase()} <subcommand> `);
    expect(namesIn(lines).sort()).toEqual(subcommands.map((each) => each.name.toUpperCase()).sort());
    for (const { summary } of subcommands) expect(lines.join("").replaceAll("    ", " ")).toContain(summary);
    expect(lines.filter((line) => line.length > 100)).toEqual([]);
  }
});

test("COMMAND HELP describes the command without a subcommand first", async () => {
  expect((await ask("COMMAND", "HELP")).slice(1, 3)).toEqual([
    "(no subcommand)",
    "    Returns the arity, flags and key positions of every command.",
  ]);
});

test("DEBUG HELP lists the tools of DEBUG", async () => {
  const lines = await ask("DEBUG", "HELP");
  expect(lines).toContain("DIGEST-VALUE key [key ...]");
  expect(namesIn(lines)).toEqual(expect.arrayContaining(["DIGEST", "PROTOCOL", "SLEEP", "HELP"]));
});

// Otherwise a changed text would change the result of a log entry, and need a feature level.
test("no reply with descriptions of commands is computed in a log entry", () => {
  const describing = [
    ...containers.flatMap(({ name, subcommands }) =>
      subcommands.filter((each) => name === "command" || each.name === "help"),
    ),
    allCommands.find(({ name }) => name === "debug"),
  ];
  for (const { scope, runInScript, forward } of describing)
    expect([scope, runInScript, forward]).toEqual(["local", undefined, undefined]);
});
