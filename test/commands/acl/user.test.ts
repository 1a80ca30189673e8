// The form in which replicas keep a user must say all that there is to say, for good and for every build: it is part of the state.

import { expect, test } from "bun:test";
import { denialFor } from "../../../src/engine/permissions/permission.ts";
import { User } from "../../../src/engine/permissions/user.ts";
import { restrictedUser, Users } from "../../../src/engine/permissions/users.ts";
import { allCommands } from "../../../src/commands/all-commands.ts";
import { CommandTable } from "../../../src/engine/table.ts";
import { Definitions } from "../../../src/keyspace/definitions.ts";

const table = new CommandTable(allCommands);

function userOf(name: string, ...rules: string[]): User {
  const user = User.initial(name, table);
  expect(user.applyAll(rules, table)).toBeNull();
  return user;
}

test.each([
  [],
  ["on", "nopass", "~*", "&*", "+@all"],
  ["on", ">a", ">b", "%R~a*", "%W~b)", "~(c", "&news:*", "+@read", "-get", "+client|id", "+select|0"],
  ["(+get ~a)", "(+set", "%W~(x", "~y)z", "&n)", "skip-sanitize-payload"],
  ["~\xff\x80", "(~'quoted\" ~b)"],
])("a user made by %j is the same when it comes back from the kept form", (...rules) => {
  const user = userOf("ann", ...rules);
  const again = User.fromKeptText("ann", user.keptText, table);
  expect(again.keptText).toBe(user.keptText);
  expect(again.listedText).toBe(user.listedText);
  expect(again.selectors.length).toBe(user.selectors.length);
});

test("the kept form of a user does not change from build to build", () => {
  const user = userOf("ann", "on", ">a", "%R~a*", "&b", "+@read", "-get", "(+set ~k)");
  const hash = "ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb";
  expect(user.keptText).toBe(
    `on sanitize-payload #${hash}\n%R~a* resetchannels &b -@all +@read -get\n~k resetchannels -@all +set`,
  );
  expect(userOf("default", "-flushall").keptText).toBe(
    "on sanitize-payload requirepass\n~* &* +@all -flushall",
  );
});

test("a rule about a command that this build does not have stays, and allows nothing", () => {
  const text = "on sanitize-payload\n~* resetchannels -@all +futurecommand +get";
  const user = User.fromKeptText("ann", text, table);
  expect(user.keptText).toBe(text);
  const get = table.lookup(["GET", "k"]);
  const set = table.lookup(["SET", "k", "v"]);
  if (get.kind === "error" || set.kind === "error") throw new Error("two commands that there are");
  expect(denialFor(user, get, ["GET", "k"], 0)).toBeNull();
  expect(denialFor(user, set, ["SET", "k", "v"], 0)?.reason).toBe("command");
});

test("who is not there any more may do nothing, and the user default everything until it is told otherwise", () => {
  const definitions = new Definitions();
  const users = new Users(definitions, table);
  expect(restrictedUser("default", users)).toBeNull();
  expect(restrictedUser("ann", users)?.name).toBe("ann");
  definitions.set("user", "ann", userOf("ann", "on", "~*", "&*", "+@all").keptText);
  expect(restrictedUser("ann", users)).toBeNull();
  definitions.set("user", "default", userOf("default", "-get").keptText);
  expect(restrictedUser("default", users)?.name).toBe("default");
  definitions.delete("user", "ann");
  expect(restrictedUser("ann", users)?.isEnabled).toBe(false);
});
