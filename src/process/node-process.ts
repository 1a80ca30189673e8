// The process that serves clients as a node of a cluster. Everything that touches the machine (clock, disk, network,
// chance, signals, files of its own) is made here or in server-process.ts,
// and handed in; how the parts belong together is in node-assembly.ts.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { ArchiveError } from "../archive/archive-error.ts";
import { archiveAccessOf, archiveSettingsOf, openArchive } from "../archive/open-archive.ts";
import type { Archive } from "../archive/shard-archive.ts";
import type { LineLogger } from "../base/line-logger.ts";
import { messageOf } from "../base/message-of.ts";
import { allCommands } from "../commands/all-commands.ts";
import {
  commandExitStatus,
  ConfigError,
  damagedExitStatus,
  diskExitStatus,
  foreignExitStatus,
  startExitStatus,
} from "../config/config-error.ts";
import type { Config } from "../config/config.ts";
import { copiedNotice } from "../config/apply-copied.ts";
import type { RestartStatus } from "../engine/ports/restart-port.ts";
import { CommandTable } from "../engine/table.ts";
import { addressSpaceWarning, demandExecutableMemory } from "../config/executable-memory.ts";
import { isFirstNode } from "../host/plan.ts";
import { advertisedAddress, announceableHosts } from "../node/membership/advertised-address.ts";
import { CommandFailure } from "../state-machine/command-failure.ts";
import { StoreError } from "../object-store/object-store.ts";
import { HeartbeatThread } from "../peer/heartbeats/heartbeat-thread.ts";
import { BunNetwork } from "../peer/sockets/bun-network.ts";
import { machineBytes, platform } from "../platform/platform.ts";
import { systemClock } from "../platform/system-clock.ts";
import { fillRandom } from "../platform/system-random.ts";
import { type ServeOptions, ServerProcess } from "./server-process.ts";
import { AutoInitMark } from "../server/auto-init-mark.ts";
import { InnerNetwork } from "../server/client/inner-network.ts";
import { LargestKeys } from "../server/metrics/largest-keys.ts";
import { NodeRestart } from "../server/restart/node-restart.ts";
import { supervisedStatusOf } from "../server/supervised-status.ts";
import type { SupervisedStatus } from "../server/supervision.ts";
import { NodeAssembly } from "./node-assembly.ts";
import { OptionCopier } from "../setup/option-copier.ts";
import { nodeName } from "../storage/data-directory.ts";
import { deletionBehind } from "../storage/disk/deleted-file.ts";
import { DiskError } from "../storage/disk/disk.ts";
import { explainedMessage } from "../storage/disk/explanation.ts";
import { permissionProblemIn } from "../storage/disk/permissions.ts";
import { removeAbandonedScratchFolders } from "../storage/disk/scratch-folder.ts";
import { SystemDisk } from "../storage/disk/system-disk.ts";
import { isDamage, isForeign, StorageError } from "../storage/errors.ts";
import { ApplyMarkerFile } from "../storage/notes/apply-marker.ts";
import { IndexMarkerFile } from "../storage/notes/index-marker.ts";
import { Security } from "../tls/security.ts";
import { readiness } from "../web/health.ts";
import { openWebPort } from "../web/operators.ts";
import { heartbeatProgram } from "../threads.ts";
import type { WebPort } from "../web/web-port.ts";

/** Starts the server; returns when it runs. Ends the process when it cannot start. */
export function serve(options: ServeOptions): void {
  demandExecutableMemory();
  new NodeProcess(options).start();
}

/** The parts of the process, which know each other only through what is handed to them here. */
class NodeProcess {
  readonly #options: ServeOptions;
  readonly #config: Config;
  readonly #clock = systemClock;
  readonly #process: ServerProcess;
  readonly #logger: LineLogger;
  readonly #security: Security;
  readonly #autoInitMark: AutoInitMark;
  readonly #serving: NodeAssembly;
  readonly #commands = new CommandTable(allCommands);

  constructor(options: ServeOptions) {
    this.#options = options;
    this.#config = options.config;
    this.#process = new ServerProcess(options, () => ({
      server: this.#serving.server,
      shutdown: this.#serving.shutdown,
      commands: this.#commands,
      status: () => this.#supervisedStatus(),
      openWebPort: () => this.#openWebPort(),
      broken: (error) => this.#endIfDeleted(error),
    }));
    this.#logger = this.#process.logger;
    this.#security = this.#process.security;
    this.#autoInitMark = new AutoInitMark(this.#config, this.#logger);
    this.#autoInitMark.check(existsSync(join(this.#config.get("dir"), nodeName)), options.rootDirectory);
    this.#serving = this.#makeServing();
  }

  start(): void {
    const logger = this.#logger;
    this.#process.begin();
    const copied = copiedNotice(this.#config);
    if (copied !== null) logger.notice(copied);
    const addressSpace = addressSpaceWarning();
    if (addressSpace !== null) logger.warning(addressSpace);
    for (const folder of removeAbandonedScratchFolders(this.#options.rootDirectory))
      logger.notice(`Removed ${folder}, the temporary folder of a vlot command that was killed`);
    this.#process.listen();
    this.#serving.node.life.start((error) => (error === null ? this.#started() : this.#failToStart(error)));
    // Opening a long log can take longer than systemd's timeout. A host extends that itself.
    if (this.#options.supervisor === "systemd") this.#process.supervision.begin();
  }

  #supervisedStatus(): SupervisedStatus {
    const { node } = this.#serving;
    const isReadingFiles = node.life.opening !== null || node.life.member?.isReplaying === true;
    return supervisedStatusOf({ ...node.raftStatus(), isReadingFiles }, this.#config);
  }

  #restartPhase(): Pick<RestartStatus, "phase" | "text"> {
    const { node, shutdown } = this.#serving;
    if (shutdown.isUnderWay) return { phase: "stopping", text: "shutting down" };
    const { serves, text, wait } = this.#supervisedStatus();
    if (!serves) return { phase: wait === undefined ? "loading" : "unready", text };
    const verdict = readiness(node, this.#config.get("follower-mode"));
    return { phase: verdict.isWell ? "ready" : "unready", text: verdict.text };
  }

  #failToStart(error: Error): never {
    const message = explainedMessage(error, this.#options.rootDirectory);
    return this.#process.failToStart(error, message, isWrongPath(error) ? startExitStatus : statusOf(error));
  }

  #started(): void {
    this.#warnOfDeniedFiles();
    this.#process.started(`data is in ${this.#config.get("dir")}`);
  }

  #openWebPort(): WebPort | null {
    const { server, node } = this.#serving;
    const clock = this.#clock;
    const web = openWebPort({
      config: this.#config,
      logger: this.#logger,
      ...{ clock, server, node },
      network: new BunNetwork(clock, undefined, () => this.#security.exitFor("user")),
      within: (from) => new InnerNetwork({ clock, adopt: (socket) => server.adopt(socket), from }),
      here: () => node.slots().find(({ myself }) => myself) ?? { host: "127.0.0.1", port: server.port },
      largestKeys: new LargestKeys(clock, () => node.keyspace),
      https: () => (this.#process.isEncryptedOnly ? this.#security.https : null),
      isShuttingDown: () => this.#serving.shutdown.isUnderWay,
      needsCertificate: () => this.#security.needsCertificate,
      certificateExpiresInSeconds: () => this.#security.expiresInSeconds,
    });
    if (web === null) return null;
    const { protocol, port } = web.listener;
    this.#logger.notice(`The console, metrics and health are on port ${port}, by ${protocol}`);
    return web;
  }

  /** The start does not open every file, and creates none in most directories. */
  #warnOfDeniedFiles(): void {
    const problem = permissionProblemIn(this.#config.get("dir"), nodeName, this.#options.rootDirectory);
    if (problem !== null)
      this.#logger.warning(`Access is denied to a path that this node may need later: ${problem}`);
  }

  #makeServing(): NodeAssembly {
    const disk = new SystemDisk();
    const directory = this.#config.get("dir");
    const bootId = platform.bootId(systemClock.wallMs());
    const { services } = this.#process;
    return new NodeAssembly({
      ...services,
      heartbeats: this.#makeHeartbeats(),
      restart: new NodeRestart({
        process: this.#process.restarted,
        logger: this.#logger,
        node: () => {
          const { node, server } = this.#serving;
          return {
            config: this.#config,
            security: this.#security,
            network: services.network,
            life: node.life,
            access: server.access,
            port: server.port,
          };
        },
        loadAgain: this.#options.loadAgain,
        phase: () => this.#restartPhase(),
      }),
      disk,
      directory,
      applyMarker: new ApplyMarkerFile(disk, directory, bootId),
      indexMarker: new IndexMarkerFile(disk, directory, bootId),
      machineBytes: machineBytes(),
      commands: this.#commands,
      outsideNetwork: new BunNetwork(this.#clock, undefined, () => this.#security.exitFor("outside")),
      siblings: this.#options.host?.siblings,
      archive: archiveOf(this.#config),
      archiveAccess: (done) => void this.#archiveAccess().then(done),
      copier: this.#makeCopier(),
      firstSlots: this.#options.host?.firstSlots,
      announceableHosts: () =>
        announceableHosts(this.#config, { bound: this.#serving.server.bound }).filter((host) =>
          this.#security.isValidFor(host),
        ),
      advertised: (before) => {
        const { port, bound } = this.#serving.server;
        const address = advertisedAddress(this.#config, port, before, { bound });
        if (before !== null) this.#security.ownHost = address.host;
        return address;
      },
      events: {
        changed: () => {
          this.#logger.role = this.#serving.node.leading ? "M" : "S";
          this.#autoInitMark.update(this.#serving.node.life.member?.members.length ?? 0);
          this.#process.supervision.changed();
        },
        left: () => this.#process.exitAfterResponses(),
        ended: () => this.#process.exitAfterResponses(),
        failed: (error) => this.#endFailed(error),
      },
    });
  }

  /** The first node of a host copies for all. */
  #makeCopier(): OptionCopier | undefined {
    const { host } = this.#options;
    if (host !== null && !isFirstNode(this.#config.get("dir"))) return undefined;
    const { restarted, services } = this.#process;
    return new OptionCopier({ ...this.#options, ...services, restarted, isHosted: host !== null });
  }

  async #archiveAccess(): Promise<string> {
    if (this.#config.get("archive-url") === "") return "";
    try {
      return JSON.stringify(await archiveAccessOf(archiveSettingsOf(this.#config, process.env)));
    } catch (error) {
      this.#logger.warning(`Cannot give the settings of the archive to a new node: ${messageOf(error)}`);
      return "";
    }
  }

  #endFailed(error: Error): never {
    this.#endIfDeleted(error);
    const message = explainedMessage(error, this.#options.rootDirectory);
    this.#logger.warning(`Exiting immediately: ${message}`);
    if (error instanceof CommandFailure) this.#process.logStacks(error.cause);
    // Supervisors do not restart a node after the status for corrupt files.
    const isRepairable = isDamage(error) && this.#serving.node.life.isRepairedByRestart;
    // The message of a failed command names its key.
    const reason = error instanceof CommandFailure ? "Failed to apply a command; see the log" : message;
    return this.#process.exit(isRepairable ? diskExitStatus : statusOf(error), reason);
  }

  /** Any disk operation may be the first to meet a deleted data directory, and its own error would not tell the operator what to do. */
  #endIfDeleted(error: unknown): void {
    if (!(error instanceof DiskError || error instanceof StorageError)) return;
    const place = { disk: new SystemDisk(), directory: this.#config.get("dir") };
    const deletion = deletionBehind(error, place, this.#serving.node.life.requiredPaths);
    if (deletion === null) return;
    if (deletion !== error) this.#logger.warning(`A disk operation has failed: ${error.message}`);
    this.#logger.warning(`Exiting immediately: ${deletion.message}`);
    this.#process.exit(diskExitStatus, deletion.message);
  }

  #makeHeartbeats(): HeartbeatThread {
    const heartbeats = new HeartbeatThread({
      start: (memory) => this.#startHeartbeats(memory),
      encryption: () => this.#security.linkSteps,
    });
    this.#security.onChange = () => heartbeats.encryptionChanged();
    return heartbeats;
  }

  /** Without it the node serves as well, but while it is busy nobody hears of it. */
  #startHeartbeats(memory: SharedArrayBuffer): Worker {
    const worker = new Worker(heartbeatProgram);
    worker.onerror = ({ message }) => this.#logger.warning(`The heartbeat thread has exited: ${message}`);
    worker.onmessage = ({ data }: MessageEvent<unknown>) => this.#logger.notice(String(data));
    worker.postMessage(memory);
    worker.unref();
    return worker;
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

/** Throws ConfigError. */
export function archiveOf(config: Config): Archive | undefined {
  if (config.get("archive-url") === "") return undefined;
  try {
    return openArchive(archiveSettingsOf(config, process.env), fillRandom);
  } catch (error) {
    if (!(error instanceof ArchiveError || error instanceof StoreError)) throw error;
    throw new ConfigError("BAD_FILE", error.message, startExitStatus, error);
  }
}
