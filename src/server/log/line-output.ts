// Something that takes lines and never keeps the process waiting for who reads them: a line is taken whole, or not at all. Files, pipes,
// named pipes, terminals and sockets will do.
//
// What a process finds as its standard output it shares with those who started it, so it must not make that non-blocking: they would
// not expect it. Pipes and terminals are opened anew for that. What cannot be, as the socket of systemd's journal or a pipe of
// another user, is asked before each write whether it takes something.

import { closeSync, constants, fstatSync, openSync, statSync, writeSync } from "node:fs";
import { platform } from "../../platform/platform.ts";

/** Who may read a named pipe as well needs no other reader: neither to open it, nor to write. The system keeps some lines for the next. */
const withoutWaiting = constants.O_RDWR | constants.O_NONBLOCK | constants.O_NOCTTY;

const nothing = Buffer.alloc(0);

export class LineOutput {
  readonly #fd: number;
  readonly #isShared: boolean;
  /** What is still to be written of a line that was taken. */
  #rest: Buffer = nothing;
  /** Why the last line was not taken, as the system says it. */
  refusal = "";

  private constructor(fd: number, isShared: boolean) {
    this.#fd = fd;
    this.#isShared = isShared;
  }

  /** Appends to a file, which is made if need be. Throws what the system says. */
  static toFile(path: string): LineOutput {
    return new LineOutput(openSync(path, isRead(path) ? withoutWaiting : "a"), false);
  }

  /** Writes to what `fd` is open for, which may be shared with other processes: standard output is 1, standard error 2. */
  static over(fd: number): LineOutput {
    const path = platform.pathToReopen(fd);
    try {
      if (path !== null && isRead(path)) return new LineOutput(openSync(path, withoutWaiting), false);
    } catch {
      return new LineOutput(fd, true);
    }
    return new LineOutput(fd, true);
  }

  /** Whether `path` still leads to what this writes to. Throws what the system says when it does not say that. */
  isAt(path: string): boolean {
    const there = statSync(path, { throwIfNoEntry: false });
    const here = fstatSync(this.#fd);
    return there?.ino === here.ino && there.dev === here.dev;
  }

  /** Writes `line`, or at least its beginning, before that of any other; false when it takes nothing now. */
  write(line: string): boolean {
    if (!this.finish()) return false;
    const bytes = Buffer.from(line);
    this.#rest = bytes;
    if (this.finish() || this.#rest.length < bytes.length) return true;
    this.#rest = nothing;
    return false;
  }

  /** Whether there is room for more than a few characters, or a write would fail at once. True too when nobody can tell. */
  get hasCapacity(): boolean {
    return platform.isWritable(this.#fd);
  }

  /** Whether a line would have to wait for the disk now, and will not soon. */
  fetchEnd(): boolean {
    return platform.fetchEndOf(this.#fd);
  }

  /** Whether something is left of the last line. */
  get isBehind(): boolean {
    return this.#rest.length > 0;
  }

  /** Writes what is left of the last line; false when some of it still is. */
  finish(): boolean {
    try {
      while (this.#rest.length > 0) {
        if (this.#isShared && !this.hasCapacity) {
          this.refusal = "EAGAIN";
          return false;
        }
        const written = writeSync(
          this.#fd,
          this.#rest,
          0,
          Math.min(this.#rest.length, platform.pipeWriteBytes),
        );
        this.#rest = this.#rest.subarray(written);
      }
    } catch (error) {
      this.refusal = error instanceof Error && "code" in error ? String(error.code) : "EUNKNOWN";
      return false;
    }
    return true;
  }

  close(): void {
    if (!this.#isShared) closeSync(this.#fd);
  }
}

/** Whether what is written to `path` has to be read by somebody before long. */
function isRead(path: string): boolean {
  const status = statSync(path, { throwIfNoEntry: false });
  return status !== undefined && (status.isFIFO() || status.isCharacterDevice());
}
