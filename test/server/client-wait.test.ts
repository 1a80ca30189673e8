// When a client that has ended its input counts as gone for its pop.

import { expect, test } from "bun:test";
import { allCommands } from "../../src/commands/all-commands.ts";
import type { DataCommand } from "../../src/engine/command.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { OwnCall } from "../../src/engine/requests/own-call.ts";
import { Request } from "../../src/engine/requests/request.ts";
import { ClientWait } from "../../src/server/client/client-wait.ts";

const blpop = new CommandTable(allCommands).find("blpop") as DataCommand;

test.each([
  [0, false, false],
  [0, true, false],
  [500, false, false],
  [500, true, true],
])("input that ends after %d ms, with delayed commands %p: gone %p", (idleMs, isDelayed, isGone) => {
  const wait = new ClientWait();
  wait.began(new Request(new OwnCall(() => undefined), blpop, ["BLPOP", "q", "0"], 0, true));
  wait.isDelayed = isDelayed;
  wait.inputEnded(idleMs);
  expect(wait.popsForGoneClient).toBe(isGone);
});
