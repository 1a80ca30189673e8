import { expect, test } from "bun:test";
import { featureLevel } from "../../../src/base/version.ts";
import { firstUsers } from "../../../src/commands/acl/first-users.ts";
import { passwordHash } from "../../../src/engine/permissions/password.ts";
import { User } from "../../../src/engine/permissions/user.ts";
import { allCommands } from "../../../src/commands/all-commands.ts";
import { CommandTable } from "../../../src/engine/table.ts";
import type { DeclaredAccess, FirstUsers } from "../../../src/config/user-lines.ts";

/** Lines as in a configuration: `user` or `rename-command` with what follows. */
function declared(lines: readonly string[], more: Partial<DeclaredAccess> = {}): DeclaredAccess {
  const words = lines.map((line, at) => ({ place: `v.conf, line ${at + 1}`, words: line.split(" ") }));
  return {
    users: words.flatMap(({ place, words: [what, name = "", ...rules] }) =>
      what === "user" ? [{ place, name, rules }] : [],
    ),
    renamed: words.flatMap(({ place, words: [what, name = "", to = ""] }) =>
      what === "rename-command" ? [{ place, name, to }] : [],
    ),
    allChannels: false,
    nodePassword: "",
    levelMax: featureLevel,
    ...more,
  };
}

function usersOf(lines: readonly string[], more?: Partial<DeclaredAccess>): FirstUsers {
  const users = firstUsers(declared(lines, more));
  if ("problems" in users) throw new Error(users.problems.join("\n"));
  return users;
}

/** As ACL LIST shows them. */
function listed({ definitions }: FirstUsers): string[] {
  const table = new CommandTable(allCommands);
  return definitions.map(([name, text]) => `${name} ${User.fromKeptText(name, text, table).listedText}`);
}

test("rules about databases are kept, and need feature level 18 unless they allow all", () => {
  const lines = ["user app on ~* db=2,1 +@all (resetdbs)"];
  expect([listed(usersOf(lines)), usersOf(lines).level]).toEqual([
    ["app on sanitize-payload ~* resetchannels db=1,2 +@all (resetchannels resetdbs -@all)"],
    18,
  ]);
  expect(() => usersOf(lines, { levelMax: 17 })).toThrow(
    "needs feature level 18, but max-feature-level is 17",
  );
  expect(usersOf(["user app on db=1 alldbs (alldbs)"], { levelMax: 17 }).level).toBe(0);
});

test("the user default as servers write him down is none that anybody has defined", () => {
  const hash = passwordHash("geheim");
  for (const line of [
    "user default on nopass ~* &* +@all",
    "user default on nopass sanitize-payload ~* &* alldbs +@all",
  ]) {
    expect(usersOf([line]).definitions).toEqual([]);
  }
  const line = `user default on #${hash} ~* &* +@all`;
  expect(usersOf([line], { nodePassword: "geheim" }).definitions).toEqual([]);
  expect(listed(usersOf([line]))).toEqual([`default on sanitize-payload #${hash} ~* &* +@all`]);
  expect(usersOf([line]).guardsDefault).toBe(true);
});

test("rules about what vlot has not are left out, and told of", () => {
  const users = usersOf([
    "user ann on nopass ~* +@read +cl.add -@array (+graph.get +get ~a) (+set ~b +graph.info)",
  ]);
  expect(listed(users)).toEqual([
    "ann on nopass sanitize-payload ~* resetchannels -@all +@read (~a resetchannels -@all +get) (~b resetchannels -@all +set)",
  ]);
  expect(users.notes).toEqual([
    "The rules +cl.add -@array +graph.get +graph.info of user 'ann' have no effect: vlot has no such commands",
  ]);
});

test("everything that is wrong is told, with its place", () => {
  expect(
    firstUsers(declared(["user ann on db=x", "user bob +get", "user bob on", "user cat >x ~* ~a"])),
  ).toEqual({
    problems: [
      "v.conf, line 1: user 'ann': Error in ACL SETUSER modifier 'db=x': Syntax error",
      "v.conf, line 3: user 'bob': is defined twice",
      "v.conf, line 4: user 'cat': Error in ACL SETUSER modifier '~a': Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have any effect. Try 'resetkeys' to start with an empty list of patterns",
    ],
  });
});

test("a name that no server knows is a mistake, for it could mean to close something", () => {
  const lines = ["user ann +@all -flushal", "rename-command flushal "];
  expect(firstUsers(declared(lines))).toEqual({
    problems: [
      "v.conf, line 1: user 'ann': Error in ACL SETUSER modifier '-flushal': Unknown command or category name in ACL",
      "v.conf, line 2: there is no command 'flushal' to rename",
    ],
  });
});

test("a renamed command is closed to all who could use it, and default keeps the password of each node", () => {
  const lines = ["rename-command flushall ", "rename-command config secret", "rename-command graph.get "];
  const users = usersOf([
    ...lines,
    "user ann on nopass ~* +@all",
    "user bob on +get",
    "user cat on +config|get",
  ]);
  expect(listed(users)).toEqual([
    "ann on nopass sanitize-payload ~* resetchannels +@all -flushall -config",
    "bob on sanitize-payload resetchannels -@all +get",
    "cat on sanitize-payload resetchannels -@all -config",
    "default on sanitize-payload ~* &* +@all -flushall -config",
  ]);
  expect(users.definitions.at(-1)?.[1]).toContain("requirepass");
  expect(users.guardsDefault).toBe(false);
  expect(users.notes).toEqual([
    "rename-command: no user may use flushall, config. Users created later also need these ACL SETUSER rules: -flushall -config. vlot does not support the new names: config",
  ]);
});

test("users begin with all channels where the configuration says so, as before Redis 7", () => {
  expect(listed(usersOf(["user ann on"], { allChannels: true }))).toEqual([
    "ann on sanitize-payload &* -@all",
  ]);
});
