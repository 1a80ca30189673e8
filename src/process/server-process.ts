// What the process of a node and that of a gateway have in common: the log, certificates, signals, the pid file, the supervisor, the HTTP
// ports, and the exit.

import type { LineLogger } from "../base/line-logger.ts";
import { limitGarbage } from "../base/command-garbage.ts";
import { checkWithinCommands } from "../server/metrics/young-garbage.ts";
import { reportCopiesTo } from "../values/pages/before-copy.ts";
import { MemoryBudget } from "../base/memory-budget.ts";
import { messageOf } from "../base/message-of.ts";
import { randomHex } from "../base/random.ts";
import { featureLevel, redisVersion, vlotCommit, vlotVersion } from "../base/version.ts";
import { ConfigError, startExitStatus } from "../config/config-error.ts";
import type { Config } from "../config/config.ts";
import { reloadJoin, reloadSecrets, takeJoin } from "../config/reload.ts";
import { holdLevel } from "../config/restart-state.ts";
import { startFiles } from "../config/start-files.ts";
import type { CommandTable } from "../engine/table.ts";
import type { HostLink } from "../host/host-link.ts";
import { BunNetwork } from "../peer/sockets/bun-network.ts";
import { platform } from "../platform/platform.ts";
import { systemClock } from "../platform/system-clock.ts";
import { systemRandom } from "../platform/system-random.ts";
import { ListenError } from "../server/bound-addresses.ts";
import { LineOutput } from "../server/log/line-output.ts";
import type { LogFile } from "../server/log/log-file.ts";
import { openLog } from "../server/log/process-log.ts";
import { StandardError } from "../server/log/standard-error.ts";
import { processMemory, returnFreeMemory, returnGarbage } from "../server/metrics/memory-usage.ts";
import { clientsFor, openFilesMax } from "../server/open-files.ts";
import { PidFile, pidFilePath } from "../server/pid-file.ts";
import type { RestartedProcess } from "../server/restart/node-restart.ts";
import { OwnExecutable } from "../server/restart/own-executable.ts";
import type { Server } from "../server/server.ts";
import { handleSignals, type Shutdown } from "../server/shutdown.ts";
import { isLasting, lastingExitStatus } from "../server/start-failure.ts";
import {
  notifySystemd,
  pauseForUpstart,
  type SupervisedStatus,
  Supervision,
  type Supervisor,
  supervisorVariables,
} from "../server/supervision.ts";
import type { GatewayAssemblyOptions } from "./gateway-assembly.ts";
import { CertificateError } from "../tls/certificate-files.ts";
import { Security, type SecurityOptions } from "../tls/security.ts";
import { HttpApi } from "../web/api/http-api.ts";
import type { WebPort } from "../web/web-port.ts";

export interface ServeOptions {
  /** The command line as the program received it. */
  readonly argv: readonly string[];
  readonly config: Config;
  /** Null without one. */
  readonly configFile: string | null;
  /** Reads all options as at the start, or throws ConfigError. */
  readonly loadAgain: () => Config;
  /** To be logged first. */
  readonly warnings: readonly string[];
  readonly supervisor: Supervisor | null;
  /** Who runs this node beside others; null for one by itself. */
  readonly host: HostLink | null;
  /** The option `dir` as the operator has given it. A hosted node's own directory may be a folder in it. */
  readonly rootDirectory: string;
  /** Told once the node listens; null for a process that was not sent into the background. */
  readonly listening: (() => void) | null;
}

const standardError = 2;

/** Exit statuses; docs/reference/cli.md#exit-statuses lists them. */
const okExitStatus = 0;
/** As the runtime ends a process after an error that nobody caught. */
const brokenExitStatus = 1;

/** What runs in the process. */
export interface Served {
  readonly server: Server;
  readonly shutdown: Shutdown;
  readonly commands: CommandTable;
  readonly status: () => SupervisedStatus;
  /** Null without `metrics-port`. Throws ListenError. */
  readonly openWebPort: () => WebPort | null;
  /** Called with an unexpected error, before the process exits. */
  readonly broken?: (error: unknown) => void;
}

/** Made first, so that all other parts can use its logger and its certificates. */
export class ServerProcess {
  readonly logger: LineLogger;
  readonly security: Security;
  readonly supervision: Supervision;
  /** This process, or its host. */
  readonly restarted: RestartedProcess;
  readonly #options: ServeOptions;
  readonly #config: Config;
  readonly #clock = systemClock;
  readonly #openFilesMax = openFilesMax();
  readonly #logFile: LogFile;
  readonly #standardError = new StandardError();
  readonly #pidFile: PidFile;
  readonly #memoryBudget: MemoryBudget;
  readonly #served: () => Served;
  #web: WebPort | null = null;
  #api: HttpApi | null = null;
  /** Set when a restart of this process begins. */
  #replaceProcess: (() => never) | null = null;

  /** `served` is not called before `begin`. */
  constructor(options: ServeOptions, served: () => Served) {
    const { config, listening, supervisor } = options;
    this.#options = options;
    this.#config = config;
    this.#served = served;
    const log = openLog({
      ...{ config, clock: this.#clock, standardError: this.#standardError },
      isInBackground: listening !== null,
    });
    this.#logFile = log.file;
    this.logger = log.logger;
    config.onChange("loglevel", (level) => {
      this.logger.level = level;
    });
    this.security = openSecurity({
      ...{ config, clock: this.#clock, logger: this.logger },
      renewed: () => this.#renewHttpPorts(),
    });
    this.#memoryBudget = new MemoryBudget({
      clock: this.#clock,
      gauge: platform,
      collectGarbage: (isUrgent) => (isUrgent ? returnGarbage() : processMemory.collect(true)),
      returnFreeMemory,
      limitGarbage,
      isOn: config.watch("oom-protection"),
    });
    checkWithinCommands(this.#memoryBudget);
    reportCopiesTo(this.#memoryBudget);
    this.#pidFile = new PidFile(pidFilePath(config, listening !== null), this.logger);
    this.supervision = new Supervision({
      supervisor,
      clock: this.#clock,
      logger: this.logger,
      status: () => served().status(),
      notify: options.host?.notify ?? notifySystemd,
      pause: pauseForUpstart,
    });
    const releaseLevel = holdLevel(config);
    options.host?.onRestart({ stop: () => this.#stopForRestart(), releaseLevel });
    this.restarted = options.host?.process ?? this.#ownProcess(releaseLevel);
  }

  #ownProcess(releaseLevel: () => void): RestartedProcess {
    const { argv, config, listening } = this.#options;
    const { logger } = this;
    const executable = new OwnExecutable({ argv, config, logger, isInBackground: listening !== null });
    return {
      id: randomHex(systemRandom(), 16),
      check: () => executable.check(),
      begin: (run) => {
        this.#replaceProcess = () => executable.replaceProcess(run, () => this.#logFile.flush());
        this.#stopForRestart();
      },
      finish: releaseLevel,
    };
  }

  #stopForRestart(): void {
    this.#served().shutdown.start({
      reason: "Restart requested",
      now: false,
      aborted: null,
      isRestart: true,
    });
  }

  /** What both compositions take of the machine. */
  get services(): Omit<GatewayAssemblyOptions, "events"> {
    return {
      config: this.#config,
      configFile: this.#options.configFile,
      clock: this.#clock,
      logger: this.logger,
      random: systemRandom(),
      security: this.security,
      network: new BunNetwork(this.#clock, undefined, () => this.security.exitFor("link")),
      featureLevel,
      memoryBudget: this.#memoryBudget,
      clientsPossible: clientsFor(this.#openFilesMax),
      mappedFiles: { release: platform.releaseMappedFiles, keepProgram: platform.keepProgramInMemory },
      isHttpInUse: () => this.#api?.isInUse === true,
      lostLogLines: () => this.#logFile.lostLines,
      supervisor: this.#options.supervisor ?? "no",
    };
  }

  /** Logs the start, and handles signals and unexpected errors from now on. */
  begin(): void {
    const { logger } = this;
    process.on("uncaughtException", this.#endBroken);
    process.on("unhandledRejection", this.#endBroken);
    logger.notice(
      `vlot ${vlotVersion} (${vlotCommit}), speaks Redis ${redisVersion}, process ${process.pid}`,
    );
    for (const warning of this.#options.warnings) logger.warning(warning);
    this.security.begin();
    this.#warnOfFewFiles();
    this.#warnOfNoSupervisor();
    handleSignals({
      logger,
      shutdown: this.#served().shutdown,
      hangUp: () => {
        this.#reopenLog();
        this.#reloadOptions();
        this.security.reload();
      },
      exit: (status) => this.exit(status),
    });
    this.#options.host?.onJoin((text) => takeJoin(this.#config, text, logger));
    this.#options.host?.onGone(() =>
      this.#served().shutdown.start({ reason: "The host process is gone", now: false, aborted: null }),
    );
  }

  /** Opens all ports, or ends the process. */
  listen(): void {
    try {
      this.#served().server.listen();
      this.#web = this.#served().openWebPort();
      this.#openApi();
    } catch (error) {
      if (!(error instanceof ListenError)) throw error;
      this.failToStart(error, error.message, startExitStatus);
    }
  }

  failToStart(error: Error, message: string, status: number): never {
    const { rootDirectory, supervisor } = this.#options;
    this.logger.warning(message);
    if (this.#config.get("logfile") !== "" || this.#options.listening !== null)
      LineOutput.over(standardError).write(`vlot: ${message}\n`);
    this.supervision.end(message);
    process.exit(isLasting(error, rootDirectory) ? lastingExitStatus(status, supervisor) : status);
  }

  /** Tells the log, the starter and the supervisor that the process serves. `rest` ends the line in the log. */
  started(rest: string): void {
    this.#pidFile.write();
    const unixSocket = this.#config.get("unixsocket");
    const { port, tlsPort } = this.#served().server;
    const places = [
      ...(port === tlsPort ? [] : [`on port ${port}`]),
      ...(tlsPort === 0 ? [] : [`by TLS on port ${tlsPort}`]),
      ...(unixSocket === "" ? [] : [`at ${unixSocket}`]),
    ];
    this.logger.notice(`Ready to accept connections ${places.join(" and ")}; ${rest}`);
    this.#releaseStarter();
    this.supervision.begin();
  }

  #openApi(): void {
    const config = this.#config;
    const port = config.get("http-port");
    if (port === 0) return;
    const isEncrypted = config.get("tls-port") !== 0;
    this.#api = new HttpApi({
      bind: config.get("bind"),
      port,
      clock: this.#clock,
      logger: this.logger,
      server: this.#served().server,
      table: this.#served().commands,
      isShuttingDown: () => this.#served().shutdown.isUnderWay,
      https: () => (isEncrypted ? this.security.https : null),
    });
    this.logger.notice(`The HTTP API is on port ${port}, by ${this.#api.listener.protocol}`);
  }

  /** Clients have no other way in than by TLS. */
  get isEncryptedOnly(): boolean {
    return this.#config.get("port") === 0 && this.#config.get("tls-port") !== 0;
  }

  #renewHttpPorts(): void {
    for (const listener of [this.#web?.listener, this.#api?.listener]) {
      try {
        listener?.renew();
      } catch (error) {
        if (!(error instanceof ListenError)) throw error;
        this.logger.warning(`Could not reopen an HTTPS port with the new TLS settings: ${error.message}`);
      }
    }
  }

  /** Lets the parent process of a daemon exit. */
  #releaseStarter(): void {
    const { listening } = this.#options;
    if (listening === null) return;
    this.#standardError.leave();
    listening();
  }

  #warnOfFewFiles(): void {
    const wanted = this.#config.get("maxclients");
    const possible = clientsFor(this.#openFilesMax);
    if (wanted <= possible) return;
    this.logger.warning(
      `The limit on open files (ulimit -n) is ${this.#openFilesMax}: maxclients is ${wanted}, but only ${possible} clients can connect. Raise the limit`,
    );
  }

  #warnOfNoSupervisor(): void {
    const supervised = this.#config.get("supervised");
    if (this.#options.supervisor !== null || supervised === "no" || supervised === "auto") return;
    this.logger.warning(
      `supervised ${supervised} has no effect: ${supervisorVariables[supervised]} is not in the environment`,
    );
  }

  /** A hosted node has no configuration file, and gets `join` from its host. */
  #reloadOptions(): void {
    const { config, configFile, loadAgain } = this.#options;
    startFiles.readAgain();
    reloadSecrets(config, startFiles, this.logger);
    if (configFile !== null) reloadJoin(config, loadAgain, this.logger);
  }

  /** If the file cannot be reopened, logging continues in the open one. */
  #reopenLog(): void {
    try {
      this.#logFile.reopen();
    } catch (error) {
      this.logger.warning(`Could not reopen the log file: ${messageOf(error)}`);
    }
  }

  /** An error that nobody expected. The runtime would tell it to standard error, and wait for whoever reads that. */
  readonly #endBroken = (error: unknown): never => {
    this.logStacks(error);
    this.#served().broken?.(error);
    return this.exit(brokenExitStatus, "Unexpected error; see the log");
  };

  logStacks(error: unknown): void {
    for (let cause = error; cause !== undefined; cause = cause instanceof Error ? cause.cause : undefined) {
      const text = (cause instanceof Error ? cause.stack : undefined) ?? messageOf(cause);
      for (const line of text.split("\n")) this.logger.warning(line);
    }
  }

  exitAfterResponses(): void {
    const { shutdown } = this.#served();
    const exit = (): never => {
      if (shutdown.isRestart) this.#replaceProcess?.();
      return this.exit(okExitStatus);
    };
    // A SIGTERM that has arrived while the files were closed is handled first, or the next process would never see it.
    const end = (): void => void (shutdown.isRestart ? this.#clock.after(1, exit) : exit());
    if (this.#api === null) end();
    else this.#api.stop(end);
  }

  /** `failure` is as in `Supervision.end`. */
  exit(status: number, failure: string | null = null): never {
    this.supervision.end(failure);
    this.#pidFile.remove();
    process.exit(status);
  }
}

/** Reads the certificate, or throws ConfigError. */
export function openSecurity(options: SecurityOptions): Security {
  try {
    return new Security(options);
  } catch (error) {
    if (!(error instanceof CertificateError)) throw error;
    throw new ConfigError("BAD_FILE", error.message, startExitStatus, error);
  }
}
