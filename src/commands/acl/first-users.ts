// The initial users of a cluster, from its bootstrap node's configuration (config/user-lines.ts). The rules were written for
// Redis, Valkey or KeyDB, which have commands that vlot lacks: a rule about such a command is ignored with a warning.
// Any other invalid rule is an error, because ignoring it could give a user too many permissions.
//
// On those servers `rename-command` disables a command for all clients. Here each user gets a rule that denies it.

import { textOf } from "../../base/byte-strings.ts";
import { ruleLevels, rulesAt } from "../../base/level-rules.ts";
import type {
  DeclaredAccess,
  DeclaredUser,
  FirstUsers,
  RenamedCommand,
  UserProblems,
} from "../../config/user-lines.ts";
import { allCommands } from "../all-commands.ts";
import { CommandTable } from "../../engine/table.ts";
import { CommandSet } from "../../engine/permissions/command-set.ts";
import { passwordHash } from "../../engine/permissions/password.ts";
import { defaultUserName, User, userNameProblem } from "../../engine/permissions/user.ts";

/** Builds the users, or returns all errors in their definitions. */
export function firstUsers(access: DeclaredAccess): FirstUsers | UserProblems {
  const table = new CommandTable(allCommands);
  const users = new Map<string, User>();
  const notes: string[] = [];
  const problems: string[] = [];
  for (const declared of access.users) {
    const { place, name } = declared;
    const user = new User(name);
    const known = knownRules(declared, table);
    if (access.allChannels) user.apply("allchannels", table);
    const error =
      userNameProblem(name) ?? (users.has(name) ? "is defined twice" : user.applyAll(known.rules, table));
    if (error !== null) problems.push(`${place}: ${textOf(`user '${name}': ${error.replace(/^ERR /, "")}`)}`);
    else if (user.hasDatabaseRules && !rulesAt(access.levelMax).restrictsDatabases)
      problems.push(
        `${place}: user '${textOf(name)}' is restricted to databases, which needs feature level ${ruleLevels.restrictsDatabases}, but max-feature-level is ${access.levelMax}`,
      );
    if (known.others.length > 0)
      notes.push(
        `The rules ${known.others.join(" ")} of user '${name}' have no effect: vlot has no such commands`,
      );
    users.set(name, user);
  }
  for (const { place, name } of access.renamed) {
    if (table.find(name) === undefined && !isOfOtherServers(name))
      problems.push(`${place}: there is no command '${textOf(name)}' to rename`);
  }
  if (problems.length > 0) return { problems };
  followNodePassword(users, access.nodePassword, table);
  closeCommands(access.renamed, { users, notes, table });
  const first = users.get(defaultUserName);
  const isGuarded =
    first !== undefined && !first.hasNodePassword && !(first.isEnabled && first.needsNoPassword);
  const definitions = [...users].map(([name, user]) => [name, user.keptText] as const);
  const level = [...users.values()].some((user) => user.hasDatabaseRules) ? ruleLevels.restrictsDatabases : 0;
  return { definitions, level, notes: notes.map(textOf), guardsDefault: isGuarded };
}

/** Separates the rules that vlot knows from those about commands and categories that only other servers have. */
function knownRules({ rules }: DeclaredUser, table: CommandTable): { rules: string[]; others: string[] } {
  const others: string[] = [];
  const known = rules.map((rule) => {
    // A selector may be split over several words, so its parentheses are kept.
    const [, open = "", word = "", close = ""] = /^(\(?)([^]*?)(\)?)$/.exec(rule) ?? [];
    const isOfOthers = /^[+-]/.test(word) && isOfOtherServers(word.slice(1).toLowerCase());
    if (!isOfOthers || new CommandSet().apply(word, table) !== "unknownCommand") return rule;
    others.push(word);
    return open + close;
  });
  return { rules: known, others };
}

/**
 * Redis writes out the user `default` even if it was never configured. Such a user gets no definition, so that requirepass still
 * applies.
 */
function followNodePassword(users: Map<string, User>, password: string, table: CommandTable): void {
  const usual = User.initial(defaultUserName, table);
  usual.settleNodePasswords(password === "" ? [] : [passwordHash(password)]);
  if (users.get(defaultUserName)?.listedText === usual.listedText) users.delete(defaultUserName);
}

interface Closing {
  readonly users: Map<string, User>;
  readonly notes: string[];
  readonly table: CommandTable;
}

function closeCommands(renamed: readonly RenamedCommand[], { users, notes, table }: Closing): void {
  const closed = renamed.filter(({ name }) => table.find(name) !== undefined);
  if (closed.length === 0) return;
  if (!users.has(defaultUserName)) users.set(defaultUserName, User.initial(defaultUserName, table));
  const rules = closed.map(({ name }) => `-${name}`);
  for (const { commands } of [...users.values()].flatMap(({ selectors }) => selectors)) {
    for (const { name } of closed) if (commands.allowsPartOf(name)) commands.apply(`-${name}`, table);
  }
  const named = closed.filter(({ to }) => to !== "").map(({ name }) => name);
  const other = named.length === 0 ? "" : `. vlot does not support the new names: ${named.join(", ")}`;
  notes.push(
    `rename-command: no user may use ${closed.map(({ name }) => name).join(", ")}. Users created later also need these ACL SETUSER rules: ${rules.join(" ")}${other}`,
  );
}

/** The commands and categories of other servers that vlot lacks. Any other unknown name is an error: ignoring `-flushal` would allow FLUSHALL. */
const foreignNames: readonly string[] = [
  // Redis 6.2 and KeyDB.
  "expdel expiremember expirememberat host: lfence pexpirememberat post rreplay stralgo",
  // Redis 8.
  "ardel ardelrange arget argetrange argrep arinfo arinsert arlastitems arlen armget armset arnext arop arring arscan arseek arset arcount trimslots vadd vcard vdim vemb vgetattr vinfo vismember vlinks vrandmember vrange vrem vsetattr vsim cluster|syncslots",
  // Valkey.
  "client|import-source cluster|flushslot",
  // Categories.
  "@array @bloom @cms @cuckoo @json @search @tdigest @timeseries @topk",
];

const known: ReadonlySet<string> = new Set(foreignNames.flatMap((words) => words.split(" ")));

/** Whether another server has a command, subcommand (`cluster|flushslot`) or category (`@json`) of this name, in lower case. */
function isOfOtherServers(name: string): boolean {
  // Commands of modules are named like `json.get`.
  return /^[a-z]+\.[a-z_.]+$/.test(name) || known.has(name) || known.has(name.split("|", 1)[0] ?? "");
}
