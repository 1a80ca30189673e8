import { expect, test } from "bun:test";
import { ListenError } from "../../src/server/bound-addresses.ts";
import { isLasting, lastingExitStatus } from "../../src/server/start-failure.ts";
import { DiskError } from "../../src/storage/disk/disk.ts";

const missing = `${import.meta.dir}/missing`;

const systemError = (code: string, path = ""): Error =>
  Object.assign(new Error(code), { code, path, syscall: "open" });
const caused = (cause: Error): Error => new Error("cannot start", { cause });

test.each([
  ["a port in use", new ListenError("socket", systemError("EADDRINUSE")), false],
  ["a missing address", new ListenError("socket", systemError("EADDRNOTAVAIL")), false],
  ["a privileged port", new ListenError("socket", systemError("EACCES")), true],
  ["a missing file", caused(systemError("ENOENT", missing)), false],
  ["a file below a closed mount point", caused(systemError("EACCES", missing)), false],
  ["a file of another user", caused(systemError("EACCES", import.meta.path)), true],
  ["a missing file and a typo", new AggregateError([caused(systemError("ENOENT")), new Error("typo")]), true],
  ["a failing disk", new DiskError("sync", "log", "EIO"), false],
  ["a lock service that is down", new DiskError("lock", "LOCK", "ENOLCK"), false],
  ["a file system without locks", new DiskError("lock", "LOCK", "ENOSYS"), true],
])("isLasting() of %s", (_, error, expected) => {
  expect(isLasting(error, null)).toBe(expected);
});

test("denied access to the data directory lasts only if it has files", () => {
  const error = new DiskError("open", "LOCK", "EACCES");
  expect([isLasting(error, import.meta.dir), isLasting(error, missing)]).toEqual([true, false]);
});

test("only systemd sees another exit status, and only in place of those that it restarts", () => {
  const statuses = [1, 2, 3, 4, 6];
  expect(statuses.map((status) => lastingExitStatus(status, "systemd"))).toEqual([2, 2, 3, 4, 2]);
  expect(statuses.map((status) => lastingExitStatus(status, null))).toEqual(statuses);
  expect(statuses.map((status) => lastingExitStatus(status, "upstart"))).toEqual(statuses);
});
