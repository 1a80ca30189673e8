import { expect } from "bun:test";
import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { createScratchFolder, removeAbandonedScratchFolders } from "../../src/storage/disk/scratch-folder.ts";
import { scenario } from "../support/scenario.ts";

const source = Bun.resolveSync("../../src/storage/disk/scratch-folder.ts", import.meta.dir);

scenario("a scratch folder is removed once its process was killed, and nothing else is", async (place) => {
  const parent = join(place.folder, "parent");
  mkdirSync(join(parent, "vlot-backup", "files"), { recursive: true });
  const script = `console.log(require(${JSON.stringify(source)}).createScratchFolder(${JSON.stringify(parent)}).path);
    setInterval(() => {}, 1000);`;
  const child = Bun.spawn([process.execPath, "-e", script], { stdout: "pipe" });
  place.atEnd(() => child.kill("SIGKILL"));
  const { value } = await child.stdout.getReader().read();
  const path = Buffer.from(value!).toString().trim();
  writeFileSync(join(path, "snapshot"), "data");
  symlinkSync(dirname(path), join(parent, "vlot-linked"));
  expect(removeAbandonedScratchFolders(parent)).toEqual([]);
  expect(readdirSync(path)).toEqual(["snapshot"]);

  child.kill("SIGKILL");
  await child.exited;
  const own = createScratchFolder(parent);
  const kept = ["vlot-backup", "vlot-linked"];
  expect(readdirSync(parent).sort()).toEqual([...kept, basename(dirname(own.path))].sort());
  own.remove();
  expect(readdirSync(parent).sort()).toEqual(kept);
});
