// The arguments of a call with the names that the command's syntax gives them. It is a guess that checks nothing, and is only for work
// that may be wrong, such as prefetching.

import type { ArgumentSpec, CommandFacts } from "./command.ts";

type Named = [name: string, text: string];

const namedMax = 256;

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
  let at = from;
  const takeOptions = (): void => {
    for (let option = optionAt(specs, args[at]); option !== undefined; option = optionAt(specs, args[at]))
      at = take(option, args, at, named);
  };
  for (const spec of specs) {
    if (spec.optional === true && tokensOf(spec).length > 0) continue;
    if (at > from) takeOptions();
    do at = take(spec, args, at, named);
    while (
      spec.multiple === true &&
      at < args.length &&
      named.length < namedMax &&
      !optionAt(specs, args[at])
    );
  }
  return at;
}

function take(spec: ArgumentSpec, args: readonly string[], from: number, named: Named[]): number {
  const at = spec.token !== undefined && args[from]?.toUpperCase() === spec.token ? from + 1 : from;
  const inner = spec.arguments ?? [];
  if (spec.type === "pure-token") return from + 1;
  if (spec.type === "block") return Math.max(from + 1, takeAll(inner, args, at, named));
  if (spec.type === "oneof") {
    const word = args[at]?.toUpperCase() ?? "";
    return take(inner.find((each) => tokensOf(each).includes(word)) ?? inner.at(-1)!, args, at, named);
  }
  if (at < args.length) named.push([spec.name, args[at]!]);
  return at + 1;
}

function optionAt(specs: readonly ArgumentSpec[], text: string | undefined): ArgumentSpec | undefined {
  if (text === undefined || text.length > 16) return undefined;
  return specs.find((spec) => spec.optional === true && tokensOf(spec).includes(text.toUpperCase()));
}

/** The words with which it can begin. */
function tokensOf({ arguments: inner = [], token, type }: ArgumentSpec): string[] {
  if (token !== undefined) return [token];
  return (type === "oneof" ? inner : inner.slice(0, 1)).flatMap(tokensOf);
}
