// The syntax of a command in the notation of Redis' manual, from its declared arguments.

import type { ArgumentSpec } from "../engine/syntax-line.ts";

/** A longer argument that can be repeated is written once, followed by `[...]`. */
const repeatedLengthMax = 100;

/** For example `DEL key [key ...]`. */
export function syntaxOf(title: string, args: readonly ArgumentSpec[]): string {
  return [title, ...args.map(textOf)].join(" ");
}

function textOf(argument: ArgumentSpec): string {
  const { type, token, optional, multiple, multipleToken } = argument;
  const isBracketed = optional === true && token === undefined && multiple !== true;
  const value = type === "oneof" && !isBracketed ? `<${valueOf(argument)}>` : valueOf(argument);
  // MIGRATE has an empty token.
  const once = [token === "" ? '""' : token, value].filter(Boolean).join(" ");
  const repeated = multipleToken === true ? once : value || once;
  const repetition = repeated.length > repeatedLengthMax ? "[...]" : `[${repeated} ...]`;
  const text = multiple === true ? `${once} ${repetition}` : once;
  return optional === true ? `[${text}]` : text;
}

function valueOf({ name, type, arguments: parts = [] }: ArgumentSpec): string {
  if (type === "pure-token") return "";
  if (type === "oneof") return parts.map(textOf).join(" | ");
  return type === "block" ? parts.map(textOf).join(" ") : name;
}
