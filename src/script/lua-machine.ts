// The engine itself: one WebAssembly instance, and the few functions that it asks of its host. Its whole state is its memory, so
// a state can be kept as a copy of the part in use, and going back to it takes little time (`restore`). Every script starts from such a
// copy: what it does depends on nothing that ran before, not even where its tables lie in memory, and it leaves nothing behind.

import { assert } from "../base/assert.ts";
import { recordGarbage } from "../base/command-garbage.ts";
import { platform } from "../platform/platform.ts";
import type { Image, ImageDelta } from "./image-delta.ts";
import { type ScriptLimits, wideLimits } from "./limits.ts";
import { luaBuild } from "./lua-build.ts";
import { pageBytes } from "./metering.ts";
import { counterWords, lineShift, marksAddress, savedAddress, savedEndMax } from "./write-marks.ts";

/** What scripts reach the host by. Addresses and lengths are of the machine's memory. */
export interface MachineHost {
  /** Takes the arguments of redis.call (`mayRaise`) or redis.pcall and gives the address of the reply; see `allocate`. */
  call(address: number, length: number, mayRaise: boolean): ReplyPlace;
  log(level: number, address: number, length: number): void;
  sha1hex(address: number, length: number): ReplyPlace;
  /** The API is there and not yet locked: the time to add to it. */
  prepare(): void;
}

export interface ReplyPlace {
  address: number;
  length: number;
}

interface Exports {
  readonly memory: WebAssembly.Memory;
  readonly __indirect_function_table: WebAssembly.Table;
  readonly __wasm_call_ctors: () => void;
  readonly set_limits: (steps: number, replyBytes: number, argumentBytes: number) => void;
  readonly set_compat: (flags: number) => void;
  readonly init: () => number;
  readonly alloc: (bytes: number) => number;
  readonly eval_with_args: (
    ...addresses: [
      result: number,
      code: number,
      codeLength: number,
      args: number,
      length: number,
      keys: number,
    ]
  ) => void;
  readonly setThrew: (threw: number, value: number) => void;
  readonly _emscripten_stack_restore: (pointer: number) => void;
  readonly emscripten_stack_get_current: () => number;
  readonly undo: (firstLine: number, lastLine: number) => void;
}

/** The machine cannot go on with this script. The next one starts from a state before it. */
export class MachineFault extends Error {
  override readonly name = "MachineFault";
}

/** Thrown through the engine for C's longjmp. */
const longJump = new Error("longjmp");
/** What that costs: 6 us, where a step takes 5 ns. */
const stepsPerJump = 1000;
/** The runtime records the stack at each throw. */
const garbageBytesPerJump = 1024;
/**
 * C functions within each other. The deepest that there is, a pattern that calls itself, takes 0.9 kB of the process' own stack for
 * each when the runtime has optimized it, and of that stack 5 MB may be used. A process that came to its end there could not go on.
 */
const levelsMax = 2500;
const luaStepsMax = 0xffff_ffff;
const { steps: stepsWord, levels: levelsWord, pages: pagesWord } = counterWords;
/** To save a state costs as much as to restore it in full, so it is done for a state or a reference that is restored so often in a row. */
const repeatsToSave = { state: 16, reference: 3 } as const;

/** Takes address space for the most that a script may have, and as much memory of it as its scripts have used. */
export class LuaMachine {
  /** All memory; it never grows. */
  readonly bytes: Buffer;
  /** The same memory, for numbers at any address. */
  readonly view: DataView;
  /** An allocation of this run has failed because of `limitHeap`. */
  hasLackedMemory = false;
  /** The same for `ScriptLimits.memoryPages`. */
  hasUsedAllMemory = false;
  readonly #words: Int32Array;
  #pagesMax = 0;
  readonly #host: MachineHost;
  readonly #exports: Exports;
  /** Steps that the script may take until its next call, as they were when it was told so; and how many in all from there on. */
  #granted = 0;
  #left = 0;
  #idleStepsMax = 0;
  /** The state that was restored last, how often in a row, and how often in a row its reference was. */
  #restored: ImageDelta | null = null;
  #stateRepeats = 0;
  #referenceRepeats = 0;
  /** What `undo` goes back to, and where it ends. Since it was saved, every write to it has left a mark. */
  #saved: ImageDelta | Image | null = null;
  #savedEnd = 0;
  /** Entries of the engine's table of functions: to look one up takes 50 ns. */
  readonly #invoked: ((first: number, second: number) => void)[] = [];

  constructor(module: WebAssembly.Module, host: MachineHost) {
    this.#host = host;
    this.#exports = instanceExports(new WebAssembly.Instance(module, this.#imports()));
    const memory = this.#exports.memory.buffer;
    this.bytes = Buffer.from(memory);
    this.view = new DataView(memory);
    this.#words = new Int32Array(memory);
    this.#words[pagesWord] = wideLimits.memoryPages;
    this.reset();
  }

  /** Starts Lua, with `prepare`. To be called before anything else, unless a state is restored that another machine had. */
  start(): void {
    this.#exports.__wasm_call_ctors();
    // The engine's own count of Lua's instructions must not end before the meter's.
    this.#exports.set_limits(luaStepsMax, 0, 0);
    this.#exports.set_compat(0);
    assert(this.#exports.init() === 0, "a Lua that starts");
  }

  /** Where the heap ends. */
  get heapEnd(): number {
    return this.#words[luaBuild.heapEndWord]!;
  }

  /** Gives the memory of the heap behind its first `keptBytes` back to the system, after a run. False when that cannot be. */
  shrink(keptBytes: number): boolean {
    const keptEnd = luaBuild.heapAddress + keptBytes;
    return this.heapEnd <= keptEnd || platform.releaseBytes(this.bytes.subarray(keptEnd, this.heapEnd));
  }

  /** A run begins that may take so much. */
  begin({ stepsMax, idleStepsMax, memoryPages }: ScriptLimits): void {
    this.#words[pagesWord] = this.#pagesMax = memoryPages;
    this.hasLackedMemory = this.hasUsedAllMemory = false;
    this.#idleStepsMax = idleStepsMax;
    this.#left = stepsMax;
    this.#grant();
  }

  get heapBytes(): number {
    return this.heapEnd - luaBuild.heapAddress;
  }

  /** The heap does not grow beyond `heapBytesMax`, if that is less than the limit of the run. */
  limitHeap(heapBytesMax: number): void {
    const pages = Math.floor((luaBuild.heapAddress + heapBytesMax) / pageBytes);
    this.#words[pagesWord] = Math.min(this.#pagesMax, pages);
  }

  /** How many steps the script may still take in all. */
  get stepsLeft(): number {
    return this.#left - (this.#granted - this.#words[stepsWord]!);
  }

  /** The script has made a call, which cost the host as much work as `steps`. When that is more than it has left, it ends there. */
  called(steps: number): void {
    this.#left -= this.#granted - this.#words[stepsWord]! + Math.floor(steps);
    this.#grant();
  }

  /** Takes steps for what the host does without a call. */
  charge(steps: number): void {
    if (steps >= 1) this.#words[stepsWord] = Math.max(-1, this.#words[stepsWord]! - Math.floor(steps));
  }

  #grant(): void {
    this.#granted = Math.max(-1, Math.min(this.#left, this.#idleStepsMax));
    this.#words[stepsWord] = this.#granted;
  }

  /** The run that was ended by a trap had taken all steps that it may. */
  get isExhausted(): boolean {
    return this.#words[stepsWord]! < 0;
  }

  /** Whether redis.call gives nil and not false where there is nothing, as with RESP3. */
  set nilIsNil(isNil: boolean) {
    this.#words[luaBuild.nilIsNilWord] = isNil ? 1 : 0;
    this.#mark(luaBuild.nilIsNilWord * 4, 4);
  }

  /** Makes the machine fit for use after a run that did not come to its end. */
  reset(): void {
    this.#words[levelsWord] = levelsMax;
    this.#words[stepsWord] = 0x7fff_ffff;
    this.#exports._emscripten_stack_restore(luaBuild.heapAddress);
  }

  /** A view of the state, valid until the machine is used again. */
  get state(): Image {
    const { variablesAddress, stackEndAddress, heapAddress } = luaBuild;
    return {
      variables: this.bytes.subarray(variablesAddress, stackEndAddress),
      heap: this.bytes.subarray(heapAddress, this.heapEnd),
    };
  }

  /** A copy of the state as it is. */
  image(): Image {
    const { variables, heap } = this.state;
    return { variables: new Uint8Array(variables), heap: new Uint8Array(heap) };
  }

  /**
   * Goes back to a state. If the state or its reference is saved, only the lines that have changed are copied. Otherwise all 70 kB are,
   * which takes 3 us in a pipeline and several times that when the process has just woken.
   */
  restore(state: ImageDelta): void {
    const { reference } = state;
    const previous = this.#restored;
    this.#stateRepeats = state === previous ? this.#stateRepeats + 1 : 1;
    this.#referenceRepeats = reference === previous?.reference ? this.#referenceRepeats + 1 : 1;
    this.#restored = state;
    if (this.#saved === state) return this.#undo();
    if (this.#saved === reference) this.#undo();
    else this.#load(reference);
    state.apply(this.bytes, this.#words);
    if (this.#stateRepeats === repeatsToSave.state) this.#save(state, this.heapEnd);
  }

  #undo(): void {
    const { variablesAddress, stackEndAddress, heapAddress } = luaBuild;
    this.#exports.undo(variablesAddress >> lineShift, stackEndAddress >> lineShift);
    this.#exports.undo(heapAddress >> lineShift, this.#savedEnd >> lineShift);
  }

  #load(reference: Image): void {
    const { variablesAddress, heapAddress } = luaBuild;
    const { variables, heap } = reference;
    this.bytes.set(variables, variablesAddress);
    this.bytes.set(heap, heapAddress);
    this.#saved = null;
    if (this.#referenceRepeats >= repeatsToSave.reference) this.#save(reference, heapAddress + heap.length);
  }

  /** Marks that are left from other states only make the first `undo` copy more. */
  #save(saved: ImageDelta | Image, end: number): void {
    if (end > savedEndMax) return;
    const { variablesAddress, stackEndAddress, heapAddress } = luaBuild;
    this.#saved = saved;
    this.#savedEnd = end;
    // From the beginning of a line, which may have constants too.
    const first = (variablesAddress >> lineShift) << lineShift;
    this.bytes.copyWithin(savedAddress + first, first, stackEndAddress);
    this.bytes.copyWithin(savedAddress + heapAddress, heapAddress, end);
  }

  /** The address of `count` new bytes, which the host may write to; 0 when there is no room. */
  allocate(count: number): number {
    const address = this.#exports.alloc(count);
    if (address !== 0) this.#mark(address, count);
    return address;
  }

  /** The host writes to these bytes. */
  #mark(address: number, count: number): void {
    const last = Math.min(address + count, savedEndMax) >> lineShift;
    for (let line = address >> lineShift; line <= last; line++) this.bytes[marksAddress + line] = 1;
  }

  /** Runs `code`, whose text is at an address, with arguments in the engine's form; gives the address of the result. */
  evaluate(code: ReplyPlace, args: ReplyPlace, keyCount: number, result: number): number {
    this.#exports.eval_with_args(result, code.address, code.length, args.address, args.length, keyCount);
    return this.#words[result >> 2]!;
  }

  /** The size of what `evaluate` has given. */
  lengthOfResult(result: number): number {
    return this.#words[(result >> 2) + 1]!;
  }

  #imports(): Bun.WebAssembly.Imports {
    const host = this.#host;
    const unused = (): never => {
      throw new MachineFault("the engine gave up");
    };
    const system = {
      clock_time_get: unused,
      fd_write: unused,
      fd_read: unused,
      fd_close: unused,
      fd_seek: unused,
    };
    return {
      wasi_snapshot_preview1: system,
      env: {
        host_redis_props: (place: number): void => {
          host.prepare();
          this.#answer(place, { address: 0, length: 0 });
        },
        host_redis_log: (level: number, address: number, length: number): void =>
          host.log(level, address, length),
        host_sha1hex: (place: number, address: number, length: number): void =>
          this.#answer(place, host.sha1hex(address, length)),
        host_redis_setresp: unused,
        host_redis_call: (place: number, address: number, length: number): void =>
          this.#answer(place, host.call(address, length, true)),
        host_redis_pcall: (place: number, address: number, length: number): void =>
          this.#answer(place, host.call(address, length, false)),
        invoke_vii: this.#invoke,
        _emscripten_throw_longjmp: (): never => {
          throw longJump;
        },
        // The memory has its full size from the beginning.
        emscripten_resize_heap: (end: number): number => {
          if (end >>> 0 <= this.#pagesMax * pageBytes) this.hasLackedMemory = true;
          else this.hasUsedAllMemory = true;
          return 0;
        },
        exit: unused,
        _abort_js: unused,
        __assert_fail: unused,
        __syscall_openat: unused,
        __syscall_fcntl64: unused,
        __syscall_ioctl: unused,
        __syscall_dup3: unused,
      },
    };
  }

  #answer(place: number, { address, length }: ReplyPlace): void {
    this.#words[place >> 2] = address;
    this.#words[(place >> 2) + 1] = length;
  }

  /** Calls a C function that may end by longjmp. */
  readonly #invoke = (index: number, first: number, second: number): void => {
    const exports = this.#exports;
    const stack = exports.emscripten_stack_get_current();
    const levels = this.#words[levelsWord]!;
    try {
      (this.#invoked[index] ??= exports.__indirect_function_table.get(index))(first, second);
    } catch (error) {
      if (error !== longJump) throw error;
      this.#words[levelsWord] = levels;
      this.#words[stepsWord]! -= stepsPerJump;
      exports._emscripten_stack_restore(stack);
      exports.setThrew(1, 0);
      recordGarbage(garbageBytesPerJump);
    }
  };
}

function instanceExports(instance: WebAssembly.Instance): Exports {
  const exports = instance.exports;
  assert(isLua(exports), "the exports of the engine");
  return exports;
}

function isLua(exports: object): exports is Exports {
  return "eval_with_args" in exports && "undo" in exports;
}
