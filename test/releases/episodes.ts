// The calls that a released build and the current one both get. An episode begins without data.

import { join } from "node:path";
import { SeededRandom } from "../../src/base/random.ts";
import { splitArguments } from "../../src/base/split-arguments.ts";
import { CommandGenerator } from "../differential/generator/generator.ts";
import { comparableCommands, laterCommandsOf } from "../differential/targets/oracle.ts";
import type { Args } from "../differential/targets/target.ts";

export interface Episode {
  readonly title: string;
  readonly calls: readonly Args[];
}

const root = join(import.meta.dir, "..", "..");
const scriptPaths = /^test\/(commands|search)\/.*\.txt$/;
const callsPerEpisode = 250;

/** Lines as redis-cli reads them. */
export function callsOf(lines: readonly string[]): Args[] {
  return lines.map((line) => splitArguments(line)!);
}

/** The command scripts (differential/reply-script.ts) as they were at a commit. */
export function scriptEpisodes(commit: string, accepts: (path: string) => boolean): Episode[] {
  const paths = git("ls-tree", "-r", "--name-only", commit, "test/commands", "test/search").split("\n");
  return paths
    .filter((path) => scriptPaths.test(path) && accepts(path))
    .map((path) => {
      const lines = git("show", `${commit}:${path}`).split("\n");
      return { title: path, calls: callsOf(lines.filter((line) => /^[^\s#]/.test(line))) };
    });
}

/** Random calls of the commands that Redis and Valkey have without modules. */
export function coreEpisodes(seed: number, count: number): Episode[] {
  const commands = [...comparableCommands, ...laterCommandsOf("redis-8.8"), ...laterCommandsOf("valkey-9.1")];
  const generator = new CommandGenerator(commands, seed);
  return Array.from({ length: count }, (_, at) => {
    const calls: Args[] = [];
    while (calls.length < callsPerEpisode || generator.isAmidst) {
      const { args, expiresSoon } = generator.next();
      if (!expiresSoon) calls.push(args);
    }
    return { title: `core commands ${at}`, calls };
  });
}

/** `count` episodes from one of the generators in this folder. */
export function randomEpisodes(
  make: (random: SeededRandom) => Episode,
  seed: number,
  count: number,
): Episode[] {
  const random = new SeededRandom(seed);
  return Array.from({ length: count }, () => make(random));
}

function git(...args: string[]): string {
  const { success, stdout } = Bun.spawnSync(["git", ...args], { cwd: root, stderr: "inherit" });
  if (!success) throw new Error(`failed: git ${args.join(" ")}`);
  return stdout.toString("latin1");
}
