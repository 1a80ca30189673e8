import { afterAll, expect, spyOn, test } from "bun:test";
import { chmodSync, chownSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { constants, tmpdir } from "node:os";
import { join } from "node:path";
import { platform } from "../../src/platform/platform.ts";
import { DiskError, failureOf } from "../../src/storage/disk/disk.ts";
import { explainedMessage } from "../../src/storage/disk/explanation.ts";
import { rootOwnershipWarning } from "../../src/storage/disk/permissions.ts";
import { SystemDisk } from "../../src/storage/disk/system-disk.ts";

const isRoot = process.geteuid?.() === 0;
// Another user cannot enter the test run's own temporary folder.
const folder = mkdtempSync(join(isRoot ? "/tmp" : tmpdir(), "vlot-explanation-"));
chmodSync(folder, 0o755);
afterAll(() => rmSync(folder, { recursive: true }));

const otherId = 65_534;

test("a file system without locks is named", () => {
  const spy = spyOn(platform, "tryLock").mockReturnValue(constants.errno.ENOLCK);
  const error = failureOf(() => new SystemDisk().lock(join(folder, "LOCK")));
  spy.mockRestore();
  expect(explainedMessage(error!, folder)).toContain("LOCK: ENOLCK. The file system has no file locks");
});

test.each(["EINVAL", "ENOTSUP"])(
  "a file system that answers %s to the sync of a directory is named",
  (code) => {
    const spy = spyOn(platform, "syncAll").mockImplementation(() => {
      throw Object.assign(new Error(code), { code });
    });
    const error = failureOf(() => new SystemDisk().syncDirectory(folder));
    spy.mockRestore();
    expect(explainedMessage(error!, folder)).toContain(`${code}. The file system cannot sync directories`);
  },
);

test.each([
  ["open", "EROFS", /^cannot open .*: EROFS\. The file system is read-only.*ReadWritePaths=/],
  ["map", "ENODEV", /cannot map files/],
  ["open", "EACCES", /Owner and mode allow this access/],
  ["write", "EINVAL", /: EINVAL$/],
  ["sync", "EIO", /: EIO$/],
])("to %s with %s gives %p", (attempt, code, message) => {
  expect(explainedMessage(new DiskError(attempt, join(folder, "file"), code), folder)).toMatch(message);
});

/** Evaluates calls of permissions.ts in a process that is not root's, to which nothing would be denied. */
function asUser(calls: readonly (readonly [name: string, ...args: (string | null)[]])[]): (string | null)[] {
  const script = `
    const module = await import(${JSON.stringify(join(import.meta.dir, "../../src/storage/disk/permissions.ts"))});
    if (${isRoot}) { process.setgroups([]); process.setgid(${otherId}); process.setuid(${otherId}); }
    console.log(JSON.stringify(${JSON.stringify(calls)}.map(([name, ...args]) => module[name](...args))));`;
  return JSON.parse(Bun.spawnSync([process.execPath, "-e", script], { stderr: "inherit" }).stdout.toString());
}

test("a denied path is named with its owner, and only the data directory gets a recursive command", () => {
  const directory = join(folder, "my data");
  const [log, locked] = [join(directory, "node", "log"), join(folder, "locked")];
  mkdirSync(log, { recursive: true });
  mkdirSync(locked, { mode: 0o555 });
  const segment = join(log, "segment");
  writeFileSync(segment, "", { mode: 0o400 });
  if (isRoot) for (const path of [directory, join(directory, "node"), log]) chownSync(path, otherId, otherId);
  const fix = isRoot ? `chown -R 65534:65534 '${directory}/'` : `chmod -R u+rwX '${directory}'`;
  const [opened, found, outside, missing, allowed] = asUser([
    ["permissionProblem", segment, directory],
    ["permissionProblemIn", directory, "node"],
    ["permissionProblem", segment, null],
    ["permissionProblem", join(locked, "new"), join(locked, "new")],
    ["permissionProblem", join(log, "next"), directory],
  ]);
  expect(opened).toMatch(/segment belongs to .*uid \d+.* with mode 400, and this process runs as .*uid \d+/);
  expect(opened).toEndWith(fix);
  expect([found, allowed]).toEqual([opened, null]);
  expect(outside).toEndWith("Give this user access to it, or use another path");
  expect(missing).toMatch(/locked belongs to .*: install -d -o \d+ -g \d+ -m 700 \S+\/locked\/new$/);
  expect(rootOwnershipWarning(directory, ["node"])).toBeNull();
  expect(rootOwnershipWarning(log, ["segment"])).toEqual(
    isRoot ? expect.stringContaining(`chown -R 65534:65534 '${log}/'`) : null,
  );
});
