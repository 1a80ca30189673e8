// Sets up the host process of several nodes: its log, its signals and its pidfile.

import { resolve } from "node:path";
import { messageOf } from "../base/message-of.ts";
import { vlotCommit, vlotVersion } from "../base/version.ts";
import { ConfigError, foreignExitStatus, startExitStatus } from "../config/config-error.ts";
import type { Config } from "../config/config.ts";
import { reloadJoin } from "../config/reload.ts";
import { startFiles } from "../config/start-files.ts";
import { demandExecutableMemory } from "../config/executable-memory.ts";
import { systemClock } from "../platform/system-clock.ts";
import { LineOutput } from "../server/log/line-output.ts";
import { openLog } from "../server/log/process-log.ts";
import { StandardError } from "../server/log/standard-error.ts";
import { PidFile, pidFilePath } from "../server/pid-file.ts";
import { OwnExecutable } from "../server/restart/own-executable.ts";
import { lastingExitStatus } from "../server/start-failure.ts";
import { notifySystemd, pauseForUpstart, statusLine } from "../server/supervision.ts";
import { DiskError } from "../storage/disk/disk.ts";
import { explainedMessage } from "../storage/disk/explanation.ts";
import { SystemDisk } from "../storage/disk/system-disk.ts";
import { StorageError } from "../storage/errors.ts";
import { HostRestart } from "./host-restart.ts";
import { Host, type HostOptions } from "./host.ts";
import { withMemberMarks } from "./member-marks.ts";
import { joinOf, type PlannedNode, planNodes } from "./plan.ts";

export interface SeveralOptions extends Pick<HostOptions, "command" | "listening" | "supervisor"> {
  /** The command line as the program received it. */
  readonly argv: readonly string[];
  /** The configuration that results from the command line. */
  readonly config: Config;
  /** As in `ServeOptions`. */
  readonly loadAgain: () => Config;
}

const standardErrorFd = 2;

/** Starts the nodes; returns when they are on their way. Throws ConfigError. */
export function serveSeveral(options: SeveralOptions): void {
  demandExecutableMemory();
  const { config, listening } = options;
  const disk = new SystemDisk();
  const nodes = plannedNodes(options, disk);
  const isInBackground = listening !== null;
  const standardError = new StandardError();
  const { file, logger } = openLog({ config, clock: systemClock, standardError, isInBackground });
  const pidFile = new PidFile(pidFilePath(config, isInBackground), logger);
  let isWaitedFor = isInBackground;
  const restart = new HostRestart({
    executable: new OwnExecutable({ argv: options.argv, config, logger, isInBackground }),
    orderAll: (order) => host.order(order),
  });
  const host: Host = new Host({
    ...options,
    nodes: withMemberMarks({ root: resolve(config.get("dir")), nodes, disk, clock: systemClock, logger }),
    clock: systemClock,
    logger,
    writeLine: (line) => file.write(line),
    notify: notifySystemd,
    pause: pauseForUpstart,
    requested: (request, answer) => restart.handle(request, answer),
    listening:
      listening === null
        ? null
        : () => {
            isWaitedFor = false;
            standardError.leave();
            listening();
          },
    ended: (status, lastWords, needsOperator) => {
      restart.replaceIfBegun(() => file.flush());
      logger.notice("All nodes have exited, bye bye...");
      if (status !== 0 && isWaitedFor) LineOutput.over(standardErrorFd).write(`vlot: ${lastWords}\n`);
      if (status !== 0 && options.supervisor === "systemd") notifySystemd(statusLine(lastWords));
      pidFile.remove();
      process.exit(needsOperator ? lastingExitStatus(status, options.supervisor) : status);
    },
  });
  const ports = nodes.map(({ port }) => port);
  const running =
    ports.length === 1
      ? `one node, on port ${ports[0]}`
      : `${ports.length} nodes, on ports ${ports[0]} to ${ports.at(-1)}`;
  logger.notice(`vlot ${vlotVersion} (${vlotCommit}) runs ${running}, process ${process.pid}`);
  for (const name of ["SIGINT", "SIGTERM"] as const)
    process.on(name, () => {
      logger.notice(`Received ${name}, forwarded to all nodes`);
      if (options.supervisor === "systemd") notifySystemd("STOPPING=1\n");
      restart.forbid();
      host.signal(name);
    });
  process.on("SIGHUP", () => {
    try {
      file.reopen();
    } catch (error) {
      logger.warning(`Could not reopen the log file: ${messageOf(error)}`);
    }
    startFiles.readAgain();
    if (reloadJoin(config, options.loadAgain, logger)) host.setJoin((at) => joinOf(config, at));
    host.signal("SIGHUP");
  });
  pidFile.write();
  host.start();
}

/** Throws ConfigError. */
export function plannedNodes(
  { argv, config }: Pick<SeveralOptions, "argv" | "config">,
  disk: SystemDisk,
): readonly PlannedNode[] {
  try {
    return planNodes(argv, config, disk);
  } catch (error) {
    if (!(error instanceof DiskError || error instanceof StorageError)) throw error;
    const status = error instanceof DiskError ? startExitStatus : foreignExitStatus;
    throw new ConfigError("BAD_FILE", explainedMessage(error, config.get("dir")), status, error);
  }
}
