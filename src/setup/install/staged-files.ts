// Writes the new files of /etc to a folder from which install.sh copies them, and reads them as the service will.

import { mkdirSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { ConfigError, usageError } from "../../config/config-error.ts";
import type { Config } from "../../config/config.ts";
import { lineOf, linesIn, withAwsVariables, withSettings } from "./configuration-text.ts";
import type { GivenSetting } from "./given-settings.ts";
import { type Service, textIn } from "./service.ts";

export interface Staging {
  /** The temporary folder of install.sh. The files go to `etc` in it. */
  readonly work: string;
  readonly service: Service;
  /** The configuration file without `settings`, and that of a new installation. */
  readonly base: string;
  readonly defaults: string;
  readonly settings: readonly GivenSetting[];
  readonly awsVariables: readonly (readonly [string, string])[];
}

/** Returns the configuration that they give. Throws ConfigError, which names the flag or variable that is wrong. */
export function stageFiles({ awsVariables, base, defaults, service, settings, work }: Staging): Config {
  const folder = join(work, "etc/vlot");
  for (const { file, name } of settings) {
    if (file === undefined) continue;
    if (name === "archive-key-file") keepKeys(join(service.folder, file.name), file.text);
    write(join(folder, file.name), file.text);
  }
  write(join(folder, basename(service.configPath)), withSettings(base, settings, service.folder, defaults));
  if (awsVariables.length > 0)
    write(
      join(work, "etc/default", service.name),
      withAwsVariables(textIn(service.environmentPath) ?? "", awsVariables),
    );
  const [trialPath, trial] = [join(work, "trial.conf"), withSettings(base, settings, folder, defaults)];
  write(trialPath, trial);
  try {
    return service.load(trialPath);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const place = new RegExp(String.raw`(?:\S+ at )?${RegExp.escape(trialPath)}(?::|, line )(\d+)`, "g");
    const sourceAt = (number: string): string =>
      settings.find((each) => lineOf(each, folder) === linesIn(trial)[Number(number) - 1])?.source ??
      service.configPath;
    const message = error.message.replace(place, (_, number: string) => sourceAt(number));
    throw usageError(message.replace(new RegExp(`'${RegExp.escape(folder)}/[^']*'`, "g"), "the value"));
  }
}

/** The installed file may be the only copy of a key. */
function keepKeys(path: string, text: string): void {
  const lost = (textIn(path)?.match(/[0-9a-f]{64}/gi) ?? []).some((key) => !text.includes(key));
  if (lost)
    throw usageError(
      `${path} has a key that VLOT_ARCHIVE_KEY_FILE lacks. Add it there as a further line, because older objects need it`,
    );
}

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text, { encoding: "latin1", mode: 0o600 });
}
