// Runs Lua as Redis does, the same on every replica: what a script answers and does follows from its text, its arguments, the
// answers of its commands and the seed that its host gives, and from nothing else. That holds for the moment at which it has taken
// too long or too much memory, too. See lua-machine.ts for how.
//
//   text ─► compile: the state of a fresh machine that has read it ─► run: back to that state, arguments in, `enter`, reply out
//
// It knows no Redis command: a host does what redis.call asks. Nothing is loaded before the first script.

import type { Arguments, GivenArguments } from "../base/argument-views.ts";
import { assert } from "../base/assert.ts";
import { byteAt, type ByteString, writeBytes } from "../base/byte-range.ts";
import { lazily } from "../base/lazily.ts";
import { recordGarbage, recordScriptStart } from "../base/command-garbage.ts";
import { CallArguments } from "./call-arguments.ts";
import { engineModule } from "./engine-module.ts";
import { type Image, ImageDelta } from "./image-delta.ts";
import { type ScriptLimits, tightLimits } from "./limits.ts";
import loading from "./loading.lua" with { type: "text" };
import { LuaMachine, type MachineHost, MachineFault, type ReplyPlace } from "./lua-machine.ts";
import { errorAt, isCutAtDepth, type ReplySink, readValue } from "./value-reader.ts";
import { replyBytesMax, ValueWriter } from "./value-writer.ts";
import { bootstrapOf, redisVersionIn, type Variant } from "./variants.ts";
import { exchange } from "./write-marks.ts";
import { CorruptValueError } from "../base/corrupt-value.ts";

/** What is left of the steps that a script may take. */
export interface Budget {
  readonly stepsLeft: number;
}

/** What a running script may do. */
export interface ScriptHost {
  /** Runs a command and writes its reply; `args` may be empty. It may do neither if it charges more than is left of `budget`. */
  call(args: GivenArguments, reply: ValueWriter, budget: Budget): void;
  /** The charge for the last `call` or `mayCall`. */
  readonly steps: number;
  /** An estimate of the garbage that the last `call` has left, beside its arguments and its reply. */
  readonly garbageBytes: number;
  /** Is told the size of the script's heap, and returns how large that may become. Asked at the start, and before and after each call. */
  heapBytesMax?(heapBytes: number): number;
  /** Whether redis.call would be allowed to; null when there is no such command. */
  mayCall(args: readonly string[], budget: Budget): boolean | null;
  /** The host has given up the run, which then ends without a reply. */
  readonly isAbandoned?: boolean;
  /** A run that has lacked memory ends as such, even if the script has caught that. */
  readonly isWhole?: boolean;
  /** Is told the size of the script's result before that is read, and may give up the run. */
  chargeReply?(bytes: number): void;
  /** The reply for a script that ends with this error. */
  errorReply(error: string): string;
  /** `level` is 0 for debugging to 3 for warnings. */
  log(level: number, text: string): void;
  /** For math.random; the same on every replica. */
  seed(): number;
}

/** A function as a library has registered it. */
export interface RegisteredFunction {
  readonly name: string;
  readonly description: string | null;
  readonly flags: readonly string[];
}

export interface ScriptSource {
  readonly text: string;
  /** Shown in errors. */
  readonly name: string;
  /** Given for a library: told of each function, it answers with an error text or null. */
  readonly register?: (registered: RegisteredFunction) => string | null;
}

/** Where things are in a machine's memory, in the state after its start and in all that follow from it. */
interface Entrance {
  /** The code that enters a script. */
  readonly code: ReplyPlace;
  /** Room for the address of its reply. */
  readonly result: number;
}

/** A script or library that has been compiled, as the state of a machine. */
export interface Program {
  /** Only an engine of this variant can run it. */
  readonly variant: Variant;
  readonly state: ImageDelta;
  readonly entrance: Entrance;
}

/** A machine that has been started, and has not compiled anything yet. */
interface Base extends Program {
  /** The state after compiling an empty text, from which that of any program differs little. */
  readonly reference: Image;
}

/** The arguments of a run: `args` from `firstKey` on, of which `keyCount` are KEYS. */
export interface ScriptArguments {
  readonly args: Arguments;
  readonly firstKey: number;
  readonly keyCount: number;
  /** Of a library; null for a script. */
  readonly functionName: string | null;
  readonly limits: ScriptLimits;
}

const noArguments: ScriptArguments = {
  args: [],
  firstKey: 0,
  keyCount: 0,
  functionName: null,
  limits: tightLimits,
};

/**
 * How a run ended: with its reply; or without, because it had taken all steps that it may, or because no room was left in the engine
 * for a reply or for the script's own calls within calls, or because it needed more than `ScriptHost.heapBytesMax`. A reply
 * that is nested too deeply ends only a run that `isWhole`; any other replies with an error in the place of the inner tables.
 */
export type Outcome = "replied" | "stopped" | "overflowed" | "lacked-memory" | "nested-too-deeply";

/** The error text of `compile` for a script or a library that is beyond `tightLimits`. */
export const tooCostlyToCompile = "it takes too long, or too much memory";

/** For long texts that the host hashes or logs. */
const bytesPerStep = 4;
/** Estimates of the garbage that a call leaves. */
const garbageBytesPerReplyByte = 3;
const hasherBytes = 512;

/** Memory that a machine keeps between two runs. */
const keptHeapBytes = 8 * 1024 * 1024;
const entryName = "__redis__err__handler";
const sourcePartBytes = 512;
const callMark = "\x01";

/** One of each variant is enough for a whole process: a run leaves nothing behind. */
export class ScriptEngine {
  /** By the last run. */
  stepsTaken = 0;
  /** The last run has ended with an error, or without a reply. */
  hasFailed = false;
  /** That error; "" without one. */
  lastError = "";
  /** The heap that it was last allowed. */
  heapBytesMax = Infinity;
  readonly #variant: Variant;
  readonly #bootstrap = lazily(() => bootstrapOf(this.#variant));
  #module: WebAssembly.Module | null = null;
  #machine: LuaMachine | null = null;
  /** Of scripts and of libraries, which find other functions around them. */
  #scriptBase: Base | null = null;
  #libraryBase: Base | null = null;
  /** Of libraries that are tried. */
  #trialBase: Base | null = null;
  #entrance: Entrance | null = null;
  readonly #writer = new ValueWriter();
  readonly #place: ReplyPlace = { address: 0, length: 0 };
  #host: ScriptHost | null = null;
  #source: ScriptSource | null = null;
  readonly #arguments = lazily(() => new CallArguments(this.#variant));
  #isLibrary = false;
  #isTrial = false;

  constructor(variant: Variant) {
    this.#variant = variant;
  }

  /** Reads a script or a library; gives an error text if it has mistakes. */
  compile(source: ScriptSource): Program | string {
    const base = source.register === undefined ? this.#baseOfScripts() : this.#baseOfLibraries();
    const problem = this.#read(source, base);
    const program = problem ?? {
      variant: this.#variant,
      state: new ImageDelta(this.#freshMachine().state, base.reference),
      entrance: base.entrance,
    };
    this.#rest();
    return program;
  }

  /** Reads a library that finds no more around it than Redis gives it meanwhile. An error text, or null if it has no mistakes. */
  tryLoading(source: Required<ScriptSource>): string | null {
    this.#trialBase ??= this.#newBase(true, true);
    const problem = this.#read(source, this.#trialBase);
    this.#rest();
    return problem;
  }

  #read(source: ScriptSource, base: Program): string | null {
    assert(this.#host === null, "no script that runs");
    this.#source = source;
    const problem = new FirstError();
    const outcome = this.#enter(this.#freshMachine(), base, noArguments, problem);
    this.#source = null;
    if (outcome === "replied") return problem.text;
    const isEndless = outcome === "stopped" && source.register !== undefined;
    return isEndless ? "registering functions: ERR FUNCTION LOAD timeout" : tooCostlyToCompile;
  }

  /** Runs a program to its end, and gives what it returns to `sink`, if there is one. A run cannot begin within another. */
  run(program: Program, args: ScriptArguments, host: ScriptHost, sink: ReplySink | null): Outcome {
    assert(this.#host === null, "one script at a time");
    assert(program.variant === this.#variant, "a program of this variant");
    this.#host = host;
    try {
      return this.#enter(this.#freshMachine(), program, args, sink);
    } finally {
      this.#host = null;
      this.#rest();
    }
  }

  #rest(): void {
    this.#writer.shrink();
    if (this.#machine?.shrink(keptHeapBytes) !== false) return;
    this.#machine = null;
    this.#arguments().clear();
  }

  #enter(machine: LuaMachine, program: Program, args: ScriptArguments, sink: ReplySink | null): Outcome {
    const { code, result } = program.entrance;
    recordScriptStart();
    machine.restore(program.state);
    this.#writer.protocol = 2;
    machine.begin(args.limits);
    this.#limitMemory(machine, 0);
    this.stepsTaken = args.limits.stepsMax;
    this.hasFailed = true;
    this.lastError = "";
    let replyAt: number;
    try {
      const place = writeArguments(machine, args, this.#variant);
      if (place === null) return overflowOf(machine);
      replyAt = machine.evaluate(code, place, args.keyCount, result);
    } catch (error) {
      // The call has left the machine in the middle of the script.
      if (error instanceof CorruptValueError) machine.reset();
      // A trap of the meter, or the end of what the machine can do.
      if (!(error instanceof WebAssembly.RuntimeError || error instanceof MachineFault)) throw error;
      const outcome = machine.isExhausted ? "stopped" : overflowOf(machine);
      machine.reset();
      return outcome;
    }
    this.stepsTaken -= machine.stepsLeft;
    if (replyAt === 0) return overflowOf(machine);
    const error = errorAt(machine.bytes, replyAt);
    this.hasFailed = error !== null;
    this.lastError = error ?? "";
    if (this.hasFailed && machine.hasLackedMemory) return "lacked-memory";
    if (this.#host?.isWhole === true) {
      if (machine.hasLackedMemory || machine.hasUsedAllMemory) return overflowOf(machine);
      const length = machine.lengthOfResult(result);
      if (isCutAtDepth(machine.bytes, replyAt, length)) return "nested-too-deeply";
      this.#host.heapBytesMax?.(machine.heapBytes);
      this.#host.chargeReply?.(length);
    }
    if (sink === null || this.#host?.isAbandoned === true) return "replied";
    if (error === null) readValue(machine.bytes, replyAt, this.#writer.protocol, sink);
    else sink.error(this.#host?.errorReply(error) ?? error);
    return "replied";
  }

  /** `heldBytes` are in use outside the heap. The reply of a call takes its size in the writer, and twice that in the heap. */
  #limitMemory(machine: LuaMachine, heldBytes: number): void {
    const { heapBytes } = machine;
    const allowedBytes = (this.#host?.heapBytesMax?.(heapBytes) ?? Infinity) - heldBytes;
    this.heapBytesMax = Math.max(allowedBytes, keptHeapBytes);
    machine.limitHeap(this.heapBytesMax);
    if (heldBytes === 0) this.#writer.bytesMax = Math.min(replyBytesMax, Math.floor(this.heapBytesMax / 3));
  }

  #baseOfScripts(): Base {
    this.#scriptBase ??= this.#newBase(false);
    return this.#scriptBase;
  }

  #baseOfLibraries(): Base {
    this.#libraryBase ??= this.#newBase(true);
    return this.#libraryBase;
  }

  #newBase(isLibrary: boolean, isTrial = false): Base {
    this.#isLibrary = isLibrary;
    this.#isTrial = isTrial;
    this.#module ??= new WebAssembly.Module(engineModule(this.#variant));
    this.#machine = new LuaMachine(this.#module, this.#machineHost);
    this.#machine.start();
    assert(this.#entrance !== null, "a machine that was prepared");
    const image = this.#machine.image();
    const started = { variant: this.#variant, state: new ImageDelta(image, image), entrance: this.#entrance };
    // With a name as long as that of a script, more objects lie where those of a script will.
    const problem = this.#read({ text: "", name: sha1Hex("") }, started);
    assert(problem === null, "an empty text that compiles");
    return { ...started, reference: this.#machine.image() };
  }

  #freshMachine(): LuaMachine {
    assert(this.#module !== null, "a program that was compiled here");
    this.#machine ??= new LuaMachine(this.#module, this.#machineHost);
    return this.#machine;
  }

  readonly #machineHost: MachineHost = {
    prepare: () => {
      const machine = this.#machine!;
      const result = machine.allocate(8);
      const code = writeText(machine, bootstrapCode);
      // Allocated, since they may be used twice.
      const args = writeText(machine, "\0\0\0\0");
      const problem = new FirstError();
      readValue(machine.bytes, machine.evaluate(code, args, 0, result), 2, problem);
      if (this.#isTrial) {
        const confinement = writeText(machine, loading);
        readValue(machine.bytes, machine.evaluate(confinement, args, 0, result), 2, problem);
      }
      assert(problem.text === null, `a bootstrap without mistakes: ${problem.text}`);
      this.#entrance = { code: writeEntry(machine, this.#variant), result };
    },
    call: (address, length, mayRaise) => {
      const machine = this.#machine!;
      const writer = this.#writer;
      writer.clear();
      const reader = this.#arguments();
      const args = reader.read(machine, address, length);
      const first = args.all[0] ?? "";
      if (first.length > 0 && byteAt(first, 0) === 0) this.#answerBootstrap(args.strings);
      else if (this.#host === null)
        writer.error("ERR redis.call can only be called inside a script invocation");
      else {
        writer.errorMark = mayRaise ? callMark : "";
        this.#limitMemory(machine, 0);
        this.#host.call(args, writer, machine);
        this.#limitMemory(machine, writer.length);
        writer.errorMark = "";
        machine.called(this.#host.steps);
      }
      const reply = this.#reply(machine);
      recordGarbage(
        reader.garbageBytes + reply.length * garbageBytesPerReplyByte + (this.#host?.garbageBytes ?? 0),
      );
      return reply;
    },
    log: (level, address, length) => {
      const machine = this.#machine!;
      machine.charge(length / bytesPerStep);
      this.#host?.log(level, machine.bytes.latin1Slice(address, address + length));
      recordGarbage(length);
    },
    sha1hex: (address, length) => {
      const machine = this.#machine!;
      machine.charge(length / bytesPerStep);
      const digest = sha1Hex(machine.bytes.subarray(address, address + length));
      recordGarbage(hasherBytes);
      return writeText(machine, digest);
    },
  };

  #reply(machine: LuaMachine): ReplyPlace {
    const { length, isCut } = this.#writer;
    machine.hasLackedMemory ||= isCut && length <= replyBytesMax;
    const address = isCut ? 0 : inputAddress(machine, length, this.#variant);
    if (address === 0) throw new MachineFault("no room in memory");
    this.#writer.copyTo(machine.bytes, address);
    this.#place.address = address;
    this.#place.length = length;
    return this.#place;
  }

  /** What bootstrap.lua asks for itself. */
  #answerBootstrap(args: readonly string[]): void {
    const request = args[0]!.slice(1);
    const writer = this.#writer;
    if (request === "isLibrary") writer.integer(this.#isLibrary ? 1 : 0);
    else if (request === "version") writer.bulk(redisVersionIn(this.#variant));
    else if (request === "versionNumber") writer.integer(versionNumber(redisVersionIn(this.#variant)));
    else if (request === "name") writer.bulk(this.#source?.name ?? "");
    else if (request === "source") writer.bulk(partOf(this.#source?.text ?? "", args));
    else if (request === "bootstrap") writer.bulk(partOf(this.#bootstrap(), args));
    else if (request === "register") this.#register(args);
    else if (request === "seed") writer.integer(this.#host?.seed() ?? 0);
    else if (request === "setresp") {
      writer.protocol = args[1] === "3" ? 3 : 2;
      this.#machine!.nilIsNil = writer.protocol === 3;
      writer.ok();
    } else if (request === "acl") {
      const may = this.#host?.mayCall(args.slice(1), this.#machine!) ?? null;
      this.#machine!.charge(this.#host?.steps ?? 0);
      if (may === null) writer.error("ERR Invalid command passed to redis.acl_check_cmd()");
      else writer.integer(may ? 1 : 0);
    } else writer.nil();
  }

  #register(args: readonly string[]): void {
    const [, name = "", isDescribed, description = "", ...flags] = args;
    const registered = { name, description: isDescribed === "1" ? description : null, flags };
    const problem = this.#source?.register?.(registered) ?? null;
    if (problem === null) this.#writer.ok();
    else this.#writer.error(problem);
  }
}

/** Reads `bootstrap.lua` part by part, and clears up after each: all the memory that this takes is copied for every script. */
const bootstrapCode = `
  local at, host = 0, redis.pcall
  assert(load(function()
    local part = host('\\0bootstrap', at)
    at = at + #part
    collectgarbage()
    return part
  end, '=vlot'))()`;

/** A byte for each part: 7.2.7 is 0x070207. */
function versionNumber(version: string): number {
  return version.split(".").reduce((number, part) => number * 256 + Number(part), 0);
}

function partOf(text: string, [, from]: readonly string[]): string {
  return text.slice(Number(from), Number(from) + sourcePartBytes);
}

/** `bytes` as 40 hexadecimal digits. */
export function sha1Hex(bytes: Uint8Array | string): string {
  const input = typeof bytes === "string" ? Buffer.from(bytes, "latin1") : bytes;
  return new Bun.CryptoHasher("sha1").update(input).digest("hex");
}

function writeText(machine: LuaMachine, text: string): ReplyPlace {
  const address = machine.allocate(text.length);
  if (address === 0) throw new MachineFault("no room in memory");
  machine.bytes.latin1Write(text, address, text.length);
  return { address, length: text.length };
}

/** The direct variant takes a function's name, without a length, in the place of code that calls it. */
function writeEntry(machine: LuaMachine, variant: Variant): ReplyPlace {
  if (variant !== "64-bit-7.4-direct") return writeText(machine, `return ${entryName}()`);
  return { address: writeText(machine, `${entryName}\0`).address, length: 0 };
}

/** Where to write so many bytes of a script's arguments or a command's reply; 0 when there is no room. */
function inputAddress(machine: LuaMachine, length: number, variant: Variant): number {
  return variant === "64-bit-7.4-direct" && length <= exchange.bytes
    ? exchange.address
    : machine.allocate(length);
}

/** Puts the arguments into the machine as KEYS and ARGV are made of; null when there is no room. */
function writeArguments(machine: LuaMachine, given: ScriptArguments, variant: Variant): ReplyPlace | null {
  const { args, firstKey, functionName } = given;
  let count = args.length - firstKey;
  let length = 4 + count * 4;
  for (let index = firstKey; index < args.length; index++) length += args[index]!.length;
  if (functionName !== null) {
    count++;
    length += 4 + functionName.length;
  }
  const address = inputAddress(machine, length, variant);
  if (address === 0) return null;
  machine.view.setInt32(address, count, true);
  let at = address + 4;
  for (let index = firstKey; index < args.length; index++) at = writeArgument(machine, at, args[index]!);
  if (functionName !== null) writeArgument(machine, at, functionName);
  return { address, length };
}

function writeArgument({ bytes, view }: LuaMachine, at: number, text: ByteString): number {
  view.setInt32(at, text.length, true);
  writeBytes(bytes, at + 4, text);
  return at + 4 + text.length;
}

/** Keeps the text of an error, where nothing else is expected. */
class FirstError implements ReplySink {
  text: string | null = null;
  error(text: string): void {
    this.text ??= text;
  }
  nil(): void {}
  integer(): void {}
  bulkSlice(): void {}
  simple(): void {}
  array(): void {}
  map(): void {}
  set(): void {}
  double(): void {}
  boolean(): void {}
  bigNumber(): void {}
  verbatim(): void {}
}

function overflowOf({ hasLackedMemory }: LuaMachine): Outcome {
  return hasLackedMemory ? "lacked-memory" : "overflowed";
}
