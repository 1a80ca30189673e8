// The files in logs/: a committed log, and what applying it gave when it was recorded. They are JSON, compressed with zstd.
// Bodies and replies are byte strings.

import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const folder = join(import.meta.dir, "logs");
const ending = ".json.zst";
const pathOf = (name) => join(folder, name + ending);

export function recordingNames() {
  return readdirSync(folder)
    .map((file) => file.slice(0, -ending.length))
    .sort();
}

export function isRecorded(name) {
  return existsSync(pathOf(name));
}

/** For each shard `{ entries, results }`: its entries from index 1 on, each `{ stampMs, term, membership, body }`, and what `replay` gave. */
export function readRecording(name) {
  return JSON.parse(Bun.zstdDecompressSync(readFileSync(pathOf(name))).toString());
}

export function writeRecording(name, recording) {
  writeFileSync(pathOf(name), Bun.zstdCompressSync(JSON.stringify(recording), { level: 19 }), { flag: "wx" });
}
