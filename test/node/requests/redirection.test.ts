import { expect, test } from "bun:test";
import type { DataCommand } from "../../../src/engine/command.ts";
import { allCommands } from "../../../src/commands/all-commands.ts";
import { CommandTable } from "../../../src/engine/table.ts";
import { Config } from "../../../src/config/config.ts";
import { redirection } from "../../../src/node/requests/redirection.ts";
import { noPins } from "../../../src/shard-state/pins.ts";

const commands = new CommandTable(allCommands);
const leader = { host: "10.0.0.1", port: 6380 };

function moved(line: string, config = new Config()): string {
  const args = line.split(" ");
  return redirection(
    { command: commands.find(args[0] ?? "") as DataCommand, args, dbIndex: 0 },
    noPins,
    leader,
    config,
  );
}

test("redirection() names the slot of the first key", () => {
  expect(moved("GET k")).toBe("MOVED 7629 10.0.0.1:6380");
  expect(moved("ZUNIONSTORE {k}x 2 a b")).toBe("MOVED 7629 10.0.0.1:6380");
  expect(moved("DBSIZE")).toBe("MOVED 0 10.0.0.1:6380");
});

test("redirection() leaves the host out when clients are to go on with theirs", () => {
  const config = new Config();
  config.set(["cluster-preferred-endpoint-type", "unknown-endpoint"]);
  expect(moved("GET k", config)).toBe("MOVED 7629 :6380");
});
