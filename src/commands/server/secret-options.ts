// Which arguments of CONFIG and RAFT.CONFIG are passwords (`CommandFacts.isSecret`), and the log of their changes.

import { tokenIdsOf } from "../../config/link-security.ts";
import { findOption } from "../../config/options.ts";
import type { LocalContext } from "../../engine/context.ts";

/** Options of Redis that hold a password and have no effect here. */
const ignoredSecrets: ReadonlySet<string> = new Set(["masterauth", "primaryauth"]);

/** For `… SET option value …`: whether `args[at]` is the value of an option that holds a password. */
export function isSecretOptionValue(args: readonly string[], at: number): boolean {
  if (args[1]?.toLowerCase() !== "set" || at < 3 || at % 2 === 0) return false;
  const name = args[at - 1]!.toLowerCase();
  return findOption(name)?.secret === true || ignoredSecrets.has(name);
}

/** Logs who has set which secret. `given` has the names and values of a CONFIG SET that has succeeded. */
export function logSetSecrets(
  { client, config, server }: Pick<LocalContext, "client" | "config" | "server">,
  given: readonly string[],
): void {
  for (let at = 0; at < given.length; at += 2) {
    const row = findOption(given[at]!);
    if (row?.secret !== true) continue;
    const ids = row.name.endsWith("-token") ? ` to the id ${tokenIdsOf(config).join(",")}` : "";
    const change = given[at + 1] === "" ? `removed ${row.name}` : `set ${row.name}${ids}`;
    server.logger.warning(`CONFIG SET: the user '${client.user}' at ${client.address} has ${change}`);
  }
}
