// Runs Lua on an engine with a few commands on a map of strings, and shows what it answers in one line.

import type { ImageDelta } from "../../src/script/image-delta.ts";
import { luaBuild } from "../../src/script/lua-build.ts";
import { stringsOf } from "../../src/base/argument-views.ts";
import { assert } from "../../src/base/assert.ts";
import { engines } from "../../src/engine/scripts/programs.ts";
import { type ScriptLimits, tightLimits } from "../../src/script/limits.ts";
import { type Program, ScriptEngine, type ScriptHost } from "../../src/script/script-engine.ts";
import type { ReplySink } from "../../src/script/value-reader.ts";
import type { Variant } from "../../src/script/variants.ts";

const latestVariant: Variant = "64-bit-7.4-direct";

export class ScriptHarness {
  readonly engine: ScriptEngine;
  readonly strings = new Map<string, string>();
  readonly logged: string[] = [];
  seed = 1;
  /** At the last call of the last run; 0 without one. */
  stepsLeft = 0;
  limits: ScriptLimits = tightLimits;
  readonly #host: ScriptHost = {
    steps: 0,
    garbageBytes: 0,
    call: (args, reply, budget) => {
      const [name = "", key = "", value = ""] = stringsOf(args);
      this.stepsLeft = budget.stepsLeft;
      const known = this.strings.get(key);
      if (name === "GET") {
        if (known === undefined) reply.nil();
        else reply.bulk(known);
      } else if (name === "SET") {
        this.strings.set(key, value);
        reply.ok();
      } else if (name === "INCR") {
        const next = Number(known ?? 0) + 1;
        this.strings.set(key, String(next));
        reply.integer(next);
      } else if (name === "LONG") reply.bulk("x".repeat(Number(key)));
      else if (name === "MANY") {
        const each = "x".repeat(1_000_000);
        reply.array(Number(key));
        for (let left = Number(key); left > 0; left--) reply.bulk(each);
      } else reply.error("ERR Unknown Redis command called from script");
    },
    errorReply: (error) => error,
    mayCall: ([name]) => (name === "GET" ? true : name === "SET" ? false : null),
    log: (level, text) => this.logged.push(`${level} ${text}`),
    seed: () => this.seed,
  };

  /** Uses the process' engine of `variant` by default: a new engine compiles Lua again, which takes a quarter of a second. */
  constructor(variant: Variant = latestVariant, engine: ScriptEngine = engines[variant]) {
    this.engine = engine;
  }

  /** A harness with an engine that has run nothing yet. */
  static withNewEngine(variant: Variant = latestVariant): ScriptHarness {
    return new ScriptHarness(variant, new ScriptEngine(variant));
  }

  /** The reply to `text` with ARGV, or how it ended without one. */
  run(text: string, ...args: readonly string[]): string {
    const program = this.engine.compile({ text, name: "sha" });
    if (typeof program === "string") return `does not compile: ${program}`;
    return this.runProgram(program, args, null);
  }

  /** The same for a compiled script, or for a function of a library. */
  runProgram(program: Program, args: readonly string[], functionName: string | null): string {
    this.stepsLeft = 0;
    const sink = new LineSink();
    const given = { args, firstKey: 0, keyCount: 0, functionName, limits: this.limits };
    const outcome = this.engine.run(program, given, this.#host, sink);
    assert(outcome === "replied" || sink.line === "", "no reply but at the end");
    return outcome === "replied" ? sink.line.trim() : outcome;
  }
}

class LineSink implements ReplySink {
  line = "";
  nil(): void {
    this.line += "nil ";
  }
  integer(value: number | bigint): void {
    this.line += `${value} `;
  }
  bulkSlice(bytes: Buffer, from: number, to: number): void {
    this.line += `${JSON.stringify(bytes.latin1Slice(from, to))} `;
  }
  simple(text: string): void {
    this.line += `+${text} `;
  }
  error(text: string): void {
    this.line += `-${text} `;
  }
  array(length: number): void {
    this.line += `*${length} `;
  }
  map(pairs: number): void {
    this.line += `%${pairs} `;
  }
  set(length: number): void {
    this.line += `~${length} `;
  }
  double(value: number): void {
    this.line += `,${value} `;
  }
  boolean(value: boolean): void {
    this.line += `#${value} `;
  }
  bigNumber(digits: string): void {
    this.line += `(${digits} `;
  }
  verbatim(format: string, text: string): void {
    this.line += `=${format}:${text} `;
  }
}

/** The whole of a state, built in empty memory. */
export function imageOf(state: ImageDelta): { variables: Buffer; heap: Buffer } {
  const { variablesAddress, stackEndAddress, heapAddress, heapEndWord } = luaBuild;
  const bytes = Buffer.alloc(512 * 1024);
  const words = new Int32Array(bytes.buffer);
  bytes.set(state.reference.variables, variablesAddress);
  bytes.set(state.reference.heap, heapAddress);
  state.apply(bytes, words);
  return {
    variables: bytes.subarray(variablesAddress, stackEndAddress),
    heap: bytes.subarray(heapAddress, words[heapEndWord]),
  };
}
