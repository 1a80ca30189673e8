// The archive or directory that a subcommand is to read: the one that is named, or else that of the installation.

import { type ArchiveSettings, isSameArchive } from "../../archive/open-archive.ts";
import type { Environment } from "../../base/environment.ts";
import { usageError } from "../../config/config-error.ts";
import { isStoreUrl } from "../../object-store/open-store.ts";
import { type Installation, requiredInstallation, usableInstallation } from "../installation.ts";

export interface NamedSource extends ArchiveSettings {
  /** Only if this is its archive. */
  readonly installation?: Installation;
}

export const archiveFlags = ["archive-endpoint", "archive-key-file"] as const;

/** From `archiveFlags` and the environment. The installed key and credentials are used for no other URL than the installed one. */
export function namedSource(url: string, flags: ReadonlyMap<string, string>, env: Environment): NamedSource {
  const installation = isStoreUrl(url) ? usableInstallation(env, { args: argsOf(flags), env }) : null;
  if (installation !== null && isSameArchive(installation.archive.url, url))
    return { ...installation.archive, installation };
  return {
    url,
    endpoint: flags.get("archive-endpoint") ?? env["VLOT_ARCHIVE_ENDPOINT"] ?? "",
    keyFile: flags.get("archive-key-file") ?? env["VLOT_ARCHIVE_KEY_FILE"] ?? "",
    env,
  };
}

/** The URL of the installed archive; without one, the installed directory if that will do. Throws ConfigError with the text `misuse` otherwise. */
export function installedSource(
  env: Environment,
  misuse: string,
  wanted: "archive" | "archive or directory",
): string {
  const { archive, directory } = requiredInstallation(env, misuse, { args: [], env });
  if (archive.url !== "") return archive.url;
  if (wanted === "archive") throw usageError(`the installed node has no archive-url, so ${misuse}`);
  return directory;
}

function argsOf(flags: ReadonlyMap<string, string>): readonly string[] {
  return archiveFlags.filter((name) => flags.has(name)).map((name) => `--${name}=${flags.get(name)}`);
}
