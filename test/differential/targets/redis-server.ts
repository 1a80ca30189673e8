// A real redis-server of its own, on a socket file in a temporary folder. It saves nothing unless it is told to, and looks often
// whether a client has waited long enough.

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { assert } from "../../../src/base/assert.ts";
import { realServers, type Release } from "./real-servers.ts";

/** For tests that any version can serve: Redis 7.2, or else the installed redis-server; null without either. */
export const redisServerPath = realServers["redis-7.2"].path ?? Bun.which("redis-server");

/** The executable of that release; null where it is missing. */
export function pathOfRelease(release: Release | "any"): string | null {
  return release === "any" ? redisServerPath : realServers[release].path;
}

export interface RedisOptions {
  /** Left out: any. */
  readonly release?: Release | "any";
  /** An RDB file to start from. */
  readonly dump?: Uint8Array;
  /** More of its command line. */
  readonly args?: readonly string[];
}

export class RedisServer {
  /** The socket file that it listens on. */
  readonly socketPath: string;
  /** Where SAVE writes its RDB file. */
  readonly dumpPath: string;
  readonly #process: Bun.Subprocess;
  readonly #directory: string;

  private constructor(process: Bun.Subprocess, directory: string) {
    this.#process = process;
    this.#directory = directory;
    this.socketPath = socketPathIn(directory);
    this.dumpPath = dumpPathIn(directory);
  }

  /** Resolves when the server takes commands. The caller stops it. */
  static async start({ release = "any", dump, args = [] }: RedisOptions = {}): Promise<RedisServer> {
    const executable = pathOfRelease(release);
    assert(executable !== null, "that server on this machine");
    const directory = mkdtempSync(join(tmpdir(), "vlot-redis-"));
    if (dump !== undefined) writeFileSync(dumpPathIn(directory), dump);
    const path = socketPathIn(directory);
    const options = [
      "--port",
      "0",
      "--hz",
      "500",
      "--unixsocket",
      path,
      "--save",
      "",
      "--appendonly",
      "no",
      ...args,
    ];
    const child = Bun.spawn([executable, ...options], {
      cwd: directory,
      stdout: "pipe",
      stderr: "ignore",
    });
    await untilPrinted(child.stdout, "ready to accept connections");
    return new RedisServer(child, directory);
  }

  async stop(): Promise<void> {
    this.#process.kill();
    await this.#process.exited;
    rmSync(this.#directory, { recursive: true });
  }
}

function socketPathIn(directory: string): string {
  return join(directory, "socket");
}

function dumpPathIn(directory: string): string {
  return join(directory, "dump.rdb");
}

async function untilPrinted(output: ReadableStream<Uint8Array>, text: string): Promise<void> {
  let printed = "";
  for await (const chunk of output) {
    printed += Buffer.from(chunk).toString();
    // Some versions begin a sentence with it.
    if (printed.toLowerCase().includes(text)) return;
  }
  throw new Error(`redis-server ended before it was ready: ${printed}`);
}
