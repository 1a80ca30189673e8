// The errors of an import from a running server. Their messages say what to do.

import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";

export type RedisSourceErrorCode =
  /** No connection came about. */
  | "UNREACHABLE"
  /** It answered with an error. */
  | "REFUSED"
  /** It refused both PSYNC and SYNC, and will do so again. */
  | "NO_REPLICATION"
  /** What answered is no Redis, or none that we know. */
  | "NO_REDIS"
  /** The connection ended, or nothing came for too long, before all was there. */
  | "INTERRUPTED"
  /** A cluster whose slots are moving. */
  | "UNSETTLED";

/** The source cannot be reached or read, or the connection to it was lost. */
export class RedisSourceError extends Error {
  override readonly name = "RedisSourceError";
  readonly code: RedisSourceErrorCode;

  constructor(code: RedisSourceErrorCode, message: string) {
    super(message);
    this.code = code;
  }

  /** The same error, naming its server. */
  at(address: Address): RedisSourceError {
    return new RedisSourceError(this.code, `${formatAddress(address)}: ${this.message}`);
  }
}

/** Refusals that pass: the server loads its data, runs a script, cannot fork, or is a replica without its master. */
export const passingRefusal = /\b(BGSAVE|BUSY|LOADING|MASTERDOWN|NOMASTERLINK)\b/;

/** By the first word of Redis' error. */
const advice: Readonly<Record<string, string>> = {
  NOAUTH: "Give a password: redis://:password@host:port, or redis://user:password@host:port.",
  WRONGPASS: "The user or the password is wrong.",
  NOPERM: "See docs/reference/import.md for the permissions that the user needs.",
  LOADING: "The source is still loading its data: try again when it is ready.",
  MASTERDOWN: "The source is a replica that has lost its master: import from the master.",
  NOMASTERLINK: "The source is a replica that has lost its master: import from the master.",
};

/** The error for a server that answered `command` with the error `text`, without its dash. */
export function refusal(command: string, text: string): RedisSourceError {
  const word = /^-?([A-Z]+)/.exec(text)?.[1] ?? "";
  const hint = advice[word];
  const sentence = `it refused ${command}: ${text.trim().replace(/\.$/, "")}`;
  return new RedisSourceError("REFUSED", hint === undefined ? sentence : `${sentence}. ${hint}`);
}

/** The error for a server that answered SYNC with the error `text`, after it had refused PSYNC. */
export function noReplication(text: string): RedisSourceError {
  return new RedisSourceError("NO_REPLICATION", `it refused PSYNC and SYNC: ${text.trim()}`);
}

/** The error for an answer that no Redis gives. */
export function strangeAnswer(command: string, text: string): RedisSourceError {
  const printable = text.slice(0, 60).replace(/[^\x20-\x7e]/g, "?");
  return new RedisSourceError(
    "NO_REDIS",
    `it answered ${command} with '${printable}', which is not a valid Redis reply`,
  );
}

/** The message says what to do. The imported data stay, and the next import continues from there or starts over by itself. */
export class FollowError extends Error {
  override readonly name = "FollowError";
}

/** Another import has replaced this one, or has ended the live import. */
export class TakenOverError extends FollowError {}

/** What was imported cannot be continued: all data have to be loaded again. The message says why. */
export class StartOverError extends FollowError {}
