// What the subcommands make of the archive of one shard: older snapshots, digests, and an archive that still grows.

import { expect, spyOn, test } from "bun:test";
import { CommandTable } from "../../../src/engine/table.ts";
import { allCommands } from "../../../src/commands/all-commands.ts";
import { PointInTime } from "../../../src/cli/archive/point-in-time.ts";
import { newestState } from "../../../src/cli/archive/restore-plan.ts";
import { Progress } from "../../../src/cli/progress.ts";
import { stateDigest } from "../../../src/keyspace/snapshots/snapshot.ts";
import { scenario } from "../../support/scenario.ts";
import { archivingWorld } from "../archive/archiving-world.ts";
import { restoredState, verifyAll } from "../archive/restores.ts";

/** Its archive has two snapshots. */
function worldWithSnapshots(): ReturnType<typeof archivingWorld> {
  const formed = archivingWorld();
  while (formed.history().catalog.snapshots.length < 2)
    formed.world.expectCall("n1", ["SET", "k0", "x".repeat(3000)], /^OK$/);
  formed.catchUp();
  return formed;
}

test("a restore says that the newest snapshot is unreadable, and uses an older one", () => {
  const { store, history } = worldWithSnapshots();
  const digest = stateDigest(restoredState(history(), newestState).keyspace);
  const part = [...store.objects.keys()].findLast((key) => key.includes("/parts/"))!;
  store.objects.delete(part);
  const warnings: string[] = [];
  expect(stateDigest(restoredState(history(), newestState, warnings).keyspace)).toBe(digest);
  expect(warnings).toEqual([expect.stringContaining(`${part} is missing; using an older snapshot`)]);
});

test("a deep verification fails if replaying the log does not give the next snapshot", () => {
  const { store } = worldWithSnapshots();
  expect(verifyAll(store)).toBe(1);
  const withoutSet = allCommands.map((command) =>
    command.name === "set"
      ? Object.assign({}, command, { run: () => undefined, runOnBytes: undefined })
      : command,
  );
  expect(() => verifyAll(store, new CommandTable(withoutSet))).toThrow(
    "but replaying the log up to it gives",
  );
});

scenario("a restore of one of several shares is refused while the archive grows", async (place) => {
  const { world, write, catchUp, history } = archivingWorld();
  using _ = spyOn(console, "log").mockImplementation(() => undefined);
  const restoreOf = (atMs: number): PointInTime =>
    new PointInTime({
      histories: [history()],
      target: { ...newestState, atMs },
      isOneShard: false,
      mode: "whole",
      isShare: true,
      scratch: place.folder,
      progress: new Progress(true),
    });
  const earlierMs = world.leader!.process!.clock.wallMs();
  world.run(10);
  write(1);
  catchUp();
  const [newest, earlier] = [restoreOf(Infinity), restoreOf(earlierMs)];
  write(1);
  catchUp();
  await expect(newest.read()).rejects.toThrow("is still being written");
  expect((await earlier.read()).keyspace.db(0).size).toBe(1);
  expect((await restoreOf(Infinity).read()).keyspace.db(0).size).toBe(3);
});
