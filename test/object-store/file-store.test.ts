// What the directory of a file:// store looks like, and what happens when its file system fails or hangs.

import { expect, test } from "bun:test";
import { readdirSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { SerialQueue } from "../../src/object-store/file-store.ts";
import { StoreError } from "../../src/object-store/object-store.ts";
import { openStore } from "../../src/object-store/open-store.ts";
import { scenario } from "../support/scenario.ts";

const options = { endpoint: "", env: {} };
const value = Buffer.from("v");

scenario("files are private, and directories are removed with their last object", async ({ folder }) => {
  const store = openStore(`file://${folder}/my%20store/`, options);
  const root = join(folder, "my store");
  for (const key of ["a/b/c", "a/d"]) await store.put(key, value);
  expect(["", "a/b", "a/b/c"].map((path) => statSync(join(root, path)).mode & 0o777)).toEqual([
    0o700, 0o700, 0o600,
  ]);
  await store.remove("a/b/c");
  expect(readdirSync(root, { recursive: true })).toEqual(["a", "a/d"]);
  await store.remove("a/d");
  expect(readdirSync(root)).toEqual([]);
});

scenario("temporary files are never listed, and old ones are removed", async ({ folder }) => {
  for (const name of [".vlot-tmp-old", ".vlot-tmp-recent"]) writeFileSync(join(folder, name), "");
  utimesSync(join(folder, ".vlot-tmp-old"), 1, 1);
  const store = openStore(`file://${folder}`, options);
  expect(await store.list("")).toEqual([]);
  await store.put("k", value);
  expect(readdirSync(folder).sort()).toEqual([".vlot-tmp-recent", "k"]);
  utimesSync(join(folder, ".vlot-tmp-recent"), 1, 1);
  await openStore(`file://${folder}`, options).remove("k");
  expect(readdirSync(folder)).toEqual([]);
});

scenario("a root that is not a directory is an error", async ({ folder }) => {
  writeFileSync(join(folder, "file"), "");
  const store = openStore(`file://${folder}/file`, options);
  for (const call of [
    () => store.put("k", value),
    () => store.get("k"),
    () => store.list(""),
    () => store.remove("k"),
  ])
    await expect(call()).rejects.toBeInstanceOf(StoreError);
});

test("while a call hangs, later calls time out without being made", async () => {
  const queue = new SerialQueue(20);
  const hung = Promise.withResolvers<void>();
  let calls = 0;
  const count = (): Promise<number> => Promise.resolve(++calls);
  const outcomes = await Promise.allSettled([queue.run(() => hung.promise), queue.run(count)]);
  expect(outcomes.map(({ status }) => status)).toEqual(["rejected", "rejected"]);
  hung.resolve();
  expect(await queue.run(count)).toBe(1);
});
