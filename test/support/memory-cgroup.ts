// Cgroups with a memory limit, below the one of this process. Only version 1 lets a process that is in a cgroup itself do that.

import {
  accessSync,
  constants,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";

function ownDirectory() {
  const own = /^\d+:memory:(.*)$/m.exec(readFileSync("/proc/self/cgroup", "utf8"))?.[1];
  return own === undefined ? null : `/sys/fs/cgroup/memory${own}`;
}

export function canLimitMemory() {
  try {
    accessSync(ownDirectory() ?? "", constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

/** Returns a script that runs the stopped node's executable in a new cgroup, which is removed when the test ends. Its directory is emptied. */
export function limitMemory(place, node, limitBytes) {
  const directory = join(ownDirectory(), `vlot-test-${process.pid}-${node.port}`);
  mkdirSync(directory);
  writeFileSync(join(directory, "memory.limit_in_bytes"), String(limitBytes));
  // The test's own folder may be in memory, which would count towards the limit.
  const onDisk = mkdtempSync("/var/tmp/vlot-test-");
  rmSync(node.directory, { recursive: true, force: true });
  symlinkSync(onDisk, node.directory);
  place.atEnd(async () => {
    if (node.isRunning) await node.kill();
    rmdirSync(directory);
    rmSync(onDisk, { recursive: true });
  });
  const script = join(place.folder, `${node.name}.sh`);
  const text = `#!/bin/sh\necho $$ > '${directory}/cgroup.procs' && exec '${node.executable}' "$@"\n`;
  writeFileSync(script, text, { mode: 0o755 });
  return script;
}
