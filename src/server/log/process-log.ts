// The logger and the log file of a node's or a supervisor's process.

import type { Clock } from "../../base/clock.ts";
import { LineLogger } from "../../base/line-logger.ts";
import { messageOf } from "../../base/message-of.ts";
import type { Config } from "../../config/config.ts";
import { ConfigError, startExitStatus } from "../../config/config-error.ts";
import { isLocalTimeUtc } from "../time-zone.ts";
import { LogFile } from "./log-file.ts";
import type { StandardError } from "./standard-error.ts";

export interface ProcessLogOptions {
  readonly config: Config;
  readonly clock: Clock;
  readonly standardError: StandardError;
  readonly isInBackground: boolean;
}

/** The log file of a background process without `logfile`. */
const nowhere = "/dev/null";

/** Opens the log file, or throws ConfigError. */
export function openLog({ config, clock, standardError, isInBackground }: ProcessLogOptions): {
  readonly file: LogFile;
  readonly logger: LineLogger;
} {
  const path = config.get("logfile") || (isInBackground ? nowhere : "");
  const logger = new LineLogger({
    pid: process.pid,
    write: (line) => file.write(line),
    wallMs: () => clock.wallMs(),
    isUtc: isLocalTimeUtc(process.env["TZ"]),
    level: config.get("loglevel"),
  });
  const lossLine = (count: number, reason: string): string =>
    logger.lineOf(
      "warning",
      `Log lines dropped: ${count} (${reason === "EAGAIN" ? "the log's reader was too slow" : reason})`,
    );
  const file = openFile(path, () => new LogFile({ path, clock, lossLine, standardError }));
  process.once("exit", () => file.flush());
  return { file, logger };
}

function openFile(path: string, open: () => LogFile): LogFile {
  try {
    return open();
  } catch (error) {
    throw new ConfigError(
      "BAD_FILE",
      `cannot open the log file '${path}': ${messageOf(error)}`,
      startExitStatus,
      error,
    );
  }
}
