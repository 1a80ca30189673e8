// The command lines that a host makes of its own, and the directories that it gives to its nodes.

import { expect, test } from "bun:test";
import { ConfigError } from "../../src/config/config-error.ts";
import { needsHost, planNodes } from "../../src/host/plan.ts";
import { StorageError } from "../../src/storage/errors.ts";
import { writeIdentity } from "../../src/storage/notes/identity.ts";
import { served } from "../config/in-memory-files.ts";
import { MemoryDisk } from "../storage/memory-disk.ts";

function diskWithDataIn(taken: readonly string[]): MemoryDisk {
  const disk = new MemoryDisk();
  for (const path of taken) {
    disk.makeDirectory(`${path}/node`);
    const address = { host: "127.0.0.1", port: 1 };
    writeIdentity(disk, `${path}/node`, { clusterId: "c".repeat(32), nodeId: 7, founder: null, address });
  }
  return disk;
}

/** Of `vlot` with these arguments, on a machine where there are data in `taken`. */
function linesOf(argv: readonly string[], taken: readonly string[] = []): readonly string[] {
  const all = [...argv, "--dir", "/d"];
  return planNodes(all, served(all).config, diskWithDataIn(taken)).map(({ args }) => args.join(" "));
}

const isHosted = (...taken: string[]) => needsHost(served(["--dir", "/d"]).config, diskWithDataIn(taken));

test("each node has ports, addresses and a folder of its own, and all else in common", () => {
  const line = "--port 7000 --metrics-port 9000 --join m1,m2:7010 --addr m1:7000 --logfile x.log --bind a b";
  expect(linesOf(["--processes", "2", "--init", "no", ...line.split(" ")])).toEqual([
    "run-node 1 --processes=2 --init=no --bind a b --port=7000 --metrics-port=9000 --addr=m1:7000 --join=m1:7000,m2:7010 --logfile= --dir=/d/shard-1",
    "run-node 0 --processes=2 --init=no --bind a b --port=7001 --metrics-port=9001 --addr=m1:7001 --join=m1:7001,m2:7011 --logfile= --dir=/d/shard-2",
  ]);
});

test("a node that has had the directory for itself stays there, as the first", () => {
  expect(linesOf(["--processes", "2"], ["/d"])).toEqual([
    "run-node 1 --processes=2 --port=6379 --dir=/d --new-beside-data=yes",
    "run-node 0 --processes=2 --port=6380 --dir=/d/shard-2 --new-beside-data=yes",
  ]);
});

test("the first node keeps the directory that it has left its shard in, unless it has got another since", () => {
  const argv = ["--processes", "2", "--dir", "/d"];
  const firstDirectory = (...taken: string[]) => {
    const disk = diskWithDataIn(taken);
    disk.makeDirectory("/d/removed-7");
    return planNodes(argv, served(argv).config, disk)[0]?.directory;
  };
  expect([firstDirectory(), firstDirectory("/d/shard-2"), firstDirectory("/d/shard-1")]).toEqual([
    "/d",
    "/d",
    "/d/shard-1",
  ]);
});

test("a shard is not left without its node by starting fewer", () => {
  expect(() => linesOf(["--processes", "2"], ["/d/shard-1", "/d/shard-2", "/d/shard-3"])).toThrow(
    "/d/shard-3 has data of a shard that processes 2 would leave without this node",
  );
});

test("a single node refuses to leave a second shard unused, and continues in the folder of the first", () => {
  for (const first of ["/d", "/d/shard-1"])
    expect(() => isHosted(first, "/d/shard-2")).toThrow("/d/shard-2 has data of a shard that processes 1");
  expect([isHosted(), isHosted("/d"), isHosted("/d/shard-1")]).toEqual([false, false, true]);
  const emptied = diskWithDataIn([]);
  emptied.makeDirectory("/d/shard-1.member");
  expect(needsHost(served(["--dir", "/d"]).config, emptied)).toBe(true);
  expect(linesOf([], ["/d/shard-1"])).toEqual(["run-node 0 --port=6379 --dir=/d/shard-1"]);
});

test("what looks like the wrong directory is refused as for a single node", () => {
  expect(() => linesOf(["--processes", "2"], ["/d/elsewhere"])).toThrow(StorageError);
});

test.each([
  ["--port 7000 --metrics-port 7002", "choose a different metrics-port"],
  ["--port 65534", "needs the ports 65534 to 65536 for port"],
])("ports that cannot be are refused: %s", (line, text) => {
  expect(() => linesOf(["--processes", "3", ...line.split(" ")])).toThrow(ConfigError);
  expect(() => linesOf(["--processes", "3", ...line.split(" ")])).toThrow(text);
});
