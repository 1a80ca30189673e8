import { expect, test } from "bun:test";
import { releaseMappedFiles, unchangedIn } from "../../src/platform/linux/mapped-files.ts";

/** An entry of /proc/<pid>/smaps; the kernel writes more lines than these. */
function entry(range: string, access: string, path: string, changedKb: number): string {
  return `${range} ${access} 00000000 fe:00 2278281 ${path}\nSize: 4 kB\nRss: 4 kB\nAnonymous: ${changedKb} kB\nTHPeligible: 0\nVmFlags: rd mr\n`;
}

test("unchangedIn() takes what is as in its file and will stay so", () => {
  const smaps = [
    entry("1000-3000", "r-xp", "                   /usr/bin/vlot", 0),
    entry("3000-4000", "r--p", "                   /usr/bin/vlot", 4),
    entry("4000-5000", "rw-p", "                   /usr/bin/vlot", 0),
    entry("5000-6000", "rw-p", "", 0),
    entry("6000-7000", "r--p", "[vvar]", 0),
    entry("7ffe00000000-7ffe00004000", "rw-s", "   /data/a log.segment", 0),
  ].join("");
  expect(unchangedIn(smaps)).toEqual([
    { start: 0x1000, sizeBytes: 0x2000 },
    { start: 0x7ffe00000000, sizeBytes: 0x4000 },
  ]);
});

test("releaseMappedFiles() leaves a process that goes on, with less in memory", () => {
  const program = `
    import { readFileSync } from "node:fs";
    import { releaseMappedFiles } from ${JSON.stringify(import.meta.resolve("../../src/platform/linux/mapped-files.ts"))};
    const files = () => Number(/RssFile:\\s+(\\d+)/.exec(readFileSync("/proc/self/status", "latin1"))[1]);
    const before = files();
    releaseMappedFiles();
    console.log(files() < before * 0.8 && JSON.parse("[1]")[0] === 1);`;
  const { stdout } = Bun.spawnSync([process.execPath, "-e", program]);
  expect(stdout.toString()).toBe("true\n");
  expect(releaseMappedFiles()).toBeUndefined();
});

test("keepProgramInMemory() locks what the process may, and releaseMappedFiles() ends that", () => {
  const program = `
    import { readFileSync } from "node:fs";
    import { keepProgramInMemory, releaseMappedFiles } from ${JSON.stringify(import.meta.resolve("../../src/platform/linux/mapped-files.ts"))};
    const isLocked = () => !/VmLck:\\s+0 /.test(readFileSync("/proc/self/status", "latin1"));
    for (const step of [() => {}, keepProgramInMemory, releaseMappedFiles, keepProgramInMemory]) {
      step();
      console.log(String(isLocked()));
    }`;
  const { stdout } = Bun.spawnSync([process.execPath, "-e", program]);
  expect(stdout.toString()).toBe("false\ntrue\nfalse\ntrue\n");
});
