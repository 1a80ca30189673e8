import { expect, test } from "bun:test";
import { posix } from "node:path";
import { forbiddenImports, importCycles, importsOf, rooms } from "./rooms.ts";
import { madeUp, sourceFiles } from "./source-text.ts";

test("rooms import only what the table lets them", () => {
  expect(sourceFiles("src").flatMap(forbiddenImports)).toEqual([]);
});

test("no two modules may import each other", () => {
  const isMutual = (name) => rooms[name].rooms.some((other) => rooms[other]?.rooms.includes(name));
  expect(Object.keys(rooms).filter(isMutual)).toEqual([]);
});

test("no files import each other in a cycle at run time", () => {
  expect(importCycles(sourceFiles("src"))).toEqual([]);
  const pair = (kind) => [
    madeUp("src/base/a.ts", 'import { b } from "./b.ts";'),
    madeUp("src/base/b.ts", `${kind} { A } from "./a.ts";`),
  ];
  expect(importCycles(pair("import"))).toEqual(["src/base/a.ts → src/base/b.ts → src/base/a.ts"]);
  expect(importCycles(pair("import type"))).toEqual([]);
  expect(importCycles(pair("import type"), true)).toHaveLength(1);
});

test("every source file is imported, so that a new part of a member cannot lack its row", () => {
  const files = sourceFiles("src");
  const imported = new Set(
    files.flatMap((file) => importsOf(file).map((path) => posix.join(posix.dirname(file.path), path))),
  );
  const programs = files
    .map(({ path }) => path)
    .filter((path) => !imported.has(path) && !path.endsWith(".d.ts"));
  expect(programs.toSorted()).toEqual([
    "src/heartbeat-worker.ts",
    "src/main.ts",
    "src/web/console/page/main.ts",
  ]);
});

test("these modules have no cycles of types either", () => {
  const modules = ["archive", "base", "cli", "config", "health", "host", "object-store", "rdb", "tls"];
  expect(
    importCycles(
      modules.flatMap((name) => sourceFiles(`src/${name}`)),
      true,
    ),
  ).toEqual([]);
});

test.each([
  ["src/raft/x.ts", 'import type { Disk } from "../storage/disk.ts";'],
  ["src/raft/x.ts", 'import { readFileSync } from "node:fs";'],
  ["src/base/x.ts", 'import {\n  a,\n  b,\n} from "../config/config.ts";'],
  ["src/storage/x.ts", 'import { Raft } from "../raft/raft.ts";'],
  ["src/commands/strings/x.ts", 'import { Replica } from "../../node/replica.ts";'],
  ["src/commands/x.ts", 'const m = await import("../server/client.ts");'],
  ["src/node/x.ts", 'import { RequestParser } from "../resp/request-parser.ts";'],
  ["src/config/x.ts", 'import minimist from "left-pad";'],
  ["src/keyspace/x.ts", 'export { a } from "../commands/command.ts";'],
  ["src/base/x.ts", 'import "../main.ts";'],
  ["src/server/x.ts", 'import { dlopen } from "bun:ffi";'],
  ["src/server/x.ts", 'import { linux } from "../platform/linux/linux.ts";'],
  ["src/attic/x.ts", ""],
  ["src/node/requests/x.ts", 'import type { Replica } from "../replica/replica.ts";'],
  ["src/node/replica/x.ts", 'import type { ClusterMember } from "../cluster-member.ts";'],
  ["src/engine/x.ts", 'import { exec } from "../commands/transactions/session.ts";'],
  ["src/shard-entries/x.ts", 'import { exec } from "../../commands/transactions/session.ts";'],
  ["src/coordination/x.ts", 'import type { ClusterMember } from "../node/cluster-member.ts";'],
  ["src/state-machine/x.ts", 'import type { Replica } from "../node/replica/replica.ts";'],
  ["src/storage/disk/x.ts", 'import { Log } from "../log/log.ts";'],
])("the table keeps %s from %j", (path, text) => {
  expect(forbiddenImports(madeUp(path, text))).toHaveLength(1);
});

test("importsOf() sees every form, and none in a comment", () => {
  const text = `// import "./no.ts";
import "./a.ts";
import type { B } from "./b.ts";
import c, {
  d,
} from "./c.ts";
export type { E } from "./e.ts";
const f = import("./f.ts");
`;
  expect(importsOf(madeUp("src/base/x.ts", text))).toEqual([
    "./a.ts",
    "./b.ts",
    "./c.ts",
    "./e.ts",
    "./f.ts",
  ]);
});
