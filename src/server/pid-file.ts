// The file that holds the process id while the node runs. A failure to write or remove it is only logged.

import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import type { Logger } from "../base/logger.ts";
import { messageOf } from "../base/message-of.ts";
import type { Config } from "../config/config.ts";

/** The pid file of a background process without `pidfile`. */
const pathDefault = "/var/run/vlot.pid";

/** "" for none. */
export function pidFilePath(config: Config, isInBackground: boolean): string {
  return config.get("pidfile") || (isInBackground ? pathDefault : "");
}

/** The file of this process. */
export class PidFile {
  readonly #path: string;
  readonly #logger: Logger;
  #isWritten = false;

  /** `path` is "" for none. */
  constructor(path: string, logger: Logger) {
    this.#path = path;
    this.#logger = logger;
  }

  write(): void {
    if (this.#path === "") return;
    try {
      mkdirSync(dirname(this.#path), { recursive: true });
      writeFileSync(this.#path, `${process.pid}\n`);
      this.#isWritten = true;
    } catch (error) {
      this.#logger.warning(`Failed to write PID file: ${messageOf(error)}`);
    }
  }

  /** Keeps the file if another process has overwritten it. */
  remove(): void {
    if (!this.#isWritten || !existsSync(this.#path)) return;
    try {
      if (Number(readFileSync(this.#path, "utf8")) === process.pid) rmSync(this.#path);
    } catch (error) {
      this.#logger.warning(`Failed to remove PID file: ${messageOf(error)}`);
    }
  }
}
