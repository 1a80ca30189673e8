// Applies the cluster-wide settings to a node's configuration (commands/server/settings.ts).

import type { Logger } from "../../base/logger.ts";
import type { Config } from "../../config/config.ts";

export class SharedSettings {
  readonly #config: Config;
  readonly #logger: Logger;
  /** The options for which a log line has said that the node's own value is overridden. */
  readonly #overruled = new Set<string>();

  constructor(config: Config, logger: Logger) {
    this.#config = config;
    this.#logger = logger;
  }

  /** `told` has all cluster-wide settings, by name. */
  follow(told: ReadonlyMap<string, string>): void {
    for (const name of this.#config.follow(told)) {
      if (this.#overruled.has(name)) continue;
      this.#overruled.add(name);
      const { detail } = this.#config.origin(name);
      this.#logger.notice(`Local value of ${name} (${detail}) is overridden by the cluster-wide setting`);
    }
  }
}
