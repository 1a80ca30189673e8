// A key that expires while its slot changes owners has one notification, from the shard that serves the slot next.

import { describe, expect, test } from "bun:test";
import { KeyWatch } from "../../src/server/messaging/key-watch.ts";
import { levelSettingOf } from "../../src/shard-state/remote-levels.ts";
import { reloaded } from "../keyspace/reloaded.ts";
import { Migration, pass, slot } from "./hand-migration.ts";

function watched(isStepwise, ...lines) {
  const migration = new Migration(isStepwise, (source) => lines.forEach((line) => source.run(line)));
  const heard = [];
  for (const side of ["source", "target"]) {
    const { keyspace } = migration[side];
    keyspace.observer = new KeyWatch({
      tracking: { keyChanged: () => undefined, writeOf: () => null },
      buffer: { isRead: false },
      revision: () => keyspace.revision,
      eventClasses: () => new Set("ExhgS"),
      publish: (channel, message) => heard.push(`${side} ${channel.replace(/@0__/, "")} ${message}`),
    });
  }
  return { migration, heard, source: migration.source, target: migration.target };
}

describe.each([false, true])("a migration (stepwise: %p)", (isStepwise) => {
  test("lets the target notify of the keys that expire on either side after FENCE, once", () => {
    const { migration, heard, source, target } = watched(isStepwise);
    pass(source, 10);
    pass(target, 20);
    migration.send("{m}early");
    expect(heard).toEqual([]);
    expect(migration.accept()).toContain("accepted");
    pass(source, 10);
    source.run("RAFT.MOVE release id");
    expect(heard).toEqual(["target __keyevent:expired {m}early", "target __keyevent:expired {m}late"]);
    expect([source, target].map(({ keyspace }) => keyspace.heldNotifications.isEmpty)).toEqual([true, true]);
  });

  test("has no `expired` for a key whose TTL the target removes before RELEASE", () => {
    const { migration, heard, source, target } = watched(isStepwise);
    migration.accept();
    target.run("PERSIST {m}early");
    pass(source, 10);
    source.run("RAFT.MOVE release id");
    expect(heard).toEqual(["target __keyevent:persist {m}early"]);
  });

  test("that is refused lets the source notify", () => {
    const { heard, source, target } = watched(isStepwise);
    pass(source, 10);
    pass(target, 20);
    target.run(`RAFT.MOVE refuse id one ${slot} 2`);
    source.run("RAFT.MOVE lift id");
    expect(heard).toEqual(["source __keyevent:expired {m}early"]);
    expect(target.keyspace.heldNotifications.isEmpty).toBe(true);
  });

  test("to an older shard lets the source notify at once", () => {
    const { migration, heard, source, target } = watched(isStepwise);
    source.keyspace.settings.set(levelSettingOf("two"), "19");
    pass(source, 10);
    migration.send("{m}early");
    pass(target, 20);
    migration.accept();
    pass(source, 10);
    expect(heard).toEqual(["source __keyevent:expired {m}early", "source __keyevent:expired {m}late"]);
  });

  test("notifies of an expired field with its name", () => {
    const lines = ["HSET {m}hash f 1", "HPEXPIRE {m}hash 5 FIELDS 1 f"];
    const { migration, heard, source } = watched(isStepwise, ...lines);
    migration.send("{m}hash");
    pass(source, 5);
    migration.send("{m}hash");
    migration.accept();
    expect(heard).toEqual([
      "target __keyevent:hexpired {m}hash",
      "target __subkeyspace:{m}hash hexpired|1:f",
      "target __keyevent:del {m}hash",
    ]);
  });
});

test("held notifications are in a snapshot", () => {
  const { source } = watched(false);
  pass(source, 10);
  const { heldNotifications, shard } = reloaded(source.keyspace);
  expect(heldNotifications.sentWithAccept(shard.outgoingMigrations.get("id"))).toMatchObject([
    { dbIndex: 0, key: "{m}early", events: ["expired"] },
  ]);
});

test("beyond 4 MB of them, the source notifies at once", () => {
  const names = ["a", "b"].map((letter) => `{m}${letter.repeat(3 << 20)}`);
  const { heard, source } = watched(false, ...names.map((name, at) => `SET ${name} v PX ${at + 1}`));
  pass(source, 2);
  expect(heard.map((text) => text.slice(0, 30))).toEqual(["source __keyevent:expired {m}b"]);
});

test("the staged keys of an abandoned migration expire without a held notification", () => {
  const names = Array.from({ length: 1500 }, (_, at) => `{m}${at}`);
  const { migration, target } = watched(true, ...names.map((name) => `SET ${name} v PX 10`));
  migration.send(...names);
  target.run(`RAFT.MOVE refuse id one ${slot} 2`);
  pass(target, 20);
  expect(target.keyspace.counters.expired).toBeGreaterThan(0);
  expect(target.keyspace.heldNotifications.isEmpty).toBe(true);
});
