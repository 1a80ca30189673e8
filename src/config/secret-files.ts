// Secrets in files, as container secrets and systemd's credentials provide them. Such a file has one line, and its line ending is not part
// of the secret. Any other file is an error, because a node must not start with no password or a wrong one. No message quotes the contents.

import { textOf } from "../base/byte-strings.ts";
import type { Environment } from "../base/environment.ts";
import { messageOf } from "../base/message-of.ts";
import { ConfigError, startExitStatus } from "./config-error.ts";
import type { Config, Origin, OriginKind } from "./config.ts";
import { type ConfigurationFiles, isUtf16, withoutMark } from "./configuration-file.ts";
import { fileOptionOf, type OptionName, options } from "./options.ts";
import { startFiles } from "./start-files.ts";

/** The longest argument that a client may send before it has logged in. */
const secretBytesMax = 16_384;
/** With a byte order mark and CRLF, and one more byte, by which a larger file is detected. */
const readBytesMax = secretBytesMax + 6;

const precedence: readonly OriginKind[] = ["default", "file", "environment", "flag"];

/**
 * Sets each secret option from its file. If the value is given too, the source with the higher precedence is used, and within one source the
 * value; an empty value never overrides a file. Afterwards, a file option is empty unless its secret came from it.
 */
export function loadSecretFiles(
  config: Config,
  files: ConfigurationFiles,
): { readonly warnings: readonly string[]; readonly problems: readonly ConfigError[] } {
  const warnings: string[] = [];
  const problems: ConfigError[] = [];
  const rankOf = (name: OptionName): number => precedence.indexOf(config.origin(name).kind);
  for (const row of options) {
    const fileOption = fileOptionOf(row);
    if (fileOption === undefined || config.get(fileOption) === "") continue;
    const origin = config.origin(fileOption);
    const [filePlace, valuePlace] = [placeOf(fileOption, origin), placeOf(row.name, config.origin(row.name))];
    const hasValue = config.text(row.name) !== "";
    if (hasValue && rankOf(row.name) >= rankOf(fileOption)) {
      warnings.push(`${filePlace} is ignored, because ${valuePlace} is also set: remove one of them`);
      config.load(fileOption, "", config.origin(row.name));
      continue;
    }
    if (hasValue)
      warnings.push(`${valuePlace} is ignored, because ${filePlace} is also set: remove one of them`);
    try {
      const secret = readSecretFile(config.get(fileOption), filePlace, files);
      const error = config.load(row.name, secret, origin);
      if (error !== null) throw badFile(filePlace, `the secret is not valid for '${row.name}': ${error}`);
      if (/^[ \t]|[ \t]$/.test(secret))
        warnings.push(
          `${filePlace}: the file's line begins or ends with white space, which is part of the secret`,
        );
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      problems.push(error);
    }
  }
  return { warnings, problems };
}

/** The secret in the file at `path`, as a byte string. Throws ConfigError, whose message begins with `place`. */
export function readSecretFile(path: string, place: string, files: ConfigurationFiles = startFiles): string {
  let text: string;
  try {
    text = files.read(path, readBytesMax);
  } catch (cause) {
    if (mayBeSecret(path, cause))
      throw badFile(
        place,
        "there is no such file. Give the path of a file, and not the secret itself",
        cause,
      );
    throw badFile(place, `cannot read the secret from '${path}': ${messageOf(cause)}`, cause);
  }
  const secret = withoutMark(text).replace(/\r?\n$/, "");
  const problem = problemOfSecret(secret);
  if (problem !== null) throw badFile(place, `'${path}' ${problem}`);
  return secret;
}

/** Whether the secret itself may have been given in the place of its file. One in base64 can begin with a slash. */
function mayBeSecret(path: string, cause: unknown): boolean {
  const looksLikePath = /^(\.{1,2}|\/[A-Z]?[a-z_.-]+)\/|^[a-z_.-]+(\/[a-z_.-]+)+$/.test(path);
  return !looksLikePath && /^(ENOENT|ENAMETOOLONG)/.test(messageOf(cause));
}

/** For subcommands: the bytes of the file that `<variable>_FILE` names; undefined if that is not set, or `variable` is. Throws ConfigError. */
export function secretByFileVariable(env: Environment, variable: string): string | undefined {
  const path = env[`${variable}_FILE`] ?? "";
  if (path === "" || (env[variable] ?? "") !== "") return undefined;
  return readSecretFile(path, `${variable}_FILE`);
}

/** The password of a private key, from `variable` or its file, as a native string; "" for none. Throws ConfigError. */
export function keyPasswordIn(env: Environment, variable: string): string {
  const bytes = secretByFileVariable(env, variable);
  return bytes === undefined ? (env[variable] ?? "") : textOf(bytes);
}

/** Why a file cannot hold this secret; null if it can. */
export function problemOfSecret(secret: string): string | null {
  if (secret.length > secretBytesMax) return `is too large: a secret has at most ${secretBytesMax} bytes`;
  if (/^[ \t\r\n]*$/.test(secret)) return "is empty: write the secret to it";
  if (isUtf16(secret)) return "is in UTF-16: save it as UTF-8";
  if (secret.includes("\0")) return "contains a NUL byte: write the secret as text in UTF-8";
  if (/[\r\n]/.test(secret)) return "must have only one line, with the secret: remove the other line breaks";
  return null;
}

function placeOf(name: OptionName, { kind, detail }: Origin): string {
  return kind === "file" ? `${name} at ${detail}` : detail;
}

function badFile(place: string, what: string, cause?: unknown): ConfigError {
  return new ConfigError("BAD_FILE", `${place}: ${what}`, startExitStatus, cause);
}
