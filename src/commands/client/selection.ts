// Looking at other connections and closing them: CLIENT LIST and CLIENT KILL.

import { parseInt64 } from "../../base/numbers/parse-integer.ts";
import type { ClientPort } from "../../engine/ports/client-port.ts";
import { errors } from "../../resp/errors.ts";
import { type LocalCommand, localCommand } from "../../engine/command.ts";
import type { LocalContext } from "../../engine/context.ts";
import { filteredClients, filteredUsers, isFilterName } from "./filters.ts";

/** The filters that Valkey 9 adds to both commands. */
const valkeyFilters = [
  ...["NAME name", "IDLE idle:int", "FLAGS flags", "LIB-NAME lib-name", "LIB-VER lib-ver", "DB db:int"],
  ...["CAPA capa", "IP ip", "NOT-TYPE not-client-type=<NORMAL | MASTER | REPLICA | PUBSUB>"],
  ...["NOT-ID not-client-id:int...", "NOT-USER not-username", "NOT-ADDR not-addr", "NOT-LADDR not-laddr"],
  ...["NOT-NAME not-name", "NOT-FLAGS not-flags", "NOT-LIB-NAME not-lib-name", "NOT-LIB-VER not-lib-ver"],
  ...["NOT-DB not-db:int", "NOT-CAPA not-capa", "NOT-IP not-ip"],
].map((filter) => `[${filter}]@9.0.0`);

const list = localCommand({
  name: "client|list",
  summary: "Describes the clients of this node, one on each line.",
  since: "2.4.0",
  history: [
    ["2.8.12", "Shows `id`, which is never used twice."],
    ["5.0.0", "Filters by `TYPE`."],
    ["6.0.0", "Shows `user`."],
    [
      "6.2.0",
      "Filters by `ID`; shows the local address (`laddr`), the redirection (`redir`), and memory (`argv-mem`, `tot-mem`).",
    ],
    ["7.0.0", "Shows `resp`, `multi-mem`, `rbs` and `rbp`."],
    ["7.0.3", "Shows `ssub`."],
    ["7.4.0", "Shows `watch`."],
  ],
  group: "connection",
  complexity: "O(N) with N clients connected to this node",
  flags: ["admin", "noscript", "loading", "stale"],
  syntax: `[TYPE client-type=<NORMAL | MASTER | REPLICA | PUBSUB>]@5.0.0 [ID client-id:int...]@6.2.0
    [USER username]@8.1.0 [ADDR addr]@8.1.0 [LADDR laddr]@8.1.0 [SKIPME <YES | NO>]@8.1.0
    [MAXAGE maxage:int]@8.1.0 ${valkeyFilters.join(" ")}`,
  tips: ["nondeterministic_output"],
  selectedUsersOf: filteredUsers,
  run: runList,
});

function runList(context: LocalContext, args: readonly string[]): void {
  const isByIds = args.length > 3 && args[2]!.toLowerCase() === "id" && !args.slice(3).some(isFilterName);
  const listed = isByIds ? clientsByIds(context, args.slice(3)) : filteredClients(context, args, false);
  if (typeof listed === "string") return context.reply.error(listed);
  let text = "";
  for (const client of listed) text += `${client.describe()}\n`;
  context.reply.verbatim("txt", text);
}

/** Redis' own form: in the order of the IDs, which may be any integers. */
function clientsByIds({ server }: LocalContext, ids: readonly string[]): ClientPort[] | string {
  const listed: ClientPort[] = [];
  for (const text of ids) {
    const id = parseInt64(text);
    if (id === null) return errors.clientIdInvalid;
    const client = server.clientById(Number(id));
    if (client !== undefined) listed.push(client);
  }
  return listed;
}

const kill = localCommand({
  name: "client|kill",
  summary: "Disconnects the clients of this node that match the filters.",
  since: "2.4.0",
  history: [
    ["2.8.12", "Takes filters as options."],
    ["2.8.12", "Filters by `ID`."],
    ["3.2.0", "`TYPE` may be `master`."],
    ["5.0.0", "`TYPE` may be `replica`, and still `slave`."],
    ["6.2.0", "Filters by `LADDR`."],
  ],
  group: "connection",
  complexity: "O(N) with N clients connected to this node",
  flags: ["admin", "noscript", "loading", "stale"],
  arity: -3,
  syntax: `filter=<old-format | new-format=<[ID client-id:int]@2.8.12 |
    [TYPE client-type=<NORMAL | MASTER | REPLICA | PUBSUB>]@2.8.12 | [USER username] | [ADDR addr] |
    [LADDR laddr]@6.2.0 | [SKIPME <YES | NO>] | [MAXAGE maxage:int]@7.4.0 | ${valkeyFilters.join(" | ")}>...>`,
  selectedUsersOf: filteredUsers,
  run(context, args) {
    const oldForm = args.length === 3;
    const matching = filteredClients(context, oldForm ? args.toSpliced(2, 0, "ADDR") : args, !oldForm);
    if (typeof matching === "string") return context.reply.error(matching);
    for (const client of matching) {
      // The caller itself goes once it has its reply.
      if (client === context.client) client.closeAfterReplies();
      else context.server.killClient(client);
    }
    if (!oldForm) context.reply.integer(matching.length);
    else if (matching.length === 0) context.reply.error(errors.noSuchClient);
    else context.reply.ok();
  },
});

export const clientSelectionCommands: readonly LocalCommand[] = [kill, list];
