// Snapshots lent to clients, by a whole cluster in virtual time.

import { describe, expect, test } from "bun:test";
import { Keyspace } from "../../../src/keyspace/keyspace.ts";
import { KeyspaceImport } from "../../../src/rdb/keyspace-import.ts";
import type { ReplyValue } from "../../../src/resp/reply-parser.ts";
import { dataPath } from "../../sim/world/virtual-process.ts";
import { textOf } from "../../sim/world/virtual-client.ts";
import { VirtualWorld } from "../../sim/world/virtual-world.ts";

interface Lent {
  readonly id: string;
  readonly index: number;
  readonly sizeBytes: number;
  readonly checksum: number;
}

function formed(seed: number): VirtualWorld {
  const world = new VirtualWorld({ seed, machines: 3 });
  world.formCluster();
  return world;
}

function create(world: VirtualWorld, ...format: string[]): Lent {
  const reply = world.call("n1", ["RAFT.SNAPSHOT", "CREATE", ...format]);
  if (reply.kind !== "array") throw new Error(textOf(reply));
  const [id = "", ...numbers] = reply.items.map(textOf);
  const [index = 0, sizeBytes = 0, checksum = 0] = numbers.map(Number);
  return { id, index, sizeBytes, checksum };
}

function read(world: VirtualWorld, { id }: Lent, offset: number, count: number): ReplyValue {
  return world.call("n1", ["RAFT.SNAPSHOT", "READ", id, String(offset), String(count)]);
}

/** Reads it in pieces, each on a connection of its own. */
function readAll(world: VirtualWorld, lent: Lent): Buffer {
  let text = "";
  for (;;) {
    const piece = textOf(read(world, lent, text.length, 1000));
    if (piece === "") return Buffer.from(text, "latin1");
    text += piece;
  }
}

function snapshotFiles(world: VirtualWorld): string[] {
  return world.machine("n1").disk.list(`${dataPath}/node/snapshots`);
}

describe("RAFT.SNAPSHOT", () => {
  test("lends what was acknowledged before, also when a newer snapshot takes its place", () => {
    const world = formed(1);
    world.call("n1", ["SET", "k", "v".repeat(5000)]);
    const lent = create(world);
    expect(lent.index).toBe(world.machine("n1").process?.node.raftStatus().log.lastAppliedIndex ?? 0);
    world.call("n1", ["SET", "k", "other"]);
    expect(create(world).index).toBeGreaterThan(lent.index);
    const bytes = readAll(world, lent);
    expect([bytes.length, Bun.hash.crc32(bytes)]).toEqual([lent.sizeBytes, lent.checksum]);
    expect(bytes.includes("v".repeat(5000))).toBe(true);
    expect(textOf(world.call("n1", ["RAFT.SNAPSHOT", "CLOSE", lent.id]))).toBe("OK");
    expect(textOf(read(world, lent, 0, 10))).toStartWith("-ERR no exported snapshot has this id");
  });

  test("lends the same data in Redis' format, and leaves no file behind", () => {
    const world = formed(2);
    world.call("n1", ["SET", "k", "v", "PX", "100000000"]);
    const lent = create(world, "RDB");
    expect(snapshotFiles(world)).toEqual([]);
    const bytes = readAll(world, lent);
    expect(Bun.hash.crc32(bytes)).toBe(lent.checksum);
    const keyspace = new Keyspace(16);
    const running = new KeyspaceImport(keyspace);
    running.push(bytes);
    expect(running.finish().stored).toBe(1);
    expect(keyspace.db(0).peek("k")?.value).toBe("v");
  });

  test("holds the data as they were when it was asked for", () => {
    const world = formed(5);
    const fields = Array.from({ length: 4000 }, (_, at) => [`field${at}`, "old".repeat(30)]).flat();
    world.call("n1", ["HSET", "hash", ...fields]);
    const client = world.connect("n1");
    let reply = null;
    client.send(["RAFT.SNAPSHOT", "CREATE", "RDB"], (each) => (reply = each));
    world.runUntil("the file is begun", () => snapshotFiles(world).length > 0);
    world.call("n1", ["HSET", "hash", "field3999", "new"]);
    expect(reply).toBeNull();
    world.runUntil("the file is made", () => reply !== null);
    const [id, , sizeBytes] = reply.items.map(textOf);
    const keyspace = new Keyspace(16);
    const running = new KeyspaceImport(keyspace);
    running.push(readAll(world, { id, sizeBytes: Number(sizeBytes) }));
    running.finish();
    expect(keyspace.db(0).peek("hash").value.get("field3999")).toBe("old".repeat(30));
  });

  test("is for the leader, and for one that leads still", () => {
    const world = formed(3);
    expect(textOf(world.call("n2", ["RAFT.SNAPSHOT", "CREATE"]))).toBe("-MOVED 0 n1:6379");
    for (const other of ["n2", "n3"]) {
      world.network.cut("n1", other);
      world.network.cut(other, "n1");
    }
    expect(textOf(world.call("n1", ["RAFT.SNAPSHOT", "CREATE"]))).toStartWith("-CLUSTERDOWN");
  });

  test("lends eight at once, each for a minute after it was last read", () => {
    const world = formed(4);
    const lent = Array.from({ length: 8 }, () => create(world));
    const refused = world.call("n1", ["RAFT.SNAPSHOT", "CREATE"]);
    expect(textOf(refused)).toStartWith("-ERR too many clients are reading snapshots");
    world.run(50_000);
    expect(textOf(read(world, lent[3] as Lent, 0, 4))).toBe("vlot");
    world.run(20_000);
    expect(textOf(read(world, lent[3] as Lent, 0, 4))).toBe("vlot");
    expect(textOf(read(world, lent[4] as Lent, 0, 4))).toStartWith("-ERR no exported snapshot");
    create(world);
  });
});
