// Reads a configuration file in the syntax of redis.conf into directives that remember their place. What a directive
// means, and whether there is one of that name, is decided elsewhere.

import { isAbsolute, join } from "node:path";
import { splitArguments } from "../base/split-arguments.ts";
import { messageOf } from "../base/message-of.ts";
import { ConfigError, startExitStatus } from "./config-error.ts";

/** The little of a file system that reading needs. Texts are byte strings; paths are native strings. */
export interface ConfigurationFiles {
  /** The whole file, or its first `bytesMax` bytes, one char per byte. Throws when it cannot be read. */
  read(path: string, bytesMax?: number): string;
  /** The files whose paths match a shell pattern, sorted. */
  matching(pattern: string): readonly string[];
}

export interface ConfigurationText {
  readonly directives: readonly Directive[];
  /** What is wrong in single lines. */
  readonly problems: readonly ConfigError[];
}

/** One line that is not a comment: `name` in lower case, and where it stands. */
export interface Directive {
  readonly name: string;
  readonly args: readonly string[];
  readonly path: string;
  readonly line: number;
}

/** A file that includes itself would otherwise never end. */
const includeDepthMax = 16;
/** Nor should one that includes another many times over. */
const directivesMax = 100_000;

/**
 * The directives of the file and of all that it includes, in their order. Throws ConfigError when the file cannot be read, or
 * includes without end.
 */
export function readConfigurationFile(path: string, files: ConfigurationFiles): ConfigurationText {
  const reading = new Reading(files);
  reading.read(path, 0);
  return reading;
}

/** Whether Redis passes a line over, whatever quotes are in it. */
export function isComment(line: string): boolean {
  return /^[ \t\r]*#/.test(line);
}

/** The error of one line, in the form all of them have. */
export function lineError(
  code: "BAD_FILE" | "BAD_VALUE" | "UNKNOWN_DIRECTIVE",
  at: { readonly path: string; readonly line: number },
  what: string,
  cause?: unknown,
): ConfigError {
  return new ConfigError(code, `${at.path}, line ${at.line}: ${what}`, startExitStatus, cause);
}

class Reading implements ConfigurationText {
  readonly directives: Directive[] = [];
  readonly problems: ConfigError[] = [];
  readonly #files: ConfigurationFiles;
  /** As in Redis, which goes there at once: what `dir` has said so far, where relative paths begin. */
  #folder = "";

  constructor(files: ConfigurationFiles) {
    this.#files = files;
  }

  read(path: string, depth: number): void {
    for (const [index, text] of readText(path, this.#files).split("\n").entries()) {
      const at = { path, line: index + 1 };
      const words = isComment(text) ? [] : splitArguments(text);
      if (words === null) this.problems.push(lineError("BAD_FILE", at, "unbalanced quotes"));
      const [name, ...args] = words ?? [];
      if (name === undefined) continue;
      if (this.directives.length >= directivesMax) {
        throw lineError("BAD_FILE", at, `more than ${directivesMax} directives`);
      }
      if (name.toLowerCase() === "include") this.#include(args, at, depth);
      else
        this.directives.push({
          name: name.replace(/[A-Z]+/g, (letters) => letters.toLowerCase()),
          args,
          ...at,
        });
      if (name.toLowerCase() === "dir") this.#folder = this.#pathOf(args[0] ?? "");
    }
  }

  #include(args: readonly string[], at: Pick<Directive, "path" | "line">, depth: number): void {
    const pattern = args[0];
    if (pattern === undefined || args.length !== 1) {
      this.problems.push(lineError("BAD_FILE", at, "include needs one path"));
      return;
    }
    if (depth === includeDepthMax) {
      throw lineError("BAD_FILE", at, `includes are nested more than ${includeDepthMax} deep`);
    }
    const path = this.#pathOf(pattern);
    // As in Redis: a pattern may match nothing, a plain path must be there.
    const included = /[*?[]/.test(path) ? this.#files.matching(path) : [path];
    for (const next of included) {
      try {
        this.read(next, depth + 1);
      } catch (error) {
        if (!(error instanceof ConfigError) || error.code !== "UNREADABLE_FILE") throw error;
        this.problems.push(lineError("BAD_FILE", at, error.message, error.cause));
      }
    }
  }

  /** A native string. */
  #pathOf(text: string): string {
    const native = Buffer.from(text, "latin1").toString("utf8");
    return this.#folder === "" || isAbsolute(native) ? native : join(this.#folder, native);
  }
}

/** Without the mark that some editors put before UTF-8. */
export function withoutMark(text: string): string {
  return text.startsWith("\xef\xbb\xbf") ? text.slice(3) : text;
}

/** Whether `text` begins with a byte order mark of UTF-16. */
export function isUtf16(text: string): boolean {
  return /^(?:\xff\xfe|\xfe\xff)/.test(text);
}

function readText(path: string, files: ConfigurationFiles): string {
  const text = textOf(path, files);
  if (isUtf16(text)) {
    throw unreadable(`the configuration file '${path}' is in UTF-16: save it as UTF-8`);
  }
  // Else a comment in the first line would be all that there is.
  if (/\r[^]/.test(text) && !text.includes("\n")) {
    throw unreadable(
      `the configuration file '${path}' has CR line endings: save it with LF or CRLF line endings`,
    );
  }
  return withoutMark(text);
}

function textOf(path: string, files: ConfigurationFiles): string {
  try {
    return files.read(path);
  } catch (cause) {
    throw unreadable(`cannot read the configuration file '${path}': ${messageOf(cause)}`, cause);
  }
}

function unreadable(what: string, cause?: unknown): ConfigError {
  return new ConfigError("UNREADABLE_FILE", what, startExitStatus, cause);
}
