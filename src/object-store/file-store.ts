// Objects as files under a directory, which may be on a network file system. All I/O is asynchronous.
//
//   write <root>/.vlot-tmp-<random> ──► sync ──► link to <root>/<key>, which fails if that exists ──► sync the directories ──► unlink
//
// Directories are created with their first object and removed with their last. Several processes may use one store at once.

import type { Dirent } from "node:fs";
import type { FileHandle } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { messageOf } from "../base/message-of.ts";
import { randomHex } from "../base/random.ts";
import { systemClock } from "../platform/system-clock.ts";
import { systemRandom } from "../platform/system-random.ts";
import { platform } from "../platform/platform.ts";
import { asyncFs } from "./async-fs.ts";
import { type BulkStore, byKey, checkFolder, checkKey, type TransferProgress } from "./bulk-store.ts";
import { type StoredObject, StoreError } from "./object-store.ts";

/** Runs asynchronous jobs one at a time, where a job may hang and cannot be cancelled. */
export class SerialQueue {
  readonly #timeoutMs: number;
  readonly #waiting = new Set<() => void>();
  #isBusy = false;

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  /**
   * Runs `job` after all earlier ones have ended. Rejects if it has not ended within the timeout, counted from now: a job that has not
   * started by then never runs, and one that has started still delays the later ones.
   */
  run<Result>(job: () => Promise<Result>): Promise<Result> {
    return new Promise((fulfil, reject) => {
      const timer = systemClock.after(this.#timeoutMs, () => {
        this.#waiting.delete(start);
        reject(new Error(`the file system did not respond within ${this.#timeoutMs / 1000} s`));
      });
      const start = (): void => {
        void Promise.resolve()
          .then(job)
          .then(fulfil, reject)
          .finally(() => {
            timer.cancel();
            this.#startNext();
          });
      };
      this.#waiting.add(start);
      if (!this.#isBusy) this.#startNext();
    });
  }

  #startNext(): void {
    const [next] = this.#waiting;
    this.#isBusy = next !== undefined;
    if (next === undefined) return;
    this.#waiting.delete(next);
    next();
  }
}

const temporaryPrefix = ".vlot-tmp-";
/** A temporary file that has not been written to for this long was left by a crash. */
const leftoverAgeMs = 3_600_000;
/** Another process may remove an empty directory just before an object is linked into it. */
const linkAttemptsMax = 10;
const copyBytes = 1024 * 1024;

/**
 * A call on a hung mount blocks one of the runtime's few I/O threads, which also sync the log. So the stores of a process make one call
 * at a time.
 */
const queue = new SerialQueue(60_000);

/** The store behind a `file://` URL. */
export class FileStore implements BulkStore {
  readonly url: string;
  readonly #root: string;
  #cleanedAtMs = -Infinity;

  constructor(url: string, root: string) {
    this.url = url;
    this.#root = resolve(root);
  }

  put(key: string, bytes: Uint8Array): Promise<boolean> {
    return this.#attempt("write", key, (path) =>
      queue.run(() => this.#create(path, (file) => file.writeFile(bytes))),
    );
  }

  get(key: string): Promise<Uint8Array | null> {
    return this.#attempt("read", key, (path) =>
      queue.run(() => unless(["ENOENT", "EISDIR"], asyncFs().readFile(path))),
    );
  }

  async list(folder: string, startAfter = "", endBefore?: string): Promise<readonly StoredObject[]> {
    checkFolder(folder);
    const found: StoredObject[] = [];
    try {
      await this.#collect(folder, startAfter, endBefore, found);
    } catch (cause) {
      throw this.#failure("list", folder, cause);
    }
    return found.filter(({ key }) => endBefore === undefined || key < endBefore).sort(byKey);
  }

  remove(key: string): Promise<void> {
    return this.#attempt("delete", key, (path) =>
      queue.run(async () => {
        await this.#removeLeftovers();
        await unless(["ENOENT"], asyncFs().unlink(path));
        for (let folder = dirname(path); folder !== this.#root; folder = dirname(folder))
          if (!(await succeeds(["ENOENT", "ENOTEMPTY", "EEXIST", "EBUSY"], asyncFs().rmdir(folder)))) break;
      }),
    );
  }

  sizeOf(key: string): Promise<number | null> {
    return this.#attempt("read", key, fileSize);
  }

  putFile(key: string, source: string, progress: TransferProgress): Promise<boolean> {
    return this.#attempt("write", key, (path) => this.#create(path, (file) => copy(source, file, progress)));
  }

  getFile(key: string, target: string, progress: TransferProgress): Promise<boolean> {
    return this.#attempt("read", key, async (path) => {
      if ((await fileSize(path)) === null) return false;
      await using file = await asyncFs().open(target, "w", 0o600);
      await copy(path, file, progress);
      return true;
    });
  }

  async #attempt<Result>(
    verb: string,
    key: string,
    work: (path: string) => Promise<Result>,
  ): Promise<Result> {
    checkKey(key);
    try {
      return await work(join(this.#root, key));
    } catch (cause) {
      throw this.#failure(verb, key, cause);
    }
  }

  #failure(verb: string, key: string, cause: unknown): StoreError {
    const name = `${this.url.replace(/\/$/, "")}/${key}`;
    return new StoreError(`cannot ${verb} ${name}: ${messageOf(cause)}`, { cause });
  }

  async #create(path: string, write: (file: FileHandle) => Promise<void>): Promise<boolean> {
    const firstCreated = await asyncFs().mkdir(this.#root, { recursive: true, mode: 0o700 });
    await this.#removeLeftovers();
    const temporary = join(this.#root, temporaryPrefix + randomHex(systemRandom(), 16));
    try {
      {
        await using file = await asyncFs().open(temporary, "wx", 0o600);
        await write(file);
        await sync(file);
      }
      const isNew = await publish(temporary, path);
      // Also for an object that exists: its writer may have crashed before this step.
      await syncDirectories(dirname(path), firstCreated === undefined ? this.#root : dirname(firstCreated));
      return isNew;
    } finally {
      await unless(["ENOENT"], asyncFs().unlink(temporary));
    }
  }

  async #removeLeftovers(): Promise<void> {
    if (systemClock.monotonicMs() - this.#cleanedAtMs < leftoverAgeMs) return;
    this.#cleanedAtMs = systemClock.monotonicMs();
    for (const name of (await unless(["ENOENT"], asyncFs().readdir(this.#root))) ?? []) {
      if (!name.startsWith(temporaryPrefix)) continue;
      const path = join(this.#root, name);
      const facts = await unless(["ENOENT"], asyncFs().lstat(path));
      if (facts !== null && systemClock.wallMs() - facts.mtimeMs > leftoverAgeMs)
        await unless(["ENOENT", "EPERM", "EACCES"], asyncFs().unlink(path));
    }
  }

  async #collect(
    folder: string,
    startAfter: string,
    endBefore: string | undefined,
    found: StoredObject[],
  ): Promise<void> {
    const entries: readonly Dirent[] | null = await queue.run(() =>
      unless(["ENOENT"], asyncFs().readdir(join(this.#root, folder), { withFileTypes: true })),
    );
    for (const entry of entries ?? []) {
      // NFS renames a deleted file that is still open to .nfs<hex>. Only root can read lost+found.
      if (entry.name.startsWith(temporaryPrefix) || /^(\.nfs[0-9a-f]+|lost\+found)$/i.test(entry.name))
        continue;
      const key = folder + entry.name;
      if (endBefore !== undefined && (entry.isDirectory() ? `${key}/` : key) >= endBefore) continue;
      if (entry.isDirectory()) {
        if (`${key}/` > startAfter || startAfter.startsWith(`${key}/`))
          await this.#collect(`${key}/`, startAfter, endBefore, found);
      } else if (key > startAfter) {
        const sizeBytes = await fileSize(join(this.#root, key));
        if (sizeBytes !== null) found.push({ key, sizeBytes });
      }
    }
  }
}

/** Gives the temporary file its name; false when the name exists. */
async function publish(temporary: string, path: string): Promise<boolean> {
  for (let attempt = 1; ; attempt++) {
    try {
      if (attempt > 1) await asyncFs().mkdir(dirname(path), { recursive: true, mode: 0o700 });
      return await succeeds(["EEXIST"], asyncFs().link(temporary, path));
    } catch (error) {
      if (hasCode(error, ["EPERM", "ENOTSUP", "EOPNOTSUPP", "ENOSYS"])) break;
      if (!hasCode(error, ["ENOENT"]) || attempt === linkAttemptsMax) throw error;
    }
  }
  // The file system has no hard links, as with SMB or FAT. Of two simultaneous writers, the later one wins there.
  if ((await unless(["ENOENT"], asyncFs().lstat(path))) !== null) return false;
  await asyncFs().mkdir(dirname(path), { recursive: true, mode: 0o700 });
  await asyncFs().rename(temporary, path);
  return true;
}

/** Syncs `from` and its parents, up to and including `top`. */
async function syncDirectories(from: string, top: string): Promise<void> {
  for (let path = from; ; path = dirname(path)) {
    // It is missing if another process has already removed the object.
    await using directory = await unless(["ENOENT"], asyncFs().open(path, "r"));
    // Some network file systems cannot sync a directory.
    if (directory !== null) await unless(["EINVAL", "ENOTSUP"], sync(directory));
    if (path === top || path === dirname(path)) return;
  }
}

function sync({ fd }: FileHandle): Promise<void> {
  return new Promise((done, fail) =>
    platform.syncAllInBackground(fd, (error) => (error === null ? done() : fail(error))),
  );
}

async function fileSize(path: string): Promise<number | null> {
  const facts = await queue.run(() => unless(["ENOENT"], asyncFs().stat(path)));
  return facts?.isFile() === true ? facts.size : null;
}

async function copy(from: string, to: FileHandle, progress: TransferProgress): Promise<void> {
  await using source = await asyncFs().open(from, "r");
  const { size } = await source.stat();
  const buffer = Buffer.allocUnsafe(copyBytes);
  for (let offset = 0; offset < size;) {
    const { bytesRead } = await source.read(buffer, 0, buffer.length, offset);
    if (bytesRead === 0) throw new Error(`${from} was truncated while it was being copied`);
    offset += (await to.write(buffer, 0, bytesRead, offset)).bytesWritten;
    progress(offset, size);
  }
}

/** The result of `call`, or null if it fails with one of these codes. */
async function unless<Result>(codes: readonly string[], call: Promise<Result>): Promise<Result | null> {
  try {
    return await call;
  } catch (error) {
    if (hasCode(error, codes)) return null;
    throw error;
  }
}

/** False if `call` fails with one of these codes. */
async function succeeds(codes: readonly string[], call: Promise<void>): Promise<boolean> {
  return (
    (await unless(
      codes,
      call.then(() => true),
    )) !== null
  );
}

function hasCode(error: unknown, codes: readonly string[]): boolean {
  return error instanceof Error && "code" in error && codes.includes(String(error.code));
}
