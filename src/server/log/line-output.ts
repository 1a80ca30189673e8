// An output for lines that never blocks the process on a slow reader: a line is accepted whole, or not at all. It works with
// files, pipes, named pipes, terminals and sockets.
//
// Standard output is shared with the parent process, so it must not be made non-blocking. Pipes and terminals are therefore
// reopened. An output that cannot be reopened, such as the socket of systemd's journal or another user's pipe, is polled before
// each write.

import { closeSync, constants, fstatSync, openSync, statSync, writeSync } from "node:fs";
import { platform } from "../../platform/platform.ts";

/**
 * A named pipe that is opened for reading too can be opened and written without another reader. The system buffers some lines for
 * the next one.
 */
const withoutWaiting = constants.O_RDWR | constants.O_NONBLOCK | constants.O_NOCTTY;

const nothing = Buffer.alloc(0);

export class LineOutput {
  readonly #fd: number;
  readonly #isShared: boolean;
  /** The unwritten rest of an accepted line. */
  #rest: Buffer = nothing;
  /** The system's error code for the last line that was not accepted. */
  refusal = "";

  private constructor(fd: number, isShared: boolean) {
    this.#fd = fd;
    this.#isShared = isShared;
  }

  /** Appends to a file, which is created if necessary. Throws the system's error. */
  static toFile(path: string): LineOutput {
    try {
      return new LineOutput(openSync(path, isRead(path) ? withoutWaiting : "a"), false);
    } catch (error) {
      // A path such as /dev/stdout cannot be opened if it leads to a socket, or to another user's pipe.
      const standard = [1, 2].map((fd) => new LineOutput(fd, true)).find((output) => output.isAt(path));
      if (standard === undefined) throw error;
      return standard;
    }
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

  /** Whether `path` still names the file being written. Throws the system's error if that cannot be determined. */
  isAt(path: string): boolean {
    const there = statSync(path, { throwIfNoEntry: false });
    const here = fstatSync(this.#fd);
    return there?.ino === here.ino && there.dev === here.dev;
  }

  /** Writes `line`, or its beginning and the rest before any later line. False if nothing can be written now. */
  write(line: string): boolean {
    if (!this.finish()) return false;
    const bytes = Buffer.from(line);
    this.#rest = bytes;
    if (this.finish() || this.#rest.length < bytes.length) return true;
    this.#rest = nothing;
    return false;
  }

  /** Whether a write would not block: there is space for more than a few bytes, or it would fail at once. Also true if unknown. */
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

/** Whether `path` is a pipe or terminal, whose writes block unless another process reads them. */
function isRead(path: string): boolean {
  const status = statSync(path, { throwIfNoEntry: false });
  return status !== undefined && (status.isFIFO() || status.isCharacterDevice());
}
