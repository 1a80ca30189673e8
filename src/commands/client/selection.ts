// Looking at other connections and closing them: CLIENT LIST and CLIENT KILL.

import { parseInt64 } from "../../base/numbers/parse-integer.ts";
import type { ClientPort } from "../../engine/ports/client-port.ts";
import { errors } from "../../resp/errors.ts";
import type { ArgumentSpec, LocalCommand } from "../../engine/command.ts";
import type { LocalContext } from "../../engine/context.ts";
import { filteredClients, isFilterName, typeTokens, valkeyFilterArguments } from "./filters.ts";

const skipMe: ArgumentSpec = {
  name: "skipme",
  type: "oneof",
  token: "SKIPME",
  optional: true,
  arguments: [
    { name: "yes", type: "pure-token", token: "YES" },
    { name: "no", type: "pure-token", token: "NO" },
  ],
};

const list: LocalCommand = {
  name: "list",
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
  arity: -2,
  flags: ["admin", "noscript", "loading", "stale"],
  keySpecs: [],
  arguments: [
    {
      name: "client-type",
      type: "oneof",
      token: "TYPE",
      since: "5.0.0",
      optional: true,
      arguments: typeTokens,
    },
    { name: "client-id", type: "integer", token: "ID", since: "6.2.0", optional: true, multiple: true },
    { name: "username", type: "string", token: "USER", since: "8.1.0", optional: true },
    { name: "addr", type: "string", token: "ADDR", since: "8.1.0", optional: true },
    { name: "laddr", type: "string", token: "LADDR", since: "8.1.0", optional: true },
    { ...skipMe, since: "8.1.0" },
    { name: "maxage", type: "integer", token: "MAXAGE", since: "8.1.0", optional: true },
    ...valkeyFilterArguments,
  ],
  tips: ["nondeterministic_output"],
  scope: "local",
  run: runList,
};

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

const kill: LocalCommand = {
  name: "kill",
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
  arity: -3,
  flags: ["admin", "noscript", "loading", "stale"],
  keySpecs: [],
  arguments: [
    {
      name: "filter",
      type: "oneof",
      arguments: [
        { name: "old-format", type: "string" },
        {
          name: "new-format",
          type: "oneof",
          multiple: true,
          arguments: [
            { name: "client-id", type: "integer", token: "ID", since: "2.8.12", optional: true },
            {
              name: "client-type",
              type: "oneof",
              token: "TYPE",
              since: "2.8.12",
              optional: true,
              arguments: typeTokens,
            },
            { name: "username", type: "string", token: "USER", optional: true },
            { name: "addr", type: "string", token: "ADDR", optional: true },
            { name: "laddr", type: "string", token: "LADDR", since: "6.2.0", optional: true },
            skipMe,
            { name: "maxage", type: "integer", token: "MAXAGE", since: "7.4.0", optional: true },
            ...valkeyFilterArguments,
          ],
        },
      ],
    },
  ],
  scope: "local",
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
};

export const clientSelectionCommands: readonly LocalCommand[] = [kill, list];
