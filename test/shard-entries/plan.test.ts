import { expect, test } from "bun:test";
import { allCommands } from "../../src/commands/all-commands.ts";
import { foundCalls } from "../../src/engine/slots/footprint.ts";
import { planOf } from "../../src/shard-entries/cross-shard/plan.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { crossShardErrors } from "../../src/resp/cross-shard-errors.ts";
import { noPins } from "../../src/shard-state/pins.ts";

test("planOf() refuses more than 256 MB of arguments", () => {
  const commands = new CommandTable(allCommands);
  const layout = { shardOf: ({ key }) => key, owners: ["a", "b"], pins: noPins, own: "a" };
  const megabyte = "x".repeat(1024 * 1024);
  const planWith = (count) => {
    const pairs = Array.from({ length: count }, (_, at) => [at % 2 === 0 ? "a" : "b", megabyte]);
    const calls = foundCalls(commands, [{ dbIndex: 0, args: ["MSET", ...pairs.flat()] }]);
    return planOf(commands, { watched: [], calls }, layout, { home: null, hasRounds: true });
  };
  expect(planWith(255).shares.size).toBe(2);
  expect(planWith(256) === crossShardErrors.argumentsTooLarge(256)).toBe(true);
});
