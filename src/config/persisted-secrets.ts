// The part of CONFIG REWRITE that concerns secrets. A process that starts with an old password is locked out, so a secret that CONFIG SET has
// changed is written to the file that it came from. If it cannot be, or if a flag or a variable would override it, CONFIG REWRITE says so.

import { realpathSync, statSync } from "node:fs";
import { messageOf } from "../base/message-of.ts";
import { orNull } from "../base/or-null.ts";
import { ConfigError } from "./config-error.ts";
import type { Config } from "./config.ts";
import { fileOptionOf, type NamedRow, options } from "./options.ts";
import { problemOfSecret, readSecretFile } from "./secret-files.ts";
import { replaceFile, standardInput, systemFiles } from "./system-files.ts";

/** Returns what the operator has to do before the next start, or null. The cluster itself stores a new `requirepass`. */
export function persistSecrets(config: Config): string | null {
  const problems = options.flatMap((row) => {
    const { name } = row;
    if (row.secret !== true || name === "requirepass" || config.text(name) === config.loaded(name).text)
      return [];
    const problem = persist(row, config);
    return problem === null ? [] : `the next start would use the old ${name}, because ${problem}`;
  });
  return problems.length === 0 ? null : problems.join("; ");
}

function persist(row: NamedRow, config: Config): string | null {
  const path = pathOf(row, config);
  const { origin } = config.loaded(row.name);
  const secret = config.text(row.name);
  if (path === "") {
    const overridesFile = origin.kind === "flag" || origin.kind === "environment";
    return overridesFile ? `${origin.detail} overrides the configuration file: change it too` : null;
  }
  if (secret === "") return `${fileOptionOf(row)} is set: remove it`;
  const problem = writeSecret(path, secret, config);
  if (problem !== null) return `'${path}' ${problem}`;
  config.load(row.name, secret, origin);
  return null;
}

function writeSecret(path: string, secret: string, config: Config): string | null {
  try {
    if (path === standardInput || !statSync(path).isFile())
      return "is not a regular file: change its source too";
    if (orNull(() => readSecretFile(path, "", systemFiles), ConfigError) === secret) return null;
    if (problemOfSecret(secret) !== null) return "cannot hold the new one: use one line of text";
    const target = realpathSync(path);
    const isShared = options.some((other) => {
      const otherPath = pathOf(other, config);
      return (
        otherPath !== "" &&
        config.text(other.name) !== secret &&
        orNull(() => realpathSync(otherPath), Error) === target
      );
    });
    if (isShared) return "also holds another secret: give each its own file";
    replaceFile(target, `${secret}\n`, true);
    return null;
  } catch (error) {
    return `cannot be written (${messageOf(error)}): put the new one there`;
  }
}

/** "" unless the option is a secret that was read from a file. */
function pathOf(row: NamedRow, config: Config): string {
  const fileOption = fileOptionOf(row);
  return fileOption === undefined ? "" : config.get(fileOption);
}
