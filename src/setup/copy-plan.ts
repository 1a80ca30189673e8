// Decides which of its cluster's options a new machine takes: those that it does not set itself, and can use.

import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { isSameArchive } from "../archive/open-archive.ts";
import { textOf } from "../base/byte-strings.ts";
import { orNull } from "../base/or-null.ts";
import { isOwn } from "../config/apply-copied.ts";
import { Config } from "../config/config.ts";
import type { CopiedOptions } from "../config/copied-options.ts";
import { isComparedOn, isCopiedBy } from "../config/option.ts";
import { findOption, type NamedRow, options } from "../config/options.ts";
import { isWitness } from "../config/witness-role.ts";
import { listeningOptions } from "../host/plan.ts";
import { type ClusterOptions, isAboutPorts } from "./option-survey.ts";

export interface CopyPlan {
  readonly copied: CopiedOptions;
  /** Where this machine will differ from the cluster. They quote no secret. */
  readonly warnings: readonly string[];
}

export interface Machine {
  readonly canListen: (port: number) => boolean;
  /** For S3. */
  readonly hasCredentials: boolean;
}

/** `config` is the machine's own. */
export function planCopy(config: Config, cluster: ClusterOptions, machine: Machine): CopyPlan {
  const defaults = new Config();
  const taken: Record<string, string> = {};
  const warnings: string[] = [];
  // The ports of the shards go before the other ports.
  for (const row of new Set([findOption("processes")!, ...options])) {
    const { name } = row;
    const text = cluster.texts.get(name);
    if (text === undefined) continue;
    // A host passes copied ports to its nodes as flags.
    const isSet = isOwn(config, row) && config.copied?.options[name] !== config.ownText(name);
    const isCompared = isComparedOn(row, isWitness(config)) || name === "processes";
    if (isSet || !isCopiedBy(row, isWitness(config))) {
      if (isCompared && text !== null && text !== config.ownText(name))
        warnings.push(differenceIn(row, config, text));
    } else if (text === null) {
      if (isCompared)
        warnings.push(`${name} is not copied: the voters have different values; see vlot doctor`);
    } else if (text !== defaults.text(name)) {
      const problem = isAboutPorts(name)
        ? portProblem(config, { ...taken, [name]: text }, machine)
        : name === "archive-url"
          ? archiveProblem(cluster)
          : null;
      if (problem === null) taken[name] = text;
      else warnings.push(`${name} ${textOf(text)} is not copied: ${problem}`);
    }
  }
  return { copied: { options: taken, archive: archiveFor(config, cluster, machine) }, warnings };
}

function differenceIn({ name, secret }: NamedRow, config: Config, text: string): string {
  const values = `: it is '${textOf(config.ownText(name))}' here, and '${textOf(text)}' there`;
  return `${name} differs from that of most voters${secret === true ? "" : values}. This node uses its own`;
}

function portProblem(config: Config, taken: CopiedOptions["options"], { canListen }: Machine): string | null {
  if (taken["processes"] !== undefined && config.get("join").length === 0) return "it needs the option join";
  const length = Number(taken["processes"] ?? config.get("processes"));
  const ports = listeningOptions
    .map((name) => Number(taken[name] ?? config.get(name)))
    .flatMap((first) => (first === 0 ? [] : Array.from({ length }, (_, at) => first + at)));
  const used = ports.find((port, at) => ports.indexOf(port) !== at || !canListen(port));
  return used === undefined ? null : `port ${used} is not free on this machine`;
}

/** Without the key, this node would upload unencrypted data. Without the shared directory, it would begin an archive on its own disk. */
function archiveProblem({ archive }: ClusterOptions): string | null {
  if (archive === null)
    return "the members have not given the key and the credentials. Set all three on this node";
  const path = orNull(() => fileURLToPath(archive.url), Error);
  return path === null || existsSync(path)
    ? null
    : `this machine has no ${path}. Mount it, and set the option`;
}

function archiveFor(config: Config, { archive }: ClusterOptions, machine: Machine): CopiedOptions["archive"] {
  if (archive === null || isWitness(config)) return null;
  if (!isOwn(config, findOption("archive-url")!)) return archive;
  const lacksKey = archive.keys !== null && config.get("archive-key-file") === "";
  const isNeeded = lacksKey || (archive.aws !== null && !machine.hasCredentials);
  return isNeeded && isSameArchive(archive.url, textOf(config.get("archive-url"))) ? archive : null;
}
