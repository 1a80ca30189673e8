// The node that is installed on this machine, with the options that its service starts with. Subcommands take from it what their command
// line leaves out. As for install.sh, the variable ROOT puts all paths under a directory.

import { readFileSync, realpathSync } from "node:fs";
import { resolve } from "node:path";
import { type ArchiveSettings, archiveSettingsOf } from "../archive/open-archive.ts";
import type { Environment } from "../base/environment.ts";
import { messageOf } from "../base/message-of.ts";
import { orNull } from "../base/or-null.ts";
import { firstUsers } from "../commands/acl/first-users.ts";
import { ConfigError, startExitStatus, usageError } from "../config/config-error.ts";
import type { Config } from "../config/config.ts";
import { parseArguments } from "../config/load.ts";
import { startFiles } from "../config/start-files.ts";
import { codeOf } from "../storage/disk/disk.ts";
import { variablesIn } from "./environment-file.ts";

export interface Installation {
  readonly configPath: string;
  readonly config: Config;
  /** The option `dir` as an absolute path. It has the nodes of all shards. */
  readonly directory: string;
  /** Its `url` is "" if there is no archive. */
  readonly archive: ArchiveSettings;
}

/** What a subcommand was given itself. It goes before the installed values. */
export interface Overrides {
  /** Flags for a node's options. */
  readonly args: readonly string[];
  readonly env: Environment;
}

const noOverrides: Overrides = { args: [], env: {} };

/** These variables select credentials together, so those of two sources must not be mixed. */
const credentialVariable =
  /^AWS_(ACCESS_KEY_ID|SECRET_ACCESS_KEY|SESSION_TOKEN|PROFILE|SHARED_CREDENTIALS_FILE)$/;

/** Where the installation has `path`, such as /etc/vlot/vlot.conf. */
export function installedPath(env: Environment, path: string): string {
  return `${env["ROOT"] ?? ""}${path}`;
}

/** Null if no node is installed. Of `env`, only ROOT counts. Throws ConfigError if the files are unreadable or invalid. */
export function readInstallation(env: Environment, overrides: Overrides = noOverrides): Installation | null {
  const configPath = resolve(installedPath(env, "/etc/vlot/vlot.conf"));
  if (textIn(configPath) === null) return null;
  const hasCredentials = Object.entries(overrides.env).some(
    ([name, text]) => credentialVariable.test(name) && text,
  );
  const installed = Object.entries(variablesIn(textIn(installedPath(env, "/etc/default/vlot")) ?? ""));
  const variables = {
    ...Object.fromEntries(installed.filter(([name]) => !(hasCredentials && credentialVariable.test(name)))),
    ...overrides.env,
  };
  const surroundings = { env: variables, files: startFiles, subcommands: [], readUsers: firstUsers };
  const invocation = parseArguments([configPath, ...overrides.args], surroundings);
  if (invocation.kind !== "serve") throw usageError("only the options of a node can be given here");
  const { config } = invocation;
  if (config.get("role") === "gateway") return null;
  const { kind } = config.origin("dir");
  // A service starts in the root directory.
  const directory = resolve(kind === "flag" || "VLOT_DIR" in overrides.env ? "" : "/", config.get("dir"));
  return { configPath, config, directory, archive: archiveSettingsOf(config, variables) };
}

/** For a subcommand that can do without: null also if this user may not read the files, and after a warning if they are invalid. */
export function usableInstallation(
  env: Environment,
  overrides: Overrides = noOverrides,
): Installation | null {
  try {
    return readInstallation(env, overrides);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    if (!isDenied(error))
      console.error(`vlot: the installed options are not used: ${error.message.split("\n", 1)[0]}`);
    return null;
  }
}

/** For a subcommand that lacks an argument. Throws ConfigError, with the text `misuse` if no node is installed. */
export function requiredInstallation(env: Environment, misuse: string, overrides?: Overrides): Installation {
  const installation = readInstallation(env, overrides);
  if (installation === null) throw usageError(misuse);
  return installation;
}

/** Whether `path` is the installation's directory, by any of its names. */
export function isInstalledDirectory(installation: Installation | null, path: string): boolean {
  if (installation === null) return false;
  const [one, other] = [installation.directory, path].map(
    (each) => orNull(() => realpathSync(each), Error) ?? resolve(each),
  );
  return one === other;
}

/** Null if there is no such file. */
function textIn(path: string): string | null {
  try {
    return readFileSync(path, "utf8");
  } catch (cause) {
    if (/^(ENOENT|ENOTDIR)$/.test(codeOf(cause))) return null;
    const advice = isDenied(cause) ? ". Run the command as root" : "";
    const text = `cannot read the installed options in ${path}: ${messageOf(cause)}${advice}`;
    throw new ConfigError("UNREADABLE_FILE", text, startExitStatus, cause);
  }
}

function isDenied(error: unknown): boolean {
  if (error instanceof AggregateError) return error.errors.some(isDenied);
  return error instanceof ConfigError ? isDenied(error.cause) : codeOf(error) === "EACCES";
}
