// The error of everything that an operator can get wrong before the server runs.

import { withoutTokens } from "../base/hidden-tokens.ts";

/** Status of the process when the command line is wrong. */
export const usageExitStatus = 2;
/** Status of the process when it cannot start with what the file or the environment says. */
export const startExitStatus = 1;
/** Status when the directory is in use, of another node, or written by a newer version. */
export const foreignExitStatus = 3;
/** Status when files are damaged. */
export const damagedExitStatus = 4;
/** Status when the disk refuses. */
export const diskExitStatus = 6;

/** Status when applying a command of the log has thrown. */
export const commandExitStatus = 7;

export type ConfigErrorCode =
  | "UNKNOWN_FLAG"
  | "UNKNOWN_DIRECTIVE"
  | "BAD_VALUE"
  | "BAD_ARGUMENTS"
  | "BAD_FILE"
  | "UNREADABLE_FILE"
  | "CONFLICT";

/**
 * The configuration cannot be used. `message` says what was given where and what would do, in a line for each thing that is
 * wrong; it needs no stack trace.
 */
export class ConfigError extends Error {
  override readonly name = "ConfigError";
  readonly code: ConfigErrorCode;
  /** The status to exit with. */
  readonly exitStatus: number;

  constructor(code: ConfigErrorCode, message: string, exitStatus: number, cause?: unknown) {
    super(withoutTokens(message), cause === undefined ? {} : { cause });
    this.code = code;
    this.exitStatus = exitStatus;
  }
}

/** The error for a wrong command line. */
export function usageError(message: string, code: ConfigErrorCode = "BAD_ARGUMENTS"): ConfigError {
  return new ConfigError(code, message, usageExitStatus);
}

/** One error for several, of which there is at least one: it is of the first one's kind. */
export function combined(errors: readonly [ConfigError, ...ConfigError[]]): ConfigError {
  const [{ code, exitStatus }] = errors;
  return new ConfigError(
    code,
    errors.map(({ message }) => message).join("\n"),
    exitStatus,
    new AggregateError(errors),
  );
}
