// The command line of `restore`, `import` and `recover`. The node's options are given as to the server itself, on top of the installed ones.

import { resolve } from "node:path";
import type { Environment } from "../base/environment.ts";
import { usageError } from "../config/config-error.ts";
import type { Config } from "../config/config.ts";
import { splitCommandLine } from "../config/flags.ts";
import { parseArguments } from "../config/load.ts";
import { startFiles } from "../config/start-files.ts";
import { subcommandFlags } from "./flags.ts";
import {
  type Installation,
  isInstalledDirectory,
  type Overrides,
  requiredInstallation,
  usableInstallation,
} from "./installation.ts";
import { useTierOf } from "./subcommand-tier.ts";

export interface FoundingArguments {
  readonly name: string;
  readonly words: readonly string[];
  /** The subcommand's own. */
  readonly flags: ReadonlyMap<string, string>;
  /** All other flags, and the environment. */
  readonly overrides: Overrides;
  /** From `overrides` alone. */
  readonly config: Config;
}

/** Where a subcommand writes, and the options of the node that will run there. */
export interface Destination {
  readonly path: string;
  readonly config: Config;
  /** Null for any other directory than the installed one. */
  readonly installation: Installation | null;
}

/** Splits a command line into the subcommand's own switches, named in `own`, and the options of a node. Throws ConfigError. */
export function foundingArguments(
  name: string,
  args: readonly string[],
  env: Environment,
  own: readonly string[],
): FoundingArguments {
  const { words, flags } = splitCommandLine(args);
  const isOwn = (flag: string): boolean => flag === "help" || own.includes(flag);
  const lineOf = (wanted: boolean): string[] =>
    flags
      .filter((flag) => isOwn(flag.name) === wanted)
      .flatMap(({ name: flag, values }) =>
        values.length === 1 && !wanted ? [`--${flag}=${values[0]}`] : [`--${flag}`].concat(values),
      );
  const mine = subcommandFlags(name, [...words, ...lineOf(true)], [...own, "help"], 1);
  const invocation = parseArguments(lineOf(false), { env, files: startFiles, subcommands: [] });
  if (invocation.kind !== "serve") throw usageError(`unexpected flag for vlot ${name}`);
  for (const warning of invocation.warnings) console.error(`vlot ${name}: ${warning}`);
  useTierOf(invocation.config);
  return { ...mine, name, overrides: { args: lineOf(false), env }, config: invocation.config };
}

/** The directory that is named, or else the installed one; never the one in which the subcommand happens to run. Throws ConfigError. */
export function destinationOf({ name, config, overrides }: FoundingArguments): Destination {
  const { env } = overrides;
  const path = config.origin("dir").kind === "default" ? null : resolve(config.get("dir"));
  const installation =
    path === null
      ? requiredInstallation(env, `vlot ${name} needs --dir, the node's data directory`, overrides)
      : isInstalledDirectory(usableInstallation(env), path)
        ? usableInstallation(env, overrides)
        : null;
  if (installation === null) return { path: path!, config, installation };
  useTierOf(installation.config, installation.directory);
  return { path: installation.directory, config: installation.config, installation };
}
