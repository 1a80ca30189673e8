// Defining users and deleting them: ACL SETUSER and DELUSER. Both go through the log, so that a user is the same on every node, and
// each replica reads the rules by the same table of commands. Passwords get into the log as hashes only.
//
// A build with new commands, in a cluster with older ones, must refuse rules that name them until all nodes know them: the older
// ones would refuse what it has taken.

import { ruleLevels, rulesAt } from "../../base/level-rules.ts";
import type { CommandTable } from "../../engine/table.ts";
import { byteStringOf } from "../../base/byte-strings.ts";
import { levelOfCategory } from "../../engine/permissions/categories.ts";
import { oldestLevel, redis8Level } from "../../base/version.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { crossShardErrors } from "../../resp/cross-shard-errors.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { type DataCommand, dataCommand, type Forwarded } from "../../engine/command.ts";
import type { DataContext } from "../../engine/context.ts";
import { isErrorReply } from "../../engine/slots/encoded-replies.ts";
import { levelOfAllShards } from "../../shard-state/remote-levels.ts";
import { aclAdminFacts } from "./facts.ts";
import { passwordHash } from "../../engine/permissions/password.ts";
import { databaseRuleIn, defaultUserName, userNameProblem } from "../../engine/permissions/user.ts";
import { changeUser, usersOf } from "../../engine/permissions/users.ts";

const changeFacts = {
  ...aclAdminFacts,
  since: "6.0.0",
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  effects: "none",
  isAwaitedHere: true,
  changesDefinitions: true,
} as const;

const setUser = dataCommand({
  ...changeFacts,
  name: "acl|setuser",
  summary: "Applies rules to a user, which is created if it does not exist.",
  history: [
    ["6.2.0", "Takes patterns of channels."],
    ["7.0.0", "Takes selectors, and patterns of keys that may only be read or only be written."],
    ["9.1.0", "Takes `db=`, `alldbs` and `resetdbs`."],
  ],
  complexity: "O(N) with N rules, counting those that the user already has",
  syntax: "username [rule...]",
  beforeLogging: withHashedPasswords,
  userRules: (args, name) => (args[2] === name ? args.slice(3) : []),
  finishedByClientNode: (args) => answeredWhenPushed(args, args.slice(2, 3)),
  run(context, args) {
    const { reply, keyspace, commands } = context;
    const { definitions } = keyspace;
    const name = args[2] as string;
    const problem = userNameProblem(name);
    if (problem === errors.userNameLength) return context.attempts.refuseCall(problem);
    if (problem !== null) return reply.error(problem);
    const user = usersOf(definitions, commands).draft(name);
    const rules = args.slice(3);
    const error = user.applyAll(rules, commands);
    if (error !== null) return reply.error(error);
    const tooEarly =
      laterCommandProblem(rules, commands, keyspace.level) ?? laterRuleProblem(rules, keyspace);
    if (tooEarly !== null) return context.attempts.refuseCall(tooEarly);
    // A node may see only the state after DELUSER and SETUSER: in a transaction, a snapshot or gossip.
    if (!keyspace.rules.marksUserCreation) user.creation = "";
    else if (name !== defaultUserName && definitions.get("user", name) === undefined)
      user.creation = creationOf(context, name);
    changeUser(context, name, () => definitions.set("user", name, user.keptText));
    reply.ok();
  },
});

/** It differs from that of any earlier user of the name, and is the same on all shards that run the command in one transaction. */
function creationOf(context: DataContext, name: string): string {
  const { editions } = context.keyspace;
  const number = editions === null ? context.random.below(2 ** 32) : (editions.of("user", name)?.atMs ?? 0);
  return `${context.nowMs}-${number}`;
}

/** Replicas with an older build refuse a rule about a command or a category that they do not have. */
function laterCommandProblem(rules: readonly string[], commands: CommandTable, level: number): string | null {
  const words = rules.flatMap((rule) =>
    rule.startsWith("(") ? rule.replace(/^\(|\)$/g, "").split(" ") : [rule],
  );
  for (const word of words) {
    const category = /^[+-]@([a-z]+)\)?$/i.exec(word)?.[1]?.toLowerCase() ?? "";
    if (levelOfCategory(category) > Math.max(level, oldestLevel))
      return errorFor.levelTooLow(word.slice(1), levelOfCategory(category), level);
    const name = /^[+-]([^)]+)/.exec(word)?.[1]?.toLowerCase() ?? "";
    if (commands.isLaterThan(level, name) || commands.isLaterThan(level, name.split("|", 1)[0] ?? ""))
      return errorFor.levelTooLow(name, redis8Level, level);
  }
  return null;
}

/** An older build refuses a rule about databases, and would ignore it in a user that it gets from another shard. */
function laterRuleProblem(rules: readonly string[], keyspace: Keyspace): string | null {
  if (rulesAt(levelOfAllShards(keyspace)).restrictsDatabases) return null;
  const rule = databaseRuleIn(rules)?.replace(/=[^]*/, "=");
  if (rule === undefined) return null;
  return keyspace.rules.restrictsDatabases
    ? errorFor.shardLevelTooLow(rule, ruleLevels.restrictsDatabases)
    : errorFor.levelTooLow(rule, ruleLevels.restrictsDatabases, keyspace.level);
}

/** The same command without a password that somebody could read in the log. */
function withHashedPasswords(args: readonly string[]): readonly string[] {
  return args.map((arg, at) => {
    if (at < 3) return arg;
    if (arg.startsWith(">")) return `#${passwordHash(arg.slice(1))}`;
    return arg.startsWith("<") ? `!${passwordHash(arg.slice(1))}` : arg;
  });
}

const delUser = dataCommand({
  ...changeFacts,
  name: "acl|deluser",
  summary: "Removes users on all nodes, and disconnects their clients.",
  complexity: "O(N) with N names; each node then checks its connections",
  syntax: "username...",
  finishedByClientNode: (args) => answeredWhenPushed(args, args.slice(2)),
  run(context, args) {
    const { reply, keyspace } = context;
    const names = args.slice(2);
    if (names.includes(defaultUserName)) return reply.error(errors.defaultUserStays);
    let deleted = 0;
    for (const name of names)
      changeUser(context, name, () => (deleted += Number(keyspace.definitions.delete("user", name))));
    reply.integer(deleted);
  },
});

/** The client gets its reply when all shards have the users with these `names`. */
function answeredWhenPushed(args: readonly string[], names: readonly string[]): Forwarded {
  return {
    args,
    answer({ client, cluster }, encoded) {
      const own = Uint8Array.from(encoded);
      const isWaiting =
        !isErrorReply(byteStringOf(own)) &&
        cluster.pushUsers(names, (isEverywhere) =>
          later!.answer((reply) =>
            isEverywhere ? client.pass(own) : reply.error(crossShardErrors.usersNotEverywhere),
          ),
        );
      const later = isWaiting ? client.answerLater() : null;
      if (!isWaiting) client.pass(own);
    },
  };
}

export const userDefinitionCommands: readonly DataCommand[] = [delUser, setUser];
