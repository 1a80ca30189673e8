// The flags and variables of install.sh, as lines and files for /etc/vlot. Each input becomes a setting, a warning or an error.

import { resolve } from "node:path";
import { utf8Of } from "../../base/byte-strings.ts";
import type { Environment } from "../../base/environment.ts";
import { messageOf } from "../../base/message-of.ts";
import { usageError } from "../../config/config-error.ts";
import type { Flag } from "../../config/flags.ts";
import { isServiceLink, nearestWord } from "../../config/load.ts";
import { environmentNameOf, fileOptionOf, findOption, type NamedRow, options } from "../../config/options.ts";
import { readSecretFile } from "../../config/secret-files.ts";
import { systemFiles } from "../../config/system-files.ts";

export interface GivenSetting {
  /** The flag or the variable, for messages. */
  readonly source: string;
  /** Of its line. */
  readonly name: string;
  /** Byte strings. With `file`, the line has that file's path instead. */
  readonly words: readonly string[];
  /** A secret for a private file in /etc/vlot. */
  readonly file?: { readonly name: string; readonly text: string };
}

export type Warn = (text: string) => void;

/** A flag goes before a variable. Throws ConfigError. */
export function givenSettings(flags: readonly Flag[], env: Environment, warn: Warn): readonly GivenSetting[] {
  const settings = flags.map(ofFlag);
  const rows = new Map(options.map((row) => [environmentNameOf(row), row]));
  for (const variable of Object.keys(env)
    .filter((name) => name.startsWith("VLOT_"))
    .toSorted()) {
    const [row, text = ""] = [rows.get(variable), env[variable]];
    const meant =
      row === undefined
        ? nearestWord(
            variable.slice(5),
            rows.keys().map((name) => name.slice(5)),
          )
        : undefined;
    const other = settings.find(({ name }) => isSameOption(name, row?.name ?? ""));
    if (
      meant !== undefined &&
      rows.get(`VLOT_${meant.replace(/_FILE$/, "")}`)?.secret === true &&
      env[`VLOT_${meant}`] === undefined
    )
      throw usageError(`${variable} is not an option of vlot (did you mean VLOT_${meant}?)`);
    if (row === undefined || isServiceLink(variable, text))
      warn(
        `${variable} was not applied: it is not an option of vlot${meant === undefined ? "" : ` (did you mean VLOT_${meant}?)`}`,
      );
    else if (text === "") warn(`${variable} was not applied: it is empty`);
    else if (other === undefined) settings.push(ofVariable(variable, row, text));
    else warn(`${variable} was not applied: ${other.source} is given too`);
  }
  return settings;
}

/** Whether lines with these names set the same value, as `requirepass` and `requirepass-file` do. */
export function isSameOption(one: string, other: string): boolean {
  return (valueOptionOf(one)?.name ?? one) === (valueOptionOf(other)?.name ?? other);
}

/** The option whose value a line of this name gives. */
export function valueOptionOf(name: string): NamedRow | undefined {
  const row = findOption(name);
  return row && (options.find((secret) => fileOptionOf(secret) === row.name) ?? row);
}

function ofFlag({ name, values }: Flag): GivenSetting {
  const source = `--${name}`;
  if (!/^[a-z][a-z0-9.-]*$/.test(name)) throw usageError(`'${source}' is not an option of vlot`);
  if (values.some((value) => value.includes("\n")))
    throw usageError(`the value of ${source} has a line break`);
  const row = findOption(name);
  // An unset shell variable leaves a flag without its value, and the password must not become "yes".
  if (values.length === 0 && row !== undefined && row.type !== "boolean" && row.type !== "enum")
    throw usageError(`${source} needs a value`);
  if (row !== undefined && values.length === 1) return ofValue(source, row, values[0]!);
  return { source, name: row?.name ?? name, words: values.length === 0 ? ["yes"] : values.map(utf8Of) };
}

/** The service may not be able to read a file that root names in a variable, so its contents are installed. */
function ofVariable(source: string, row: NamedRow, text: string): GivenSetting {
  const secret = valueOptionOf(row.name)!;
  if (secret !== row) return ofSecret(source, secret, readSecretFile(text, source));
  if (row.name !== "archive-key-file") return ofValue(source, row, text);
  try {
    return { source, name: row.name, words: [], file: { name: "archive.key", text: systemFiles.read(text) } };
  } catch (error) {
    throw usageError(`${source}: cannot read the key: ${messageOf(error)}`);
  }
}

function ofValue(source: string, row: NamedRow, text: string): GivenSetting {
  if (row.secret === true && text !== "") return ofSecret(source, row, utf8Of(text));
  return {
    source,
    name: row.name,
    words: [utf8Of(row.type === "path" && text !== "" ? resolve(text) : text)],
  };
}

function ofSecret(source: string, row: NamedRow, secret: string): GivenSetting {
  return { source, name: fileOptionOf(row)!, words: [secret], file: { name: row.name, text: `${secret}\n` } };
}
