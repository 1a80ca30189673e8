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
import { until } from "./until.ts";

const sampleIntervalMs = 10;
/** Sampling takes a tenth of a processor for each cluster. */
const isSampled = process.env["SWEEP_TRACE"] !== undefined;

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

/** It is removed when the test ends, and its processes are killed. */
export class MemoryCgroup {
  static #count = 0;
  /** With SWEEP_TRACE, the most of `usedBytes` that was seen: the kernel's own peak includes the page cache. Set it to 0 to start over. */
  peakBytes = 0;
  readonly #name = `vlot-test-${process.pid}-${MemoryCgroup.#count++}`;
  readonly directory = join(ownDirectory(), this.#name);
  readonly #folder;
  #occupant = null;

  constructor(place, limitBytes) {
    this.#folder = place.folder;
    mkdirSync(this.directory);
    this.resize(limitBytes);
    const sample = () => (this.peakBytes = Math.max(this.peakBytes, this.usedBytes));
    const timer = isSampled ? setInterval(sample, sampleIntervalMs) : undefined;
    place.atEnd(async () => {
      clearInterval(timer);
      await until("the cgroup is removed", () => {
        for (const pid of this.#read("cgroup.procs").match(/\d+/g) ?? [])
          process.kill(Number(pid), "SIGKILL");
        rmdirSync(this.directory);
        return true;
      });
    });
  }

  /** The anonymous memory of its processes. */
  get usedBytes() {
    return Number(/^total_rss (\d+)/m.exec(this.#read("memory.stat"))[1]);
  }

  /** How many processes the kernel has killed for lack of memory. */
  get kills() {
    return Number(/^oom_kill (\d+)/m.exec(this.#read("memory.oom_control"))[1]);
  }

  resize(limitBytes) {
    writeFileSync(join(this.directory, "memory.limit_in_bytes"), String(limitBytes));
  }

  /** Takes memory as another program on the machine would. `usedBytes` leaves it out. */
  async occupy(bytes) {
    const file = `/dev/shm/${this.#name}`;
    const steps = [`echo $$ > '${this.directory}/cgroup.procs'`, `exec 3> ${file}`, `rm ${file}`];
    // The memory is free again when the process ends, which it does with its input.
    const script = [...steps, `fallocate -l ${bytes} /dev/fd/3`, "echo done", "exec cat"].join(" && ");
    this.#occupant = Bun.spawn(["sh", "-c", script], { stdin: "pipe" });
    if ((await this.#occupant.stdout.getReader().read()).done) throw new Error("cannot occupy the memory");
  }

  /** Frees what the last `occupy` has taken. */
  async release() {
    this.#occupant.stdin.end();
    await this.#occupant.exited;
  }

  /** The path of a script that runs `executable` in this cgroup. */
  scriptFor(executable) {
    const script = join(this.#folder, `${this.#name}.sh`);
    const text = `#!/bin/sh\necho $$ > '${this.directory}/cgroup.procs' && exec '${executable}' "$@"\n`;
    writeFileSync(script, text, { mode: 0o755 });
    return script;
  }

  #read(name) {
    return readFileSync(join(this.directory, name), "latin1");
  }
}

/** Returns a new cgroup, in which the stopped node runs from its next start. The node's directory is emptied. */
export function limitMemory(place, node, limitBytes) {
  const cgroup = new MemoryCgroup(place, limitBytes);
  // The test's own folder may be in memory, which would count towards the limit.
  const onDisk = mkdtempSync("/var/tmp/vlot-test-");
  rmSync(node.directory, { recursive: true, force: true });
  symlinkSync(onDisk, node.directory);
  place.atEnd(() => rmSync(onDisk, { recursive: true }));
  node.executable = cgroup.scriptFor(node.executable);
  return cgroup;
}
