// A node with data ignores `join`. If machines are started with the packaged `auto-init yes` and configured afterwards, each would therefore
// go on as a cluster of its own, and acknowledge writes. A file in the data directory records that a node has such a cluster, and the node
// then refuses to start with `join` until the operator has chosen between its data and the other nodes'.

import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Logger } from "../base/logger.ts";
import { messageOf } from "../base/message-of.ts";
import { isInitImplied } from "../config/auto-init.ts";
import { ConfigError, foreignExitStatus } from "../config/config-error.ts";
import type { Config } from "../config/config.ts";

const markText =
  "This node runs alone because of auto-init. While this file exists, it does not start with both auto-init and join.\n";

/** The file `auto-init` of one node. */
export class AutoInitMark {
  readonly #config: Config;
  readonly #logger: Logger;
  readonly #path: string;
  #isSet: boolean;

  constructor(config: Config, logger: Logger) {
    this.#config = config;
    this.#logger = logger;
    this.#path = join(config.get("dir"), "auto-init");
    this.#isSet = existsSync(this.#path);
  }

  /** To be called before the node starts. Throws ConfigError. `rootDirectory` is the option `dir` as the operator has given it. */
  check(hasData: boolean, rootDirectory: string): void {
    const config = this.#config;
    if (!hasData || !config.get("auto-init")) return this.#set(false);
    if (!this.#isSet || config.get("join").length === 0) return;
    throw new ConfigError(
      "CONFLICT",
      "this node was started before join was set, so auto-init has made it a cluster of its own. " +
        `To join the other nodes, empty ${rootDirectory}, which deletes this node's data. ` +
        `To keep the data and let empty nodes join this one, remove auto-init (${config.origin("auto-init").detail})`,
      foreignExitStatus,
    );
  }

  /** To be called when the number of members may have changed; 0 without a cluster. */
  update(memberCount: number): void {
    if (memberCount > 1) this.#set(false);
    else if (memberCount === 1 && isInitImplied(this.#config)) this.#set(true);
  }

  #set(isSet: boolean): void {
    if (isSet === this.#isSet) return;
    this.#isSet = isSet;
    try {
      if (isSet) writeFileSync(this.#path, markText);
      else rmSync(this.#path, { force: true });
    } catch (error) {
      this.#logger.warning(`Could not ${isSet ? "write" : "delete"} ${this.#path}: ${messageOf(error)}`);
    }
  }
}
