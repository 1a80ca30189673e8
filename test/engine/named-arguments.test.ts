import { expect, test } from "bun:test";
import { allCommands } from "../../src/commands/all-commands.ts";
import { namedArguments } from "../../src/engine/named-arguments.ts";
import { CommandTable } from "../../src/engine/table.ts";

const table = new CommandTable(allCommands);

test.each([
  ["HSET k a 1 b 2", "key=k field=a value=1 field=b value=2"],
  ["ZADD k CH GT 1 a 2 b", "key=k score=1 member=a score=2 member=b"],
  ["HEXPIRE k 9 NX FIELDS 2 a b", "key=k seconds=9 numfields=2 field=a field=b"],
  ["XREADGROUP GROUP g c COUNT 5 STREAMS k >", "group=g consumer=c count=5 key=k key=>"],
  ["LINDEX k -7", "key=k index=-7"],
  ["BF.MADD k a b", "key=k item=a item=b"],
])("namedArguments() names the arguments of %s", (line, expected) => {
  const args = line.split(" ");
  const named = namedArguments(table.lookup(args).command, args);
  expect(named.map((pair) => pair.join("=")).join(" ")).toBe(expected);
});

test("namedArguments() ends for every command, whatever its arguments are", () => {
  for (const command of allCommands)
    for (const word of ["x", "FIELDS", "STREAMS", "NX"])
      expect(namedArguments(command, Array(1000).fill(word)).length).toBeLessThanOrEqual(1000);
});
