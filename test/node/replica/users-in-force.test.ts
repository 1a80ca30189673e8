import { expect, test } from "bun:test";
import { Definitions } from "../../../src/keyspace/definitions.ts";
import { UsersInForce } from "../../../src/node/replica/users-in-force.ts";
import { readUsersNote, UsersFile, usersNotePath } from "../../../src/storage/notes/users-note.ts";
import { codeOf } from "../../storage/log-fixture.ts";
import { MemoryDisk } from "../../storage/memory-disk.ts";
import { silentLogger } from "../../support/silent-logger.ts";

/** What the server has been told, as names of users, and a node to tell it. */
function startNode(disk: MemoryDisk): { readonly told: string[]; readonly users: UsersInForce } {
  const told: string[] = [];
  const users = new UsersInForce({
    users: new UsersFile(disk, "/node"),
    logger: silentLogger,
    usersChanged: (definitions) =>
      told.push([...definitions.entries("user")].map(([name]) => name).join(" ")),
    failed: (error) => {
      throw error;
    },
  });
  return { told, users };
}

function newDisk(): MemoryDisk {
  const disk = new MemoryDisk();
  disk.makeDirectory("/node");
  return disk;
}

test("a node that starts anew goes by the users that it knew, until its state is as new again", () => {
  const disk = newDisk();
  const before = startNode(disk);
  const definitions = new Definitions();
  definitions.set("user", "ann", "on");
  before.users.follow({ appliedIndex: 5, definitions });
  definitions.set("user", "b\xff", "off ~\x80");
  before.users.follow({ appliedIndex: 9, definitions });
  before.users.follow({ appliedIndex: 10, definitions });
  before.users.note();
  expect(before.told).toEqual(["", "ann", "ann b\xff"]);
  expect(readUsersNote(disk, "/node")).toEqual({
    index: 9,
    users: [
      ["ann", "on"],
      ["b\xff", "off ~\x80"],
    ],
  });

  const after = startNode(disk);
  const replayed = new Definitions();
  after.users.follow({ appliedIndex: 4, definitions: replayed });
  replayed.set("user", "ann", "on");
  after.users.follow({ appliedIndex: 8, definitions: replayed });
  expect(after.told).toEqual(["ann b\xff"]);
  replayed.set("user", "b\xff", "off ~\x80");
  after.users.follow({ appliedIndex: 9, definitions: replayed });
  replayed.delete("user", "ann");
  after.users.follow({ appliedIndex: 10, definitions: replayed });
  expect(after.told).toEqual(["ann b\xff", "ann b\xff", "b\xff"]);
});

test("without users there is no note", () => {
  const disk = newDisk();
  const { users } = startNode(disk);
  users.follow({ appliedIndex: 3, definitions: new Definitions() });
  users.note();
  expect(disk.list("/node")).toEqual([]);
});

test("a damaged note is an error that says what to do", () => {
  const disk = newDisk();
  const definitions = new Definitions();
  definitions.set("user", "ann", "on");
  const { users } = startNode(disk);
  users.follow({ appliedIndex: 3, definitions });
  users.note();
  const file = disk.open(usersNotePath("/node"));
  file.write(new Uint8Array([0]), 5);
  file.close();
  expect(codeOf(() => startNode(disk))).toBe("USERS_DAMAGED");
});
