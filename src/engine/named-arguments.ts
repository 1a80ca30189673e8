// The arguments of a call with the names that the command's syntax gives them. It is a guess that checks nothing, and is only for work
// that may be wrong, such as prefetching.

import type { CommandFacts } from "./command.ts";
import type { ArgumentSpec } from "./syntax-line.ts";

type Named = [name: string, text: string];

const namedMax = 256;
const tokenLengthMax = 16;

/** Made when they are first needed: by the words with which they begin, the options among some arguments, and the choices of a `oneof`. */
const optionTables = new WeakMap<readonly ArgumentSpec[], ReadonlyMap<string, ArgumentSpec>>();
const choiceTables = new WeakMap<readonly ArgumentSpec[], ReadonlyMap<string, ArgumentSpec>>();

/** Tokens are left out, and so is whatever follows the first 256. */
export function namedArguments(command: Pick<CommandFacts, "arguments">, args: readonly string[]): Named[] {
  const named: Named[] = [];
  takeAll(command.arguments ?? [], args, 1, named);
  return named;
}

/** Options may come in any order, and between the other arguments. Returns the index behind what it has taken, as the next function does. */
function takeAll(
  specs: readonly ArgumentSpec[],
  args: readonly string[],
  from: number,
  named: Named[],
): number {
  const options = tableOf(optionTables, specs, ({ optional }) => optional === true);
  let at = from;
  for (const spec of specs) {
    if (spec.optional === true && hasToken(spec)) continue;
    if (at > from)
      for (let option = specAt(options, args[at]); option !== undefined; option = specAt(options, args[at]))
        at = take(option, args, at, named);
    do at = take(spec, args, at, named);
    while (
      spec.multiple === true &&
      at < args.length &&
      named.length < namedMax &&
      !specAt(options, args[at])
    );
  }
  return at;
}

function take(spec: ArgumentSpec, args: readonly string[], from: number, named: Named[]): number {
  if (spec.type === "pure-token") return from + 1;
  const at = spec.token !== undefined && wordOf(args[from]) === spec.token ? from + 1 : from;
  const inner = spec.arguments ?? [];
  if (spec.type === "block") return Math.max(from + 1, takeAll(inner, args, at, named));
  if (spec.type === "oneof") {
    const choices = tableOf(choiceTables, inner, () => true);
    return take(specAt(choices, args[at]) ?? inner.at(-1)!, args, at, named);
  }
  if (at < args.length) named.push([spec.name, args[at]!]);
  return at + 1;
}

function specAt(
  table: ReadonlyMap<string, ArgumentSpec>,
  text: string | undefined,
): ArgumentSpec | undefined {
  return table.size === 0 ? undefined : table.get(wordOf(text));
}

/** In upper case; "" for what cannot be a token. */
function wordOf(text: string | undefined): string {
  return text === undefined || text.length > tokenLengthMax ? "" : text.toUpperCase();
}

/** Where several begin with the same word, the first one counts. */
function tableOf(
  tables: typeof optionTables,
  specs: readonly ArgumentSpec[],
  isWanted: (spec: ArgumentSpec) => boolean,
): ReadonlyMap<string, ArgumentSpec> {
  let table = tables.get(specs);
  if (table !== undefined) return table;
  const pairs = specs
    .filter(isWanted)
    .flatMap((spec) => tokensOf(spec).map((token) => [token, spec] as const));
  tables.set(specs, (table = new Map(pairs.toReversed())));
  return table;
}

function hasToken({ arguments: inner, token, type }: ArgumentSpec): boolean {
  if (token !== undefined || inner === undefined) return token !== undefined;
  return type === "oneof" ? inner.some(hasToken) : inner.length > 0 && hasToken(inner[0]!);
}

/** The words with which it can begin. */
function tokensOf({ arguments: inner = [], token, type }: ArgumentSpec): string[] {
  if (token !== undefined) return [token];
  return (type === "oneof" ? inner : inner.slice(0, 1)).flatMap(tokensOf);
}
