// Replaces this process by the executable that is now at the path from which it was started. execve(2) keeps the process id, the
// environment and the standard streams, so it works alike under systemd, as the first process of a container, and without a supervisor.
//
// The new executable first runs as a child process, which checks the options and exits (check-restart.ts):
//
//   vlot --version
//   vlot check-restart RUNNING ARGUMENTS...      prints its feature level; RUNNING is a `RunningOptions` as JSON
//
// With `wantsNodes`, a second line has the `NextNode`s, as JSON in base64.
// Both ends can be of different versions, so fields may only be added.

import { realpathSync } from "node:fs";
import { resolve } from "node:path";
import type { Logger } from "../../base/logger.ts";
import { messageOf } from "../../base/message-of.ts";
import { orNull } from "../../base/or-null.ts";
import type { Config } from "../../config/config.ts";
import { restartVariable } from "../../config/restart-state.ts";
import { startFiles } from "../../config/start-files.ts";
import { platform } from "../../platform/platform.ts";
import { ignoreHangUp } from "./hang-up.ts";

export const checkCommand = "check-restart";

/** What the check has to know of the running process. */
export interface RunningOptions {
  readonly dir: string;
  readonly role: string;
  /** The TCP ports on which it listens, or its nodes do. */
  readonly ports: readonly number[];
  /** 0.18 gives none of these. */
  readonly bind?: readonly string[];
  readonly unixSocket?: string;
  readonly wantsNodes?: true;
}

/** A node that the new executable would run. */
export interface NextNode {
  readonly directory: string;
  /** The texts of all its options, by name. */
  readonly options: Readonly<Record<string, string>>;
}

/** The new executable, or why it cannot take over. `version` is as `--version` prints it. 0.18 tells no `nodes`. */
export type Checked =
  | { readonly version: string; readonly featureLevel: number; readonly nodes: readonly NextNode[] }
  | { readonly problem: string };

export interface OwnExecutableOptions {
  /** The command line as the program received it. */
  readonly argv: readonly string[];
  readonly config: Config;
  readonly logger: Logger;
  readonly isInBackground: boolean;
}

/** A loaded machine may take long to read the executable for the first time. */
const checkTimeoutMs = 30_000;
const shownLengthMax = 2000;
/** Up to 0.17. */
const versionWithoutCheck = /^vlot 0\.(\d|1[0-7])\./;

/** To be made at the start, while the path still leads to the running executable. */
export class OwnExecutable {
  readonly #options: OwnExecutableOptions;
  readonly #path = startPath();
  /** The script, if the interpreter runs the sources. */
  readonly #script = Bun.main.startsWith("/$bunfs/") ? [] : [Bun.main];

  constructor(options: OwnExecutableOptions) {
    this.#options = options;
  }

  /** Never rejects. */
  async check(): Promise<Checked> {
    const { argv, config } = this.#options;
    const pipe = startFiles.unrepeatablePath;
    if (pipe !== null) return { problem: `${pipe} was not a regular file, so it cannot be read again` };
    const version = await this.#run(["--version"]);
    if ("failure" in version) return { problem: `${this.#path} does not run: ${version.failure}` };
    if (!/^vlot \S+ \(\S+\)$/.test(version.output))
      return { problem: `${this.#path} is not a complete vlot executable` };
    if (versionWithoutCheck.test(version.output))
      return {
        problem: `${this.#path} is ${version.output}; versions before 0.18 have to be started by hand`,
      };
    const level = await this.#run([checkCommand, JSON.stringify(runningOptionsOf(config)), ...argv]);
    if ("failure" in level)
      return { problem: `${version.output} refuses the configuration: ${level.failure}` };
    const [number, encoded] = level.output.split("\n");
    const nodes =
      orNull(() => JSON.parse(Buffer.from(encoded ?? "", "base64").toString()), SyntaxError) ?? [];
    return { version: version.output, featureLevel: Number(number), nodes };
  }

  /** Does not return. If the file has become unusable since the check, the running executable starts again. */
  replaceProcess(run: string, flushLog: () => void): never {
    const { argv, isInBackground, logger } = this.#options;
    const args = [process.argv0, ...this.#script, ...argv];
    const env = { ...startFiles.environmentWithoutFiles(), ...restartVariable(run, isInBackground) };
    logger.notice(`Restarting with ${this.#path}`);
    flushLog();
    ignoreHangUp();
    try {
      return process.execve!(this.#path, args, env);
    } catch (error) {
      logger.warning(`Could not run ${this.#path}, so the old executable starts again: ${messageOf(error)}`);
      flushLog();
      return process.execve!(platform.runningImage, args, env);
    }
  }

  async #run(args: readonly string[]): Promise<{ readonly output: string } | { readonly failure: string }> {
    try {
      const child = Bun.spawn([this.#path, ...this.#script, ...args], {
        env: startFiles.environmentWithoutFiles(),
        stdin: "ignore",
        stdout: "pipe",
        stderr: "pipe",
        timeout: checkTimeoutMs,
        killSignal: "SIGKILL",
      });
      const [output, errors] = await Promise.all(
        [child.stdout, child.stderr].map(async (stream) => (await new Response(stream).text()).trim()),
      );
      const status = await child.exited;
      if (status === 0) return { output: output! };
      if (child.signalCode === "SIGKILL")
        return { failure: `it was killed, or did not exit within ${checkTimeoutMs / 1000} seconds` };
      if (child.signalCode !== null) return { failure: `it crashed with ${child.signalCode}` };
      const lines = errors!.slice(0, shownLengthMax).replace(/^vlot: /gm, "");
      return { failure: lines.replace(/\s*[\r\n]\s*/g, "; ") || `it exited with status ${status}` };
    } catch (error) {
      return { failure: messageOf(error) };
    }
  }
}

/** Those of a process that runs with `config`. */
export function runningOptionsOf(config: Config): Required<RunningOptions> {
  return {
    dir: resolve(config.get("dir")),
    role: config.get("role"),
    ports: portsOf(config).flatMap((first) =>
      Array.from({ length: config.get("processes") }, (_, at) => first + at),
    ),
    bind: config.get("bind"),
    unixSocket: config.get("unixsocket"),
    wantsNodes: true,
  };
}

/** The TCP ports of one node. */
export function portsOf(config: Config): readonly number[] {
  return (["port", "tls-port", "metrics-port", "http-port"] as const)
    .map((name) => config.get(name))
    .filter((port) => port !== 0);
}

/** Symbolic links are kept, because an upgrade may point one to another file. */
function startPath(): string {
  const { argv0, execPath } = process;
  const given = argv0.includes("/") ? resolve(argv0) : Bun.which(argv0);
  return given !== null && orNull(() => realpathSync(given), Error) === execPath ? given : execPath;
}
