// Looking at users and at what they may do: ACL GETUSER, LIST, USERS, WHOAMI, CAT and DRYRUN. All tell what this node goes by now,
// its requirepass included.

import type { Reply } from "../../resp/reply.ts";
import { errorFor } from "../../resp/errors.ts";
import { type Command, type LocalCommand, localCommand } from "../../engine/command.ts";
import type { LocalContext } from "../../engine/context.ts";
import { categoriesOf, categoryNames } from "../../engine/permissions/categories.ts";
import { fullName } from "../introspection/describe.ts";
import { aclAdminFacts, aclFacts } from "./facts.ts";
import { indirectDenialOf } from "./indirect-keys.ts";
import { denialFor } from "../../engine/permissions/permission.ts";
import type { Selector } from "../../engine/permissions/selector.ts";

const userFacts = { ...aclAdminFacts, readsReplicated: (): boolean => true } as const;

const getUser = localCommand({
  ...userFacts,
  name: "acl|getuser",
  summary: "Returns a user's flags, password hashes and permissions.",
  since: "6.0.0",
  history: [
    ["6.2.0", "Shows patterns of channels."],
    ["7.0.0", "Shows selectors, and patterns of keys and channels as rules."],
  ],
  complexity: "O(N) with N rules of that user",
  syntax: "username",
  run({ reply, server }, args) {
    const user = server.access.user(args[2] as string);
    if (user === undefined) return reply.nil();
    reply.map(6);
    reply.bulk("flags");
    reply.set(user.flags.length);
    for (const flag of user.flags) reply.bulk(flag);
    reply.bulk("passwords");
    reply.array(user.passwords.size);
    for (const hash of user.passwords) reply.bulk(hash);
    const [own, ...others] = user.selectors;
    writeSelector(reply, own as Selector);
    reply.bulk("selectors");
    reply.array(others.length);
    for (const selector of others) {
      reply.map(3);
      writeSelector(reply, selector);
    }
  },
});

/** Three names with their texts. */
function writeSelector(reply: Reply, selector: Selector): void {
  reply.bulk("commands");
  reply.bulk(selector.commands.text);
  reply.bulk("keys");
  reply.bulk(selector.keysText);
  reply.bulk("channels");
  reply.bulk(selector.channelsText);
}

const list = localCommand({
  ...userFacts,
  name: "acl|list",
  summary: "Returns each user with its rules, one on each line.",
  since: "6.0.0",
  complexity: "O(N) with N rules of all users",
  run({ reply, server }) {
    const { users } = server.access;
    reply.array(users.length);
    for (const user of users) reply.bulk(`user ${user.name} ${user.listedText}`);
  },
});

const users = localCommand({
  ...userFacts,
  name: "acl|users",
  summary: "Returns the names of the users.",
  since: "6.0.0",
  complexity: "O(N) with N users",
  run({ reply, server }) {
    const all = server.access.users;
    reply.array(all.length);
    for (const { name } of all) reply.bulk(name);
  },
});

const whoAmI = localCommand({
  ...aclFacts,
  name: "acl|whoami",
  summary: "Returns the user that this connection is logged in as.",
  since: "6.0.0",
  run({ reply, client }) {
    reply.bulk(client.user);
  },
});

const cat = localCommand({
  ...aclFacts,
  name: "acl|cat",
  summary: "Returns the names of all categories, or of the commands in one.",
  since: "6.0.0",
  complexity: "O(1) without a category; with one, a pass over the command table",
  syntax: "[category]",
  run(context, args) {
    const { reply } = context;
    if (args.length > 3) return reply.error(errorFor.subcommandSyntax("ACL", args[1] as string));
    const category = args[2]?.toLowerCase();
    if (category !== undefined && !categoryNames.includes(category)) {
      return reply.error(errorFor.unknownCategory(args[2] as string));
    }
    const names = category === undefined ? categoryNames : commandsIn(context, category);
    reply.array(names.length);
    for (const name of names) reply.bulk(name);
  },
});

/** Full names. */
function commandsIn({ commands }: LocalContext, category: string): readonly string[] {
  const names: string[] = [];
  const add = (command: Command, parent?: string): void => {
    if (categoriesOf(command).includes(category)) names.push(fullName(command, parent));
  };
  for (const command of commands.commands) {
    add(command);
    if (command.scope === "container") for (const inner of command.subcommands) add(inner, command.name);
  }
  return names;
}

const dryRun = localCommand({
  ...userFacts,
  name: "acl|dryrun",
  summary: "Tells whether a user would be allowed to run a command.",
  since: "7.0.0",
  complexity: "O(1).",
  syntax: "username command [arg...]",
  run: runDryRun,
});

function runDryRun({ reply, server, cluster, commands }: LocalContext, args: readonly string[]): void {
  const user = server.access.user(args[2] as string);
  if (user === undefined) return reply.error(errorFor.userNotFound(args[2] as string));
  const tried = args.slice(3);
  const found = commands.lookup(tried);
  if (found.kind === "error") {
    const isArity = found.text.startsWith("ERR wrong number");
    return reply.error(isArity ? found.text : errorFor.commandNotFound(tried[0] as string));
  }
  const denial = denialFor(user, found, tried);
  if (denial === null || denial.reason === "pattern") {
    const { keyspace } = cluster;
    const indirect = keyspace && indirectDenialOf({ user: user.name, commands, keyspace }, found, tried);
    return indirect === null ? reply.ok() : reply.bulk(`User ${user.name} has no permissions to ${indirect}`);
  }
  const object = tried[denial.position] as string;
  const what =
    denial.reason === "command"
      ? `run the '${found.fullName}' command`
      : `access the '${object}' ${denial.reason}`;
  reply.bulk(`User ${user.name} has no permissions to ${what}`);
}

export const userInspectionCommands: readonly LocalCommand[] = [cat, dryRun, getUser, list, users, whoAmI];
