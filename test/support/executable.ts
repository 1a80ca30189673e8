// The executable under test: dist/vlot, built anew when a source file is younger than it, or the one that the variable
// EXECUTABLE_UNDER_TEST names, taken as it is. And those of earlier commits, which it has to get along with.

import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const root = join(import.meta.dir, "..", "..");
const executable = join(root, "dist", "vlot");
const sources = ["src", "build.ts", "package.json", "package-lock.json"];

let current: string | null = null;

/** Path of an executable that is as new as the sources. The first call may take the time of a build. */
export function vlotExecutable(): string {
  current ??= process.env["EXECUTABLE_UNDER_TEST"] ?? null;
  if (current !== null) return current;
  const isOld = modifiedMs(executable) < Math.max(...sources.map((path) => newestMs(join(root, path))));
  if (isOld) run([process.execPath, "build.ts"], root);
  current = executable;
  return current;
}

/** Path of the executable of an earlier commit. The first call builds it, which takes a clone with that commit. */
export function executableOf(commit: string): string {
  const built = join(root, "dist", `vlot-${commit}`);
  if (existsSync(built)) return built;
  const folder = mkdtempSync(join(tmpdir(), "vlot-build-"));
  try {
    const archive = run(["git", "archive", commit], root);
    run(["tar", "x"], folder, archive);
    symlinkSync(join(root, "node_modules"), join(folder, "node_modules"));
    run([process.execPath, "build.ts"], folder);
    // The rename is atomic, so an interrupted build leaves no partial executable. Test files run in parallel and may
    // build the same commit, so each process has its own temporary name.
    const temporary = `${built}.${process.pid}.new`;
    mkdirSync(join(root, "dist"), { recursive: true });
    copyFileSync(join(folder, "dist", "vlot"), temporary);
    renameSync(temporary, built);
  } finally {
    rmSync(folder, { recursive: true });
  }
  return built;
}

function run(command: readonly string[], cwd: string, input?: Buffer): Buffer {
  const { success, stdout } = Bun.spawnSync([...command], {
    cwd,
    stdin: input ?? "ignore",
    stderr: "inherit",
  });
  if (!success) throw new Error(`failed in ${cwd}: ${command.join(" ")}`);
  return stdout;
}

function newestMs(path: string): number {
  if (!statSync(path).isDirectory()) return modifiedMs(path);
  const inside = readdirSync(path, { recursive: true, encoding: "utf8" });
  return Math.max(...inside.map((name) => modifiedMs(join(path, name))));
}

/** 0 for what is not there. */
function modifiedMs(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;
}
