// SIGHUP: the secret files and `join` are read again. An option changes only if its file has changed since it was last read, so that the
// SIGHUP of a log rotation does not undo a CONFIG SET. After an error, the option keeps its value.

import type { Logger } from "../base/logger.ts";
import type { Config } from "./config.ts";
import { ConfigError } from "./config-error.ts";
import type { ConfigurationFiles } from "./configuration-file.ts";
import { fileOptionOf, type OptionName, options } from "./options.ts";
import { readSecretFile } from "./secret-files.ts";

type ReloadLogger = Pick<Logger, "notice" | "warning">;

/** The secrets of one group of options change together, as the passwords of two keys may have to. */
export function reloadSecrets(config: Config, files: ConfigurationFiles, logger: ReloadLogger): void {
  for (const rows of Map.groupBy(options, ({ group }) => group).values()) {
    const secrets = new Map<OptionName, string>();
    for (const row of rows) {
      const fileOption = fileOptionOf(row);
      if (fileOption === undefined || config.get(fileOption) === "") continue;
      const secret = orWarning(row.name, logger, () =>
        readSecretFile(config.get(fileOption), fileOption, files),
      );
      if (secret !== null) secrets.set(row.name, secret);
    }
    takeChanged(config, secrets, logger);
  }
}

/** `loadAgain` reads all options as at the start, or throws ConfigError. Returns whether `join` has changed. */
export function reloadJoin(config: Config, loadAgain: () => Config, logger: ReloadLogger): boolean {
  const { kind } = config.loaded("join").origin;
  if (kind === "flag" || kind === "environment") return false;
  const text = orWarning("join", logger, () => loadAgain().text("join"));
  return text !== null && takeJoin(config, text, logger);
}

/** Returns whether `join` has changed. */
export function takeJoin(config: Config, text: string, logger: ReloadLogger): boolean {
  return takeChanged(config, new Map([["join", text]]), logger);
}

function takeChanged(config: Config, texts: ReadonlyMap<OptionName, string>, logger: ReloadLogger): boolean {
  const changed = new Map([...texts].filter(([name, text]) => text !== config.loaded(name).text));
  if (changed.size === 0) return false;
  const names = [...changed.keys()].join(" and ");
  const error = config.reload(changed);
  if (error === null) logger.notice(`Reloaded ${names}`);
  else logger.warning(`Could not reload ${names}, and keeping the current value: ${error}`);
  return error === null;
}

function orWarning(name: OptionName, logger: ReloadLogger, read: () => string): string | null {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    logger.warning(
      `Could not reload ${name}, and keeping the current value: ${error.message.split("\n")[0]}`,
    );
    return null;
  }
}
