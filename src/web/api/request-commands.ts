// The commands in an HTTP request, in the forms of Upstash's REST API:
//
//   POST /                      ["SET", "key", "value"]
//   POST /pipeline              [["SET", "key", "value"], ["GET", "key"]]       /multi-exec likewise
//   GET  /set/key/value?EX=10                                                   a body is one more argument, before those of the query

import { byteStringOf, isAscii } from "../../base/byte-strings.ts";
import { httpErrors } from "../../resp/http-errors.ts";

const commandsMax = 50_000;
/** Of all commands together; each command of a pipeline counts as one too. */
const argumentsMax = 250_000;

/** A command's name and arguments as byte strings, or the error reply that takes its place. */
export type RequestCommand = readonly string[] | string;

export interface RequestCommands {
  readonly kind: "single" | "pipeline" | "transaction";
  readonly commands: readonly RequestCommand[];
}

export interface Query {
  /** The parameter `_token`; null without it. */
  readonly token: string | null;
  /** The names and values of the other parameters. */
  readonly args: readonly string[];
}

const noQuery: Query = { token: null, args: [] };
const utf8 = new TextDecoder("utf-8", { fatal: true });
/** JavaScript may print such a number with other digits than it was sent with. */
const inexactNumber = /[,[]\s*(?:-0|-?\d{16}|-?\d+[.eE])/;

/** Null if its percent-encoding is invalid. */
export function readQuery(query: string): Query | null {
  if (query === "") return noQuery;
  let token: string | null = null;
  const args: string[] = [];
  for (const parameter of query.replaceAll("+", " ").split("&")) {
    const at = parameter.indexOf("=");
    const name = percentDecoded(at === -1 ? parameter : parameter.slice(0, at));
    const value = at === -1 ? "" : percentDecoded(parameter.slice(at + 1));
    if (name === null || value === null) return null;
    if (name === "_token") token = value;
    else if (value !== "") args.push(name, value);
    else if (name !== "") args.push(name);
  }
  return { token, args };
}

/** Returns an error reply if the request as a whole is wrong. `takesBody` tells whether the body is an argument of the command in the path. */
export function readCommands(
  { path, query, body }: { readonly path: string; readonly query: Query; readonly body: Uint8Array },
  takesBody: (args: readonly string[]) => boolean,
): RequestCommands | string {
  if (path === "/") return readJson(body, "single");
  if (path === "/pipeline") return readJson(body, "pipeline");
  if (path === "/multi-exec") return readJson(body, "transaction");
  const args: string[] = [];
  for (const segment of path.slice(1).split("/")) {
    const arg = percentDecoded(segment);
    if (arg === null) return httpErrors.percentEncoding;
    args.push(arg);
  }
  if (takesBody(args)) args.push(byteStringOf(body));
  return { kind: "single", commands: [args.concat(query.args)] };
}

function readJson(body: Uint8Array, kind: RequestCommands["kind"]): RequestCommands | string {
  if (body.length === 0) return kind === "single" ? httpErrors.notACommand : httpErrors.notCommands;
  // Counted first, because parsing takes time and memory for each element.
  if (body.length > argumentsMax && countElements(body) > argumentsMax)
    return httpErrors.tooManyArguments(argumentsMax);
  let value: unknown;
  try {
    const text = utf8.decode(body);
    value = inexactNumber.test(text) ? JSON.parse(text, keepDigits) : JSON.parse(text);
  } catch (error) {
    // Invalid UTF-8, invalid JSON, or nesting beyond the stack.
    if (error instanceof Error) return httpErrors.notJson;
    throw error;
  }
  const rows = kind === "single" ? [value] : value;
  if (!Array.isArray(rows) || rows.length === 0) return httpErrors.notCommands;
  if (rows.length > commandsMax) return httpErrors.tooManyCommands(commandsMax);
  if (!rows.every(isRow)) return httpErrors.notACommand;
  return { kind, commands: rows.map(commandOf) };
}

/** The commas and opening brackets outside of strings. */
function countElements(json: Uint8Array): number {
  let count = 0;
  let isInString = false;
  for (let at = 0; at < json.length; at++) {
    const byte = json[at];
    if (byte === 0x22) isInString = !isInString;
    else if (isInString) at += byte === 0x5c ? 1 : 0;
    else if (byte === 0x2c || byte === 0x5b || byte === 0x7b) count++;
  }
  return count;
}

function keepDigits(_key: string, value: unknown, context?: { readonly source?: string }): unknown {
  return typeof value === "number" ? context?.source : value;
}

function isRow(row: unknown): row is readonly unknown[] {
  return Array.isArray(row) && row.length > 0;
}

function commandOf(row: readonly unknown[]): RequestCommand {
  const args: string[] = [];
  for (const value of row) {
    if (typeof value === "number" || typeof value === "boolean") args.push(String(value));
    else if (typeof value !== "string") return httpErrors.argumentType;
    else if (isAscii(value)) args.push(value);
    else if (value.isWellFormed()) args.push(Buffer.from(value, "utf8").latin1Slice());
    else return httpErrors.loneSurrogate;
  }
  return args;
}

/** The byte string of a part of a URL, which is ASCII; null if an escape is invalid. */
function percentDecoded(text: string): string | null {
  if (!text.includes("%")) return text;
  if (/%(?![0-9a-f]{2})/i.test(text)) return null;
  return text.replace(/%(..)/g, (_, digits: string) => String.fromCharCode(Number.parseInt(digits, 16)));
}
