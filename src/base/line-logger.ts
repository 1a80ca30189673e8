// The logger of a running node: one line a message in Redis' form, so that what reads Redis' logs reads these:
//
//     4242:M 05 Mar 2024 09:07:01.033 * Ready to accept connections
//     pid  |                          |  `- level: . debug, - verbose, * notice, # warning
//          `- role: M leader, S follower or learner, X anything before that

import { unreachable } from "./assert.ts";
import { escapeControls } from "./control-characters.ts";
import { withoutTokens } from "./hidden-tokens.ts";
import { type Logger, type LogLevel, logLevels } from "./logger.ts";

export type LogRole = "M" | "S" | "X";

const months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

export interface LineLoggerOptions {
  readonly pid: number;
  /** Gets whole lines with their line end. */
  readonly write: (line: string) => void;
  /** Milliseconds since 1970; shown in local time. */
  readonly wallMs: () => number;
  /** Local time is known to be UTC; by default the runtime is asked. */
  readonly isUtc?: boolean;
  readonly level: LogLevel;
}

export class LineLogger implements Logger {
  /** Less important messages are dropped. */
  level: LogLevel;
  role: LogRole = "X";
  readonly #pid: number;
  readonly #write: (line: string) => void;
  readonly #wallMs: () => number;
  readonly #isUtc: boolean;

  constructor(options: LineLoggerOptions) {
    this.level = options.level;
    this.#pid = options.pid;
    this.#write = options.write;
    this.#wallMs = options.wallMs;
    this.#isUtc = options.isUtc === true;
  }

  get showsDebug(): boolean {
    return this.level === "debug";
  }

  debug(message: string): void {
    this.#log("debug", message);
  }

  verbose(message: string): void {
    this.#log("verbose", message);
  }

  notice(message: string): void {
    this.#log("notice", message);
  }

  warning(message: string): void {
    this.#log("warning", message);
  }

  #log(level: LogLevel, message: string): void {
    if (logLevels.indexOf(level) >= logLevels.indexOf(this.level)) this.#write(this.lineOf(level, message));
  }

  /** The line as which a message is written. */
  lineOf(level: LogLevel, message: string): string {
    const time = formatTime(this.#wallMs(), this.#isUtc);
    // One message is one line, whatever a client put into a name that is logged.
    const text = escapeControls(withoutTokens(message));
    return `${this.#pid}:${this.role} ${time} ${markOf(level)} ${text}\n`;
  }
}

function markOf(level: LogLevel): string {
  switch (level) {
    case "debug":
      return ".";
    case "verbose":
      return "-";
    case "notice":
      return "*";
    case "warning":
      return "#";
    default:
      return unreachable(level);
  }
}

function formatTime(wallMs: number, isUtc: boolean): string {
  const minutesBehindUtc = isUtc ? 0 : new Date(wallMs).getTimezoneOffset();
  const at = new Date(wallMs - minutesBehindUtc * 60_000);
  const pad = (value: number, digits = 2): string => value.toString().padStart(digits, "0");
  const date = `${pad(at.getUTCDate())} ${months[at.getUTCMonth()]} ${at.getUTCFullYear()}`;
  const time = `${pad(at.getUTCHours())}:${pad(at.getUTCMinutes())}:${pad(at.getUTCSeconds())}`;
  return `${date} ${time}.${pad(at.getUTCMilliseconds(), 3)}`;
}
