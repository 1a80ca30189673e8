// Lints the files that were added after the first released version: `bun test/tidy/lint.ts`. Older ones are held by the rules beside this
// file, and by the type checker.

import { join } from "node:path";
import { hasCommit, releasedCommits } from "../support/history.ts";

const releasedCommit = releasedCommits.level4;
const root = join(import.meta.dir, "..", "..");

if (hasCommit(releasedCommit)) process.exit(lint(addedFiles()));
console.log(
  `LEFT OUT, the history lacks commit ${releasedCommit}: the linter cannot tell which files are new`,
);

function lint(files) {
  if (files.length === 0) return 0;
  const command = [
    join(root, "node_modules/.bin/oxlint"),
    "-c",
    join(import.meta.dir, "lint.json"),
    ...files,
  ];
  return Bun.spawnSync(command, { cwd: root, stdout: "inherit", stderr: "inherit" }).exitCode;
}

/** Files that were only moved are not new. */
function addedFiles() {
  const added = git("diff", "--name-only", "--diff-filter=A", "--find-renames", releasedCommit);
  return [...added, ...git("ls-files", "--others", "--exclude-standard")].filter((path) =>
    path.endsWith(".ts"),
  );
}

function git(...args) {
  const { success, stdout, stderr } = Bun.spawnSync(["git", ...args], { cwd: root });
  if (!success) throw new Error(`the history must tell which files are new: ${stderr.toString().trim()}`);
  return stdout.toString().split("\n").filter(Boolean);
}
