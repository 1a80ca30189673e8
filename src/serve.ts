// The process that serves clients as a node of a cluster. Everything that touches the machine (clock, disk, network,
// chance, signals, files of its own) is made here and handed in; how the parts belong together is in serving-node.ts.

import { totalmem } from "node:os";
import { ArchiveError } from "./archive/archive-error.ts";
import { archiveSettingsOf, openArchive } from "./archive/open-archive.ts";
import type { Archive } from "./archive/shard-archive.ts";
import { StoreError } from "./object-store/object-store.ts";
import type { LineLogger } from "./base/line-logger.ts";
import { featureLevel, redisVersion, vlotCommit, vlotVersion } from "./base/version.ts";
import { messageOf } from "./base/message-of.ts";
import { allCommands } from "./commands/all-commands.ts";
import { CommandTable } from "./engine/table.ts";
import type { Config } from "./config/config.ts";
import {
  commandExitStatus,
  ConfigError,
  damagedExitStatus,
  diskExitStatus,
  foreignExitStatus,
  startExitStatus,
} from "./config/config-error.ts";
import type { HostLink } from "./host/host-link.ts";
import { addressSpaceWarning, demandExecutableMemory } from "./node/executable-memory.ts";
import { advertisedAddress } from "./node/membership/advertised-address.ts";
import { CommandFailure } from "./node/replica/command-failure.ts";
import { systemClock } from "./platform/system-clock.ts";
import { fillRandom, systemRandom } from "./platform/system-random.ts";
import { BunNetwork } from "./peer/sockets/bun-network.ts";
import { HeartbeatThread } from "./peer/heartbeats/heartbeat-thread.ts";
import { platform } from "./platform/platform.ts";
import { ListenError } from "./server/bound-addresses.ts";
import { InnerNetwork } from "./server/client/inner-network.ts";
import { LineOutput } from "./server/log/line-output.ts";
import type { LogFile } from "./server/log/log-file.ts";
import { openLog } from "./server/log/process-log.ts";
import { LargestKeys } from "./server/metrics/largest-keys.ts";
import { clientsFor, openFilesMax } from "./server/open-files.ts";
import { PidFile, pidFilePath } from "./server/pid-file.ts";
import { handleSignals } from "./server/shutdown.ts";
import { StandardError } from "./server/log/standard-error.ts";
import { Supervision, type Supervisor, supervisorVariables } from "./server/supervision.ts";
import { HttpApi } from "./web/api/http-api.ts";
import { openWebPort } from "./web/operators.ts";
import type { WebPort } from "./web/web-port.ts";
import { ServingNode } from "./serving-node.ts";
import { nodeName } from "./storage/data-directory.ts";
import { deletionBehind } from "./storage/disk/deleted-file.ts";
import { DiskError } from "./storage/disk/disk.ts";
import { explainedMessage } from "./storage/disk/explanation.ts";
import { permissionProblemIn } from "./storage/disk/permissions.ts";
import { removeAbandonedScratchFolders } from "./storage/disk/scratch-folder.ts";
import { isDamage, isForeign, StorageError } from "./storage/errors.ts";
import { ApplyMarkerFile } from "./storage/notes/apply-marker.ts";
import { SystemDisk } from "./storage/disk/system-disk.ts";
import { CertificateError } from "./tls/certificate-files.ts";
import { Security, type SecurityOptions } from "./tls/security.ts";
import { IndexMarkerFile } from "./storage/notes/index-marker.ts";

export interface ServeOptions {
  readonly config: Config;
  /** Null without one. */
  readonly configFile: string | null;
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

/** Exit statuses; docs/operations.md lists them. */
const okExitStatus = 0;
/** As the runtime ends a process after an error that nobody caught. */
const brokenExitStatus = 1;

/** Starts the server; returns when it runs. Ends the process when it cannot start. */
export function serve(options: ServeOptions): void {
  demandExecutableMemory();
  new ServingProcess(options).start();
}

/** The parts of the process, which know each other only through what is handed to them here. */
class ServingProcess {
  readonly #options: ServeOptions;
  readonly #config: Config;
  readonly #clock = systemClock;
  readonly #openFilesMax = openFilesMax();
  readonly #logFile: LogFile;
  readonly #standardError = new StandardError();
  readonly #logger: LineLogger;
  readonly #security: Security;
  readonly #pidFile: PidFile;
  readonly #serving: ServingNode;
  readonly #supervision: Supervision;
  readonly #commands = new CommandTable(allCommands);
  #web: WebPort | null = null;
  #api: HttpApi | null = null;

  constructor(options: ServeOptions) {
    const { config, listening, supervisor } = options;
    this.#options = options;
    this.#config = config;
    const log = openLog({
      ...{ config, clock: this.#clock, standardError: this.#standardError },
      isInBackground: listening !== null,
    });
    this.#logFile = log.file;
    this.#logger = log.logger;
    config.onChange("loglevel", (level) => {
      this.#logger.level = level;
    });
    this.#security = openSecurity({
      ...{ config, clock: this.#clock, logger: this.#logger },
      renewed: () => this.#renewHttpPorts(),
    });
    this.#pidFile = new PidFile(pidFilePath(config, listening !== null), this.#logger);
    this.#serving = this.#makeServing();
    this.#supervision = new Supervision({
      supervisor,
      clock: this.#clock,
      logger: this.#logger,
      status: () => this.#serving.node.raftStatus(),
      notify:
        options.host?.notify ?? ((text) => platform.sendDatagram(process.env["NOTIFY_SOCKET"] ?? "", text)),
      pause: () => process.kill(process.pid, "SIGSTOP"),
    });
  }

  start(): void {
    const logger = this.#logger;
    process.on("uncaughtException", this.#endBroken);
    process.on("unhandledRejection", this.#endBroken);
    logger.notice(
      `vlot ${vlotVersion} (${vlotCommit}), speaks Redis ${redisVersion}, process ${process.pid}`,
    );
    for (const warning of this.#options.warnings) logger.warning(warning);
    this.#security.begin();
    this.#warnOfFewFiles();
    const addressSpace = addressSpaceWarning();
    if (addressSpace !== null) logger.warning(addressSpace);
    this.#warnOfNoSupervisor();
    for (const folder of removeAbandonedScratchFolders(this.#options.rootDirectory))
      logger.notice(`Removed ${folder}, the temporary folder of a vlot command that was killed`);
    handleSignals({
      logger,
      shutdown: this.#serving.shutdown,
      hangUp: () => {
        this.#reopenLog();
        this.#security.reload();
      },
      exit: (status) => this.#exit(status),
    });
    this.#options.host?.onGone(() =>
      this.#serving.shutdown.start({ reason: "The host process is gone", now: false, aborted: null }),
    );
    try {
      this.#serving.server.listen();
      this.#openWebPort();
      this.#openApi();
    } catch (error) {
      if (!(error instanceof ListenError)) throw error;
      this.#failToStart(error);
    }
    this.#serving.node.life.start((error) => (error === null ? this.#started() : this.#failToStart(error)));
  }

  #failToStart(error: Error): never {
    const message = explainedMessage(error, this.#options.rootDirectory);
    this.#logger.warning(message);
    if (this.#config.get("logfile") !== "" || this.#options.listening !== null)
      LineOutput.over(standardError).write(`vlot: ${message}\n`);
    process.exit(isWrongPath(error) ? startExitStatus : statusOf(error));
  }

  #started(): void {
    this.#warnOfDeniedFiles();
    this.#pidFile.write();
    const unixSocket = this.#config.get("unixsocket");
    const { port, tlsPort } = this.#serving.server;
    const places = [
      ...(port === tlsPort ? [] : [`on port ${port}`]),
      ...(tlsPort === 0 ? [] : [`by TLS on port ${tlsPort}`]),
      ...(unixSocket === "" ? [] : [`at ${unixSocket}`]),
    ];
    this.#logger.notice(
      `Ready to accept connections ${places.join(" and ")}; data is in ${this.#config.get("dir")}`,
    );
    this.#releaseStarter();
    this.#supervision.begin();
  }

  #openWebPort(): void {
    const { server, node } = this.#serving;
    const clock = this.#clock;
    this.#web = openWebPort({
      config: this.#config,
      logger: this.#logger,
      ...{ clock, server, node },
      network: new BunNetwork(clock, undefined, () => this.#security.exit),
      within: (from) => new InnerNetwork({ clock, adopt: (socket) => server.adopt(socket), from }),
      here: () => node.slots().find(({ myself }) => myself) ?? { host: "127.0.0.1", port: server.port },
      largestKeys: new LargestKeys(clock, () => node.keyspace),
      https: () => (this.#isEncryptedOnly ? this.#security.https : null),
      isShuttingDown: () => this.#serving.shutdown.isUnderWay,
      needsCertificate: () => this.#isEncryptedOnly && !this.#security.isWelcome(false, false),
      certificateExpiresInSeconds: () => this.#security.expiresInSeconds,
    });
    if (this.#web === null) return;
    const { protocol, port } = this.#web.listener;
    this.#logger.notice(`The console, metrics and health are on port ${port}, by ${protocol}`);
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
      logger: this.#logger,
      server: this.#serving.server,
      table: this.#commands,
      isShuttingDown: () => this.#serving.shutdown.isUnderWay,
      https: () => (isEncrypted ? this.#security.https : null),
    });
    this.#logger.notice(`The HTTP API is on port ${port}, by ${this.#api.listener.protocol}`);
  }

  /** Clients have no other way in than by TLS. */
  get #isEncryptedOnly(): boolean {
    return this.#config.get("port") === 0 && this.#config.get("tls-port") !== 0;
  }

  #renewHttpPorts(): void {
    for (const listener of [this.#web?.listener, this.#api?.listener]) {
      try {
        listener?.renew();
      } catch (error) {
        if (!(error instanceof ListenError)) throw error;
        this.#logger.warning(`Could not reopen an HTTPS port with the new TLS settings: ${error.message}`);
      }
    }
  }

  /** Whoever has sent this process into the background goes on. */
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
    this.#logger.warning(
      `The limit on open files (ulimit -n) is ${this.#openFilesMax}: maxclients is ${wanted}, but only ${possible} clients can connect. Raise the limit`,
    );
  }

  /** The start does not open every file, and creates none in most directories. */
  #warnOfDeniedFiles(): void {
    const problem = permissionProblemIn(this.#config.get("dir"), nodeName, this.#options.rootDirectory);
    if (problem !== null)
      this.#logger.warning(`Access is denied to a path that this node may need later: ${problem}`);
  }

  #warnOfNoSupervisor(): void {
    const supervised = this.#config.get("supervised");
    if (this.#options.supervisor !== null || supervised === "no" || supervised === "auto") return;
    this.#logger.warning(
      `supervised ${supervised} has no effect: ${supervisorVariables[supervised]} is not in the environment`,
    );
  }

  /** The file that is open goes on being written to when it cannot be opened anew. */
  #reopenLog(): void {
    try {
      this.#logFile.reopen();
    } catch (error) {
      this.#logger.warning(`Could not reopen the log file: ${messageOf(error)}`);
    }
  }

  #makeServing(): ServingNode {
    const disk = new SystemDisk();
    const directory = this.#config.get("dir");
    const bootId = platform.bootId(systemClock.wallMs());
    return new ServingNode({
      config: this.#config,
      configFile: this.#options.configFile,
      clock: this.#clock,
      logger: this.#logger,
      random: systemRandom(),
      security: this.#security,
      network: new BunNetwork(this.#clock, undefined, () => this.#security.exit),
      heartbeats: this.#makeHeartbeats(),
      disk,
      directory,
      applyMarker: new ApplyMarkerFile(disk, directory, bootId),
      indexMarker: new IndexMarkerFile(disk, directory, bootId),
      machineBytes: Math.min(totalmem(), platform.memoryLimitBytes() ?? Infinity),
      commands: this.#commands,
      featureLevel,
      siblings: this.#options.host?.siblings,
      archive: archiveOf(this.#config),
      firstSlots: this.#options.host?.firstSlots,
      clientsPossible: clientsFor(this.#openFilesMax),
      mappedFiles: { release: platform.releaseMappedFiles, keepProgram: platform.keepProgramInMemory },
      isHttpInUse: () => this.#api?.isInUse === true,
      lostLogLines: () => this.#logFile.lostLines,
      supervisor: this.#options.supervisor ?? "no",
      advertised: (before) => {
        const { port, bound } = this.#serving.server;
        const address = advertisedAddress(this.#config, port, before, { bound });
        if (before !== null) this.#security.ownHost = address.host;
        return address;
      },
      events: {
        changed: () => {
          this.#logger.role = this.#serving.node.leading ? "M" : "S";
          this.#supervision.changed();
        },
        left: () => this.#exitAfterResponses(),
        ended: () => this.#exitAfterResponses(),
        failed: (error) => this.#endFailed(error),
      },
    });
  }

  #endFailed(error: Error): never {
    this.#endIfDeleted(error);
    this.#logger.warning(`Exiting immediately: ${explainedMessage(error, this.#options.rootDirectory)}`);
    if (error instanceof CommandFailure) this.#logStacks(error.cause);
    // Supervisors do not restart a node after the status for corrupt files.
    const isRepairable = isDamage(error) && this.#serving.node.life.isRepairedByRestart;
    this.#exit(isRepairable ? diskExitStatus : statusOf(error));
  }

  /** Any disk operation may be the first to meet a deleted data directory, and its own error would not tell the operator what to do. */
  #endIfDeleted(error: unknown): void {
    if (!(error instanceof DiskError || error instanceof StorageError)) return;
    const place = { disk: new SystemDisk(), directory: this.#config.get("dir") };
    const deletion = deletionBehind(error, place, this.#serving.node.life.requiredPaths);
    if (deletion === null) return;
    if (deletion !== error) this.#logger.warning(`A disk operation has failed: ${error.message}`);
    this.#logger.warning(`Exiting immediately: ${deletion.message}`);
    this.#exit(diskExitStatus);
  }

  #makeHeartbeats(): HeartbeatThread {
    const heartbeats = new HeartbeatThread({
      start: (memory) => this.#startHeartbeats(memory),
      encryption: () => this.#security.exitRequest,
    });
    this.#security.onChange = () => heartbeats.encryptionChanged();
    return heartbeats;
  }

  /** Without it the node serves as well, but while it is busy nobody hears of it. */
  #startHeartbeats(memory: SharedArrayBuffer): Worker {
    // Found beside this file, in the executable too (build.ts).
    const worker = new Worker(new URL("./heartbeat-worker.ts", import.meta.url));
    worker.onerror = ({ message }) => this.#logger.warning(`The heartbeat thread has exited: ${message}`);
    worker.onmessage = ({ data }: MessageEvent<unknown>) => this.#logger.notice(String(data));
    worker.postMessage(memory);
    worker.unref();
    return worker;
  }

  /** An error that nobody expected. The runtime would tell it to standard error, and wait for whoever reads that. */
  readonly #endBroken = (error: unknown): never => {
    this.#logStacks(error);
    this.#endIfDeleted(error);
    return this.#exit(brokenExitStatus);
  };

  #logStacks(error: unknown): void {
    for (let cause = error; cause !== undefined; cause = cause instanceof Error ? cause.cause : undefined) {
      const text = (cause instanceof Error ? cause.stack : undefined) ?? messageOf(cause);
      for (const line of text.split("\n")) this.#logger.warning(line);
    }
  }

  #exitAfterResponses(): void {
    if (this.#api === null) this.#exit(okExitStatus);
    this.#api.stop(() => this.#exit(okExitStatus));
  }

  #exit(status: number): never {
    this.#supervision.end();
    this.#pidFile.remove();
    process.exit(status);
  }
}

/** Whether no directory can be there, or not for this user: a mistake in `dir` rather than a failing disk. */
function isWrongPath(error: Error): boolean {
  return (
    error instanceof DiskError &&
    ["EACCES", "EEXIST", "ELOOP", "ENAMETOOLONG", "ENOENT", "ENOTDIR", "EPERM", "EROFS"].includes(error.code)
  );
}

function statusOf(error: Error): number {
  if (error instanceof CommandFailure) return commandExitStatus;
  if (error instanceof DiskError) return diskExitStatus;
  if (!(error instanceof StorageError)) return startExitStatus;
  return isForeign(error) ? foreignExitStatus : damagedExitStatus;
}

/** Reads the certificate, or throws ConfigError. */
/** Throws ConfigError. */
function archiveOf(config: Config): Archive | undefined {
  if (config.get("archive-url") === "") return undefined;
  try {
    return openArchive(archiveSettingsOf(config, process.env), fillRandom);
  } catch (error) {
    if (!(error instanceof ArchiveError || error instanceof StoreError)) throw error;
    throw new ConfigError("BAD_FILE", error.message, startExitStatus);
  }
}

function openSecurity(options: SecurityOptions): Security {
  try {
    return new Security(options);
  } catch (error) {
    if (!(error instanceof CertificateError)) throw error;
    throw new ConfigError("BAD_FILE", error.message, startExitStatus);
  }
}
