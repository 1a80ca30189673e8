// The program: reads the command line and does what it asks for. `process/node-process.ts` puts the server together.

import type { Environment } from "./base/environment.ts";
import { vlotCommit, vlotVersion } from "./base/version.ts";
import { checkInstall, checkInstallCommand } from "./check-install.ts";
import { checkRestart } from "./check-restart.ts";
import { archive } from "./cli/archive/archive-command.ts";
import { log } from "./cli/archive/log-command.ts";
import { backup } from "./cli/backup/backup.ts";
import { token } from "./cli/token.ts";
import { certs } from "./cli/certs.ts";
import { check } from "./cli/check.ts";
import { cli } from "./cli/client/cli-command.ts";
import { demo } from "./cli/demo.ts";
import { doctor } from "./cli/doctor.ts";
import { tellUnexpectedErrors } from "./cli/failures.ts";
import { notices } from "./cli/notices.ts";
import { importData } from "./cli/import/import.ts";
import { isInBackground, releaseStarter, runInBackground } from "./cli/background.ts";
import { shard } from "./cli/shard/shard-command.ts";
import { updatePods, updatePodsCommand } from "./cli/pod-updater/update-pods.ts";
import { recover } from "./cli/recover/recover-command.ts";
import { remove } from "./cli/remove/remove-command.ts";
import { restart } from "./cli/restart/restart-command.ts";
import { restore } from "./cli/backup/restore.ts";
import { pause } from "./cli/retries.ts";
import { selfCommand } from "./cli/self-command.ts";
import { feed } from "./cli/feed/feed.ts";
import { skip } from "./cli/skip.ts";
import { status } from "./cli/status.ts";
import { escapeOutputOf } from "./cli/terminal.ts";
import { top } from "./cli/top.ts";
import { wait } from "./cli/wait.ts";
import { firstUsers } from "./commands/acl/first-users.ts";
import { ConfigError, usageError } from "./config/config-error.ts";
import type { Config } from "./config/config.ts";
import { type HelpFrame, helpText, printedConfig, shortHelpText } from "./config/help.ts";
import { type Invocation, parseArguments, type Surroundings } from "./config/load.ts";
import { restartState } from "./config/restart-state.ts";
import { startFiles } from "./config/start-files.ts";
import { serveGateway } from "./process/gateway-process.ts";
import { deferHangUp } from "./server/restart/hang-up.ts";
import { checkCommand } from "./server/restart/own-executable.ts";
import { seedStringHash } from "./values/collections/string-hash.ts";
import { hostLinkOf } from "./host/host-link.ts";
import { removeMarksBeyond } from "./host/member-marks.ts";
import { needsHost, rootOf } from "./host/plan.ts";
import { serveSeveral } from "./host/serve-several.ts";
import { systemClock } from "./platform/system-clock.ts";
import { systemRandom } from "./platform/system-random.ts";
import { platform } from "./platform/platform.ts";
import { serve } from "./process/node-process.ts";
import type { ServeOptions } from "./process/server-process.ts";
import { isLasting, lastingExitStatus } from "./server/start-failure.ts";
import {
  notifySystemd,
  statusLine,
  type Supervisor,
  supervisorByFlag,
  supervisorOf,
} from "./server/supervision.ts";
import { SystemDisk } from "./storage/disk/system-disk.ts";
import { useDefaultTier } from "./cli/subcommand-tier.ts";

interface Subcommand {
  readonly usage: string;
  readonly summary: string;
  readonly run: (args: readonly string[], env: Environment) => Promise<number>;
}

/** Those that most operators need come first. */
const subcommands: Readonly<Record<string, Subcommand>> = {
  demo: { usage: "demo [--nodes 3] [--shards 1]", summary: "run a local cluster to try vlot", run: demo },
  token: {
    usage: "token [--gateway NODE | --ca]",
    summary: "make the secret that encrypts a cluster's links",
    run: token,
  },
  cli: {
    usage: "cli NODE [COMMAND...]",
    summary: "send any command, as redis-cli does",
    run: cli,
  },
  status: {
    usage: "status [NODE] [--json]",
    summary: "show all nodes: role, term, index, lag",
    run: status,
  },
  doctor: {
    usage: "doctor [NODE]",
    summary: "diagnose a cluster and suggest fixes",
    run: doctor,
  },
  wait: {
    usage: "wait [NODE] --leader",
    summary: "wait until a leader is ready, or all shards (--slots)",
    run: wait,
  },
  restart: {
    usage: "restart [NODE]",
    summary: "restart or upgrade all nodes, one at a time",
    run: restart,
  },
  remove: {
    usage: "remove MACHINE",
    summary: "remove a machine, dead or alive, from all its shards",
    run: remove,
  },
  top: {
    usage: "top [NODE]",
    summary: "show live status and load of all nodes",
    run: top,
  },
  backup: {
    usage: "backup NODE FILE|URL|- [--rdb]",
    summary: "write all data of a running cluster to a file or a store",
    run: backup,
  },
  restore: {
    usage: "restore [FILE|URL] [--at TIME]",
    summary: "restore a cluster or some keys from a backup or an archive",
    run: restore,
  },
  import: {
    usage: "import FILE|redis://... --dir D",
    summary: "bootstrap a cluster from Redis data; or --follow it live",
    run: importData,
  },
  shard: {
    usage: "shard add|remove NODE ADDRESS...",
    summary: "add or remove a shard while clients keep running",
    run: shard,
  },
  log: {
    usage: "log [URL|DIR] [--since TIME] [--key K]",
    summary: "list the logged commands, to find an accident",
    run: log,
  },
  archive: {
    usage: "archive list|verify|prune [URL]",
    summary: "inspect, verify or prune a continuous archive",
    run: archive,
  },
  feed: {
    usage: "feed NODE NAME",
    summary: "print a change feed of all shards as JSON lines",
    run: feed,
  },
  check: {
    usage: "check [DIRECTORY|BACKUP] [--json]",
    summary: "verify the files of a stopped node, or a backup",
    run: check,
  },
  certs: {
    usage: "certs --dir D host...",
    summary: "create a CA and TLS certificates",
    run: certs,
  },
  skip: {
    usage: "skip [NODE] [--yes]",
    summary: "skip a command that crashes all nodes",
    run: skip,
  },
  recover: {
    usage: "recover --force-new-cluster",
    summary: "restart from one machine after losing the majority",
    run: recover,
  },
};

async function runSubcommand(name: string, args: readonly string[], env: Environment): Promise<never> {
  const tell = tellUnexpectedErrors(name);
  try {
    useDefaultTier(name, env);
    process.exit(await subcommands[name]?.run(args, env));
  } catch (error) {
    if (error instanceof ConfigError) throw error;
    return tell(error);
  }
}

/** `vlot help` is `vlot --help`, and `vlot help status` is `vlot status --help`. Only `vlot help options` stays as it is. */
function withHelpAsFlag(argv: readonly string[]): readonly string[] {
  const [first, name = ""] = argv;
  if (first !== "help" || name === "options") return argv;
  return Object.hasOwn(subcommands, name) ? [name, "--help", ...argv.slice(2)] : ["--help"];
}

function printHelp(textOf: (frame: HelpFrame) => string): void {
  const listed = Object.values(subcommands).map(({ usage, summary }) => [usage, summary] as const);
  process.stdout.write(textOf({ version: vlotVersion, subcommands: listed }));
}

async function main(argv: readonly string[], env: Environment): Promise<void> {
  seedStringHash(systemRandom().below(2 ** 32));
  platform.nameProcess();
  escapeOutputOf(console);
  if (argv[0] === "help") return printHelp(helpText);
  if (argv[0] === updatePodsCommand)
    process.exit(await updatePods(argv[1], { wallMs: systemClock.wallMs, pause }));
  if (argv[0] === checkInstallCommand) return checkInstall(argv.slice(1), env).then(() => process.exit(0));
  if (restartState() !== null) deferHangUp();
  const host = hostLinkOf(argv);
  startFiles.inherit(env);
  const surroundings = {
    env,
    files: startFiles,
    subcommands: Object.keys(subcommands),
    readUsers: firstUsers,
    rootOf: host === null ? undefined : rootOf,
  };
  if (argv[0] === checkCommand) return runRestartCheck(argv, surroundings);
  const parse = (): Invocation => parseArguments(host === null ? argv : argv.slice(2), surroundings);
  const invocation = orFailedStart(parse, host === null ? supervisorByFlag(argv, env) : "host", null);
  switch (invocation.kind) {
    case "version":
      console.log(`vlot ${vlotVersion} (${vlotCommit})`);
      return;
    case "licenses":
      process.stdout.write(notices());
      return;
    case "help":
      return printHelp(process.stdout.isTTY ? shortHelpText : helpText);
    case "print-config":
      process.stdout.write(printedConfig(invocation.config));
      return;
    case "subcommand":
      return runSubcommand(invocation.name, invocation.args, env);
    case "serve": {
      const { config } = invocation;
      const loadAgain = (): Config => (parse() as typeof invocation).config;
      const supervisor = host === null ? supervisorOf(config.get("supervised"), env) : "host";
      const isDaemon = config.get("daemonize") && supervisor === null;
      const restarted = host === null ? restartState() : null;
      if (isDaemon && restarted === null && !isInBackground()) process.exit(await runInBackground(argv));
      // A restart keeps the process where it is.
      const listening = (restarted?.isInBackground ?? isDaemon) ? releaseStarter : null;
      const rootDirectory = host === null ? config.get("dir") : rootOf(config.get("dir"));
      // The file is that of all nodes on this machine: what one of them would write to it is not true of the others.
      const configFile = host === null ? invocation.configFile : null;
      const options = {
        ...invocation,
        argv,
        configFile,
        supervisor,
        listening,
        loadAgain,
        host,
        rootDirectory,
      };
      orFailedStart(() => start(options), supervisor, rootDirectory);
    }
  }
}

async function runRestartCheck(
  [, running = "", ...argv]: readonly string[],
  surroundings: Surroundings,
): Promise<never> {
  const invocation = running.startsWith("{") ? parseArguments(argv, surroundings) : null;
  if (invocation?.kind !== "serve") throw usageError(`vlot ${checkCommand} is for internal use only`);
  console.log(await checkRestart(JSON.parse(running), argv, invocation.config));
  process.exit(0);
}

function start(options: ServeOptions): void {
  const { config, host } = options;
  if (config.get("role") === "gateway") return serveGateway(options);
  if (host !== null) return serve(options);
  if (needsHost(config, new SystemDisk())) return serveSeveral({ ...options, command: selfCommand });
  removeMarksBeyond(config.get("dir"), 1);
  serve(options);
}

/** The result of `step`. After a ConfigError the process exits, and its supervisor learns why. `directory` is as in `isLasting`. */
function orFailedStart<Result>(
  step: () => Result,
  supervisor: Supervisor | null,
  directory: string | null,
): Result {
  try {
    return step();
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const { code, exitStatus, message } = error;
    if (supervisor === "systemd") notifySystemd(statusLine(message));
    // That code is the configuration file's, without which the service has not been set up.
    const needsOperator = code === "UNREADABLE_FILE" || isLasting(error, directory);
    return exitWith(message, needsOperator ? lastingExitStatus(exitStatus, supervisor) : exitStatus);
  }
}

function exitWith(message: string, status: number): never {
  for (const line of message.split("\n")) console.error(`vlot: ${line}`);
  process.exit(status);
}

try {
  await main(withHelpAsFlag(process.argv.slice(2)), process.env);
} catch (error) {
  if (!(error instanceof ConfigError)) throw error;
  exitWith(error.message, error.exitStatus);
}
