// What needs the repository's history, which a shallow clone and a source archive lack.

import { dirname, join } from "node:path";

const root = join(import.meta.dir, "..", "..");

/** The released commits that tests build and upgrade from, by their feature level. */
export const releasedCommits = {
  level4: "dfa6065",
  level7: "3b9bbf8",
  level8: "37b9cdc",
  level14: "b293d9d",
  level15: "3d20673f",
  level16: "97651443",
  level17: "8bfe94b8",
  level18: "4a7ea144",
};

export function hasCommit(commit) {
  if (Bun.which("git") === null) return false;
  return Bun.spawnSync(["git", "cat-file", "-e", `${commit}^{commit}`], {
    cwd: root,
    // An unpacked archive may lie inside another repository.
    env: { ...process.env, GIT_CEILING_DIRECTORIES: dirname(root) },
    stderr: "ignore",
  }).success;
}

/** A line for each upgrade test that cannot run here. */
export function upgradesLeftOut() {
  return Object.entries(releasedCommits)
    .filter(([, commit]) => !hasCommit(commit))
    .map(
      ([level, commit]) =>
        `LEFT OUT, the history lacks commit ${commit}: the upgrade tests from feature ${level.replace("level", "level ")}. Use a full clone`,
    );
}
