// The file `.copied-options` in `dir`: what this machine has copied from its cluster when it joined. It is JSON, and only its owner may read it.
// It is hidden, so that `rm dir/*` before a restore deletes neither the password nor the key of the archive.

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { utf8Of } from "../base/byte-strings.ts";
import { messageOf } from "../base/message-of.ts";
import { orNull } from "../base/or-null.ts";
import { ConfigError, startExitStatus } from "./config-error.ts";
import { replaceFile } from "./system-files.ts";

export interface CopiedOptions {
  /** Byte strings, by name. A later version may have written names that this one does not know. */
  readonly options: Readonly<Record<string, string>>;
  readonly archive: ArchiveAccess | null;
}

/** What a machine needs to use the archive at `url`. */
export interface ArchiveAccess {
  readonly url: string;
  readonly endpoint: string;
  /** The contents of `archive-key-file`. */
  readonly keys: string | null;
  /** As `AwsSettings`. */
  readonly aws: (Texts<"ca" | "endpoint" | "region"> & { readonly credentials: AwsKeys }) | null;
}

type Texts<Name extends string> = Readonly<Record<Name, string>>;
type AwsKeys = Texts<"accessKeyId" | "secretAccessKey" | "sessionToken">;

export const copiedOptionsName = ".copied-options";
const format = 1;

/** Null if `dir` has none. Throws ConfigError, because a node must not start without a password that it has copied. */
export function readCopiedOptions(dir: string): CopiedOptions | null {
  const path = join(dir, copiedOptionsName);
  if (!existsSync(path)) return null;
  let text: string;
  try {
    text = readFileSync(path, "utf8");
  } catch (cause) {
    throw new ConfigError("BAD_FILE", `cannot read ${path}: ${messageOf(cause)}`, startExitStatus, cause);
  }
  const { archive, options, ...rest } = fieldsOf(jsonIn(text));
  const hasOptions = hasTexts(options, Object.keys(fieldsOf(options)));
  if (rest["format"] === format && hasOptions && (archive === null || isArchiveAccess(archive)))
    return { options, archive };
  throw new ConfigError(
    "BAD_FILE",
    `${path} is corrupt, or was written by a newer vlot. It has the options that this node has copied from its cluster, ` +
      "such as requirepass and archive-url: set them in the node's configuration, and delete the file",
    startExitStatus,
  );
}

/** Durable on return. Throws what the system says. */
export function writeCopiedOptions(dir: string, copied: CopiedOptions): void {
  const text = `${JSON.stringify({ format, ...copied }, null, 2)}\n`;
  replaceFile(join(dir, copiedOptionsName), utf8Of(text), true);
}

/** Null unless `json` has one. */
export function archiveAccessIn(json: string): ArchiveAccess | null {
  const value = jsonIn(json);
  return isArchiveAccess(value) ? value : null;
}

function isArchiveAccess(value: unknown): value is ArchiveAccess {
  const { aws, keys } = fieldsOf(value);
  const hasAws =
    hasTexts(aws, ["ca", "endpoint", "region"]) &&
    hasTexts(aws["credentials"], ["accessKeyId", "secretAccessKey", "sessionToken"]);
  return (
    hasTexts(value, ["url", "endpoint"]) &&
    (keys === null || typeof keys === "string") &&
    (aws === null || hasAws)
  );
}

/** The parser's message is dropped, because it may quote a secret. */
function jsonIn(text: string): unknown {
  return orNull((): unknown => JSON.parse(text.trim()), SyntaxError);
}

function hasTexts(value: unknown, names: readonly string[]): value is Texts<string> {
  return value instanceof Object && names.every((name) => typeof fieldsOf(value)[name] === "string");
}

function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
  return value instanceof Object ? { ...value } : {};
}
