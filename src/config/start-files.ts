// The files that a process reads its options and secrets from. The child processes of `daemonize` and `processes` get the same command line,
// but cannot open every path in it: a pipe can be read only once, and standard input and other descriptors are not inherited. So the parent
// passes the contents to a child's standard input, which other users cannot see.

import { readFileSync, statSync } from "node:fs";
import type { Environment } from "../base/environment.ts";
import { orNull } from "../base/or-null.ts";
import type { ConfigurationFiles } from "./configuration-file.ts";
import { standardInput, systemFiles } from "./system-files.ts";

/** Tells a child process that its standard input has the files. */
const passedVariable = "_VLOT_FILES_ON_STDIN";

interface ReadFile {
  readonly path: string;
  readonly bytesMax: number | undefined;
  readonly text: string;
  /** Identifies a regular file; null for what cannot be read again. */
  inode: string | null;
}

/** What `Bun.spawn` takes to pass the files on. */
export interface ChildInput {
  readonly stdin: Buffer;
  readonly env: Environment;
}

/** Reads as `systemFiles` does, but each file only once. */
class StartFiles implements ConfigurationFiles {
  readonly matching = systemFiles.matching;
  #files: ReadFile[] = [];

  /** Takes over the files of the parent process, if it has passed any. */
  inherit(env: Environment): void {
    if (env[passedVariable] === undefined) return;
    this.#files = JSON.parse(readFileSync(0, "utf8"));
    // The path of a descriptor leads to another file in this process.
    for (const file of this.#files) if (inodeOf(file.path) !== file.inode) file.inode = null;
  }

  read(path: string, bytesMax?: number): string {
    const known = this.#files.find((file) => file.path === path && file.bytesMax === bytesMax);
    const file = known ?? readFile(path, bytesMax);
    if (known === undefined) this.#files.push(file);
    return file.text;
  }

  /** From now on `read` gives the current contents of regular files, or the error. */
  readAgain(): void {
    this.#files = this.#currentFiles();
  }

  /** Regular files are read again, so that a restarted node gets their current contents. If that fails, the child tries too, and reports it. */
  forChild(): ChildInput {
    const files = this.#currentFiles();
    return { stdin: Buffer.from(JSON.stringify(files)), env: { ...process.env, [passedVariable]: "1" } };
  }

  /** A file that another process cannot read for itself; null if there is none. */
  get unrepeatablePath(): string | null {
    return this.#files.find(({ inode }) => inode === null)?.path ?? null;
  }

  /** The environment for a process that reads the files for itself. */
  environmentWithoutFiles(): Environment {
    return Object.fromEntries(Object.entries(process.env).filter(([name]) => name !== passedVariable));
  }

  #currentFiles(): ReadFile[] {
    return this.#files.flatMap((file) =>
      file.inode === null ? file : (orNull(() => readFile(file.path, file.bytesMax), Error) ?? []),
    );
  }
}

/** Those of this process. */
export const startFiles = new StartFiles();

function readFile(path: string, bytesMax: number | undefined): ReadFile {
  return { path, bytesMax, text: systemFiles.read(path, bytesMax), inode: inodeOf(path) };
}

function inodeOf(path: string): string | null {
  const stats = path === standardInput ? null : orNull(() => statSync(path), Error);
  return stats?.isFile() === true ? `${stats.dev}:${stats.ino}` : null;
}
