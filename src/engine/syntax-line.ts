// The notation in which a command declares its arguments. It is that of Redis' manual, with the names and types that COMMAND DOCS adds.
//
//   member                  a string; `key` is a key, and `pattern` a pattern
//   count:int               another type: int, double, unix-time, pattern, key or string
//   WITHSCORES              a token, named by its lower case; '*' quotes one that is not an upper-case word
//   change=CH               a token with another name, which never takes a value
//   COUNT count:int         a token with its value
//   data=<field value>      a block
//   where=<LEFT | RIGHT>    one of several
//   LIMIT <offset count>    a block or choice behind a token, whose name it has unless it is given one
//   [COUNT count:int]       optional
//   condition=[NX | XX]     an optional block or choice
//   member...               repeated; in `WEIGHTS weight...` without the token, and in `[GET pattern]...` with it
//   [GET]@6.2.0             the version that added it
//   key2:key#0              the index of its key specification, if a key's is not the next one

/** One argument as COMMAND DOCS describes it. */
export interface ArgumentSpec {
  readonly name: string;
  readonly type:
    "string" | "integer" | "double" | "key" | "pattern" | "unix-time" | "pure-token" | "oneof" | "block";
  readonly token?: string;
  readonly since?: string;
  readonly optional?: true;
  readonly multiple?: true;
  readonly multipleToken?: true;
  readonly keySpecIndex?: number;
  readonly arguments?: readonly ArgumentSpec[];
}

type Draft = { -readonly [Property in keyof ArgumentSpec]: ArgumentSpec[Property] };

const valueTypes: ReadonlyMap<string, ArgumentSpec["type"]> = new Map([
  ["string", "string"],
  ["int", "integer"],
  ["double", "double"],
  ["key", "key"],
  ["pattern", "pattern"],
  ["unix-time", "unix-time"],
]);

/** A word includes the `name=` before it, and so does an opening bracket. */
const wordPattern = /(?:[a-z][\w-]*=)?(?:[[<]|'[^']*'|[\w:#-]+)|\.\.\.|@[\d.]*\d|\S/g;
const tokenPattern = /^(?:([a-z][\w-]*)=)?(?:([A-Z][A-Z\d_-]*)|'(.*)')$/;
const valuePattern = /^([a-z][\w-]*)(?::([a-z-]+))?(?:#(\d))?$/;

/** The arguments that `line` describes. Throws if it is malformed. */
export function parseSyntax(line: string): readonly ArgumentSpec[] {
  return new SyntaxReader(line).readLine();
}

/** The least number of words that a call needs for these arguments. */
export function wordCountMin(specs: readonly ArgumentSpec[]): number {
  let count = 0;
  for (const { optional, token, type, arguments: parts } of specs) {
    if (optional) continue;
    if (token !== undefined) count++;
    if (parts === undefined) count += type === "pure-token" ? 0 : 1;
    else if (type === "block") count += wordCountMin(parts);
    else count += Math.min(...parts.map((choice) => wordCountMin([choice])));
  }
  return count;
}

/** Whether the argument has the same number of words in every call. */
export function hasFixedLength({ optional, multiple, type, arguments: parts = [] }: ArgumentSpec): boolean {
  if (optional || multiple || !parts.every(hasFixedLength)) return false;
  return type !== "oneof" || new Set(parts.map((choice) => wordCountMin([choice]))).size === 1;
}

class SyntaxReader {
  readonly #line: string;
  readonly #words: readonly string[];
  #at = 0;
  #nextKeySpecIndex = 0;

  constructor(line: string) {
    this.#line = line;
    this.#words = line.match(wordPattern) ?? [];
  }

  readLine(): ArgumentSpec[] {
    const specs: ArgumentSpec[] = [];
    while (this.#at < this.#words.length) specs.push(this.#readArgument());
    return specs;
  }

  #readArgument(): Draft {
    const isOptional = this.#peek().endsWith("[");
    const spec = isOptional ? this.#readOptional() : this.#readRequired();
    if (this.#skip("...")) {
      spec.multiple = true;
      if (isOptional && spec.token !== undefined) spec.multipleToken = true;
    }
    if (/^@\d/.test(this.#peek())) spec.since = this.#take().slice(1);
    return spec;
  }

  #readOptional(): Draft {
    const name = this.#take().slice(0, -2);
    const spec = name === "" ? this.#readArgument() : this.#readGroup(name, "]");
    if (!this.#skip("]")) this.#fail('"]", or a name before the "["');
    spec.optional = true;
    return spec;
  }

  #readRequired(): Draft {
    const match = tokenPattern.exec(this.#peek());
    if (match === null) return this.#readValue("");
    this.#at++;
    const token = match[2] ?? match[3]!;
    const name = match[1] ?? token.toLowerCase();
    const takesValue =
      match[1] === undefined && (this.#peek().endsWith("<") || valuePattern.test(this.#peek()));
    const spec: Draft = takesValue ? this.#readValue(name) : { name, type: "pure-token" };
    spec.token = token;
    return spec;
  }

  #readValue(tokenName: string): Draft {
    const word = this.#peek();
    if (word.endsWith("<")) {
      const name = word.slice(0, -2) || tokenName || this.#fail('a name before the "<"');
      this.#at++;
      const group = this.#readGroup(name, ">");
      this.#at++;
      return group;
    }
    const match = valuePattern.exec(word) ?? this.#fail("an argument");
    const name = match[1]!;
    const typeName = match[2] ?? (name === "key" || name === "pattern" ? name : "string");
    const spec: Draft = { name, type: valueTypes.get(typeName) ?? this.#fail("a known type") };
    if (spec.type === "key" || match[3] !== undefined) {
      spec.keySpecIndex = Number(match[3] ?? this.#nextKeySpecIndex);
      this.#nextKeySpecIndex = Math.max(this.#nextKeySpecIndex, spec.keySpecIndex + 1);
    }
    this.#at++;
    return spec;
  }

  /** Stops before the closing bracket. */
  #readGroup(name: string, closing: string): Draft {
    const parts = [this.#readArgument()];
    const isChoice = this.#peek() === "|";
    while (this.#peek() !== closing) {
      if (this.#peek() === "") this.#fail(`"${closing}"`);
      if (this.#skip("|") !== isChoice) this.#fail("a block around a choice of several arguments");
      parts.push(this.#readArgument());
    }
    return { name, type: isChoice ? "oneof" : "block", arguments: parts };
  }

  #peek(): string {
    return this.#words[this.#at] ?? "";
  }

  #take(): string {
    return this.#words[this.#at++]!;
  }

  #skip(word: string): boolean {
    if (this.#peek() !== word) return false;
    this.#at++;
    return true;
  }

  #fail(expected: string): never {
    const place = this.#peek() === "" ? "the end" : `"${this.#peek()}"`;
    throw new Error(`Wrong syntax line "${this.#line}": expected ${expected} at ${place}`);
  }
}
