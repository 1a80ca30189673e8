// One of the two services that install.sh sets up, as it is on this machine before the installation.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { textOf, utf8Of } from "../../base/byte-strings.ts";
import type { Environment } from "../../base/environment.ts";
import { orNull } from "../../base/or-null.ts";
import { quoteArgument } from "../../base/quoting.ts";
import { variablesIn } from "../../cli/environment-file.ts";
import { installedPath } from "../../cli/installation.ts";
import { firstUsers } from "../../commands/acl/first-users.ts";
import { assert } from "../../base/assert.ts";
import { ConfigError } from "../../config/config-error.ts";
import type { Config } from "../../config/config.ts";
import { parseArguments } from "../../config/load.ts";
import { parseValue } from "../../config/parse-value.ts";
import { systemFiles } from "../../config/system-files.ts";
import { lineOf, linesIn } from "./configuration-text.ts";
import { type GivenSetting, valueOptionOf } from "./given-settings.ts";

/** `name` is that of its unit. */
export class Service {
  readonly name: "vlot" | "vlot-gateway";
  readonly isGateway: boolean;
  /** /etc/vlot, under ROOT like all paths here. */
  readonly folder: string;
  readonly configPath: string;
  readonly environmentPath: string;
  /** Its configuration file as a byte string; null if the service is not installed. */
  readonly text: string | null;
  /** Null also if its files are invalid. */
  readonly config: Config | null;
  readonly #env: Environment;

  constructor(name: Service["name"], env: Environment) {
    this.name = name;
    this.isGateway = name === "vlot-gateway";
    this.#env = env;
    this.folder = installedPath(env, "/etc/vlot");
    this.configPath = join(this.folder, this.isGateway ? "gateway.conf" : "vlot.conf");
    this.environmentPath = installedPath(env, `/etc/default/${name}`);
    this.text = textIn(this.configPath);
    this.config = this.text === null ? null : orNull(() => this.load(this.configPath), ConfigError);
  }

  /** Those that its unit sets. */
  get variables(): Environment {
    const ofUnit = this.isGateway ? { VLOT_DIR: installedPath(this.#env, "/var/lib/vlot-gateway") } : {};
    return { ...ofUnit, ...variablesIn(textOf(textIn(this.environmentPath) ?? "")) };
  }

  /** The configuration that its unit would get from the file at `path`. Throws ConfigError. */
  load(path: string): Config {
    const env = this.variables;
    const flags = this.isGateway ? ["--role", "gateway"] : [];
    const invocation = parseArguments([path, ...flags], {
      env,
      files: systemFiles,
      subcommands: [],
      readUsers: firstUsers,
    });
    assert(invocation.kind === "serve", "a file and a role describe a server");
    return invocation.config;
  }

  /** The configuration file of a new installation without any setting. `packaged` is the release's vlot.conf. */
  defaults(packaged: string): string {
    if (this.isGateway)
      return "# Configuration of a vlot gateway, written by install.sh.\nrole gateway\nbind 127.0.0.1\n";
    const underRoot = (path: string): string => quoteArgument(utf8Of(installedPath(this.#env, path)));
    return `${packaged.replace(/(?<=^(?:dir|logfile) ).*/gm, underRoot)}\n`;
  }

  /** Whether the installed service has this setting already. */
  has(setting: GivenSetting): boolean {
    const isWritten = setting.file === undefined && linesIn(this.text ?? "").includes(lineOf(setting, ""));
    const row = valueOptionOf(setting.name);
    const isComparable = row !== undefined && (row.name === setting.name || setting.file !== undefined);
    if (!isComparable || this.config === null) return isWritten;
    // Several lines of `join` add up.
    return isInForce(setting, this.config) || (row.name === "join" && isWritten);
  }
}

/** Whether `config` has the value that the setting of an option gives. */
export function isInForce({ file, name, words }: GivenSetting, config: Config): boolean {
  if (name === "archive-key-file" && file !== undefined) return textIn(config.get(name)) === file.text;
  const row = valueOptionOf(name)!;
  const parsed = parseValue(row, words.join(" "), config.text(row.name));
  return "text" in parsed && parsed.text === config.text(row.name);
}

/** A byte string; null if there is no such file. */
export function textIn(path: string): string | null {
  return existsSync(path) ? systemFiles.read(path) : null;
}
