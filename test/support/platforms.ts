// The builds for other processors and for musl, and what runs them on a Linux machine with x64 and glibc.

import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const root = join(import.meta.dir, "..", "..");
const arm64Libraries = "/usr/aarch64-linux-gnu";
const muslLoader = "/lib/ld-musl-x86_64.so.1";

const has = (...programs) => programs.every((program) => Bun.which(program) !== null);
const isHostSuitable = process.platform === "linux" && process.arch === "x64";

/** `launcher` returns the words of a shell command that runs the executable named after them. */
export const otherPlatforms = [
  {
    target: "linux-arm64",
    packages: "qemu-user libc6-arm64-cross",
    isAvailable: isHostSuitable && has("qemu-aarch64") && existsSync(`${arm64Libraries}/lib/libc.so.6`),
    launcher: () => `qemu-aarch64 -L ${arm64Libraries}`,
  },
  {
    target: "linux-x64-baseline",
    packages: "qemu-user",
    isAvailable: isHostSuitable && has("qemu-x86_64"),
    // It has SSE 4.2, and neither AVX nor AVX2.
    launcher: () => "qemu-x86_64 -cpu Nehalem",
  },
  {
    target: "linux-x64-musl",
    packages: "musl-tools g++",
    isAvailable: isHostSuitable && has("musl-gcc", "g++", "nm") && existsSync(muslLoader),
    launcher: (folder, executable) => `env LD_LIBRARY_PATH='${muslLibraries(folder, executable)}'`,
  },
];

/** Builds the platform's executable in `folder`. Returns the path of a script that runs it. */
export function launcherOf({ launcher, target }, folder) {
  run([process.execPath, join(root, "build.ts"), "--target", target, "--output", folder]);
  const executable = join(folder, `vlot-${target}`);
  const script = `${executable}.sh`;
  writeFileSync(script, `#!/bin/sh\nexec ${launcher(folder, executable)} '${executable}' "$@"\n`, {
    mode: 0o755,
  });
  return script;
}

/** What libstdc++ takes from glibc and musl lacks. vlot uses neither C++ exceptions, `std::random_device` nor `std::time_put`, and its threads need no destructors. */
const glibcSymbols = `
char __libc_single_threaded = 0;
int _dl_find_object(void) { return -1; }
unsigned arc4random(void) { __builtin_trap(); }
unsigned long __strftime_l(void) { __builtin_trap(); }
int __cxa_thread_atexit_impl(void) { return 0; }
`;

/** Debian has no libstdc++ for musl, so the parts that the executable uses are linked from the static library. Returns the folder. */
function muslLibraries(folder, executable) {
  const libraries = join(folder, "musl");
  mkdirSync(libraries);
  const source = join(libraries, "glibc-symbols.c");
  writeFileSync(source, glibcSymbols);
  const symbols = run(["nm", "--dynamic", executable]).match(/\b(_Z|__cxa_|__dynamic_cast|__once_proxy)\w*/g);
  const archive = run(["g++", "-print-file-name=libstdc++.a"]).trim();
  const wanted = symbols.map((symbol) => `-Wl,-u,${symbol}`);
  run(["musl-gcc", "-shared", "-fPIC", "-o", join(libraries, "libstdc++.so.6"), ...wanted, source, archive]);
  return libraries;
}

function run(command) {
  const { success, stdout } = Bun.spawnSync(command, { stderr: "inherit" });
  if (!success) throw new Error(`failed: ${command.join(" ")}`);
  return stdout.toString();
}
