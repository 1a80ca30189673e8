import { expect, test } from "bun:test";
import { allCommands } from "../../src/commands/all-commands.ts";
import { Config } from "../../src/config/config.ts";
import { User } from "../../src/engine/permissions/user.ts";
import { CommandTable } from "../../src/engine/table.ts";
import { ProvenUsers } from "../../src/gateway/service/proven-users.ts";
import { Tickets } from "../../src/gateway/service/tickets.ts";

const commands = new CommandTable(allCommands);
const hourMs = 3_600_000;

function link() {
  const users = new Map([["default", new User("default")]]);
  const clock = { nowMs: 0, monotonicMs: () => clock.nowMs };
  const proven = new ProvenUsers({
    access: { user: (name) => users.get(name) },
    clock,
    tickets: new Tickets(new Config(), clock),
    catchUp: (done) => done(true),
    refused: () => undefined,
  });
  const define = (name, rules) => {
    const user = new User(name);
    expect(user.applyAll(rules.split(" "), commands)).toBeNull();
    users.set(name, user);
    proven.followUsers();
  };
  const isProvenAt = (name, nowMs) => {
    clock.nowMs = nowMs;
    proven.poll();
    return proven.user(name) !== null;
  };
  return { define, isProvenAt, proven, users };
}

test("a stale login ends after an hour, whatever the gateway presents meanwhile", () => {
  const { define, isProvenAt, proven } = link();
  define("app", "on >old");
  const ticket = proven.logIn("app", "old", "");
  expect(isProvenAt("app", 5 * hourMs)).toBe(true);
  define("app", "on >new");
  expect(isProvenAt("app", 6 * hourMs - 1)).toBe(true);
  for (const each of ["0", ticket]) proven.present("app", each);
  define("app", "on >newer");
  expect(isProvenAt("app", 6 * hourMs)).toBe(false);
  expect(proven.takeViews(false)).toContainEqual({ name: "app", presented: ticket, ticket: "", text: "" });
  proven.present("app", ticket);
  expect(isProvenAt("app", 6 * hourMs)).toBe(false);
});

test("a login is no longer stale once its user is on again, or a current password is given", () => {
  const { define, isProvenAt, proven } = link();
  for (const name of ["one", "two"]) {
    define(name, "on >old");
    proven.logIn(name, "old", "");
    define(name, name === "one" ? "off >old" : "on >new");
  }
  define("one", "on >old");
  proven.logIn("two", "new", "");
  expect(["one", "two"].map((name) => isProvenAt(name, 2 * hourMs))).toEqual([true, true]);
});

test("a link that has presented no ticket for an open default loses that user with the first password", () => {
  const { define, isProvenAt } = link();
  define("default", "on nopass");
  expect(isProvenAt("default", 0)).toBe(true);
  define("default", "on >new");
  expect(isProvenAt("default", 0)).toBe(false);
});

test("deleted users do not count towards the limit of a link, but tickets that prove nothing do", () => {
  const { define, proven, users } = link();
  const names = Array.from({ length: 10_001 }, (_, at) => `user${at}`);
  define("model", "on >p");
  for (const name of names) {
    users.set(name, users.get("model"));
    proven.logIn(name, "p", "");
  }
  for (const name of names) users.delete(name);
  proven.followUsers();
  expect([proven.mayHaveClients("user7"), proven.isOverLimit]).toEqual([true, false]);
  for (const name of names) proven.logOut(name);
  expect(proven.mayHaveClients("user7")).toBe(false);
  for (const name of names) proven.present(name, "0");
  expect(proven.isOverLimit).toBe(true);
});
