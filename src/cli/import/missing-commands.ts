// The commands that clients of the source have called, by its INFO commandstats, and that vlot does not have.

import { allCommands } from "../../commands/all-commands.ts";
import { CommandTable } from "../../engine/table.ts";
import { counted } from "../counted.ts";
import type { SourceClient } from "./source-client.ts";

/** What servers and migration tools send each other, and no application needs. */
const ofServers = /^(cluster\|syncslots|client\|import-source|trimslots|host:|post)$/;

/** A line that names them; null when there are none. Throws RedisSourceError. */
export async function missingCommands(servers: readonly SourceClient[]): Promise<string | null> {
  const table = new CommandTable(allCommands);
  const missing = new Map<string, number>();
  for (const server of servers)
    for (const [field, value] of await server.info("commandstats")) {
      const name = /^cmdstat_(.+)$/.exec(field)?.[1]?.toLowerCase();
      const calls = Number(/^calls=(\d+)/.exec(value)?.[1] ?? 0);
      if (name === undefined || calls === 0 || ofServers.test(name) || has(table, name)) continue;
      missing.set(name, (missing.get(name) ?? 0) + calls);
    }
  if (missing.size === 0) return null;
  const shown = [...missing]
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([name, calls]) => `${name.replace("|", " ").toUpperCase()} (${counted(calls, "call", "calls")})`);
  return `clients of the source use commands that vlot does not have: ${shown.join(", ")}`;
}

/** A command of vlot may take its subcommands as arguments. */
function has(table: CommandTable, name: string): boolean {
  const found = table.lookup(name.split("|"));
  return found.kind === "command" || !/^ERR unknown (sub)?command/.test(found.text);
}
