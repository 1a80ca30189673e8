// A coordinator divides a call among shards before any shard has checked its arguments, so a malformed call must give well-formed steps.

import { expect, test } from "bun:test";
import { SeededRandom } from "../../src/base/random.ts";
import { allCommands } from "../../src/commands/all-commands.ts";
import { foundCalls, namedKeysOf } from "../../src/engine/slots/named-keys.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { CommandGenerator } from "../differential/generator/generator.ts";

const commands = new CommandTable(allCommands);
const layout = {
  shardOf: ({ key }) => "ab"[key.length % 2],
  pins: new Keyspace(1).pins,
  owners: ["a", "b"],
  own: "a",
};
const divided = allCommands.filter(
  ({ conditional, split }) => conditional !== undefined || split !== undefined,
);

/** With one argument moved to another place, or left out. */
function malformed([name, ...rest], random) {
  const [moved] = rest.splice(random.below(rest.length + 1), 1);
  if (moved !== undefined && random.below(3) > 0) rest.splice(random.below(rest.length + 1), 0, moved);
  return [name, ...rest];
}

test("all steps and probes of malformed calls consist of texts", () => {
  const random = new SeededRandom(1);
  const generator = new CommandGenerator(divided, 1);
  const wrong = [];
  let planCount = 0;
  for (let left = 30_000; left > 0; left--) {
    const args = malformed(generator.next().args, random);
    const [call] = foundCalls(commands, [{ args, dbIndex: 0 }]);
    if (call === undefined || new Set(namedKeysOf(call).map(layout.shardOf)).size < 2) continue;
    for (const divide of [call.command.split, call.command.conditional]) {
      const { probes = [], steps = [] } = divide?.(call, layout) ?? {};
      planCount += Number(steps.length > 0);
      if ([...probes, ...steps].some((step) => step.args.some((arg) => typeof arg !== "string")))
        wrong.push(args);
    }
  }
  expect(wrong.slice(0, 3)).toEqual([]);
  expect(planCount).toBeGreaterThan(1000);
});
