// A logger that writes nothing.

import type { Logger } from "../../src/base/logger.ts";

/** For tests that do not check the log. */
export const silentLogger: Logger = {
  showsDebug: false,
  debug: () => undefined,
  verbose: () => undefined,
  notice: () => undefined,
  warning: () => undefined,
};
