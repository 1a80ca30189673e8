// The direct variant of the engine, which clusters use from feature level 11 on: the 64-bit variant with shorter ways into a script, to the
// host, and back. Scripts get the same results from it, in fewer steps.
//
// Indexes and offsets are those of the binary that lua-build.ts pins. A change to anything here needs a new feature level.

import { engineParts, functions, layout, stepsPerArgument } from "./lua-build.ts";
import { type AddedFunction, type Patch, patchedModule } from "./patching.ts";
import { exchange } from "./write-marks.ts";

const known = {
  ...functions,
  hostCall: 4,
  hostProtectedCall: 5,
  luaGetTop: 56,
  luaSetTop: 57,
  luaGetField: 85,
  luaCheckInteger: 252,
  luaLoadBuffer: 264,
  free: 510,
} as const;

const luaToReply = 35;
/** The engine's own redis.setresp, which bootstrap.lua replaces. */
const setProtocol = 50;
const globalsIndex = -10002;
/** The hash part of every table that has none. */
const emptyNodeAddress = 9072;
const protocolAddress = 27960;
/** A bit for each of the types nil, boolean, number and string. */
const plainTypes = 0b11011;
/** Longer arguments are copied within the engine first, so that its memory limit bounds what the host has to hold of a call. */
const directBytesMax = 64 * 1024;

const { state, value, string, table, types } = layout;
const { stepsGlobal } = engineParts;
const stackBase = `(i32.load offset=${state.base} (local.get $state))`;

const added: Readonly<Record<string, AddedFunction>> = {
  // Code without a length is the name of a global function, which saves parsing a call of it.
  loadCode: {
    parameters: { state: "i32", code: "i32", length: "i32", name: "i32" },
    result: "i32",
    code: `
      local.get $length if
        (return (call $luaLoadBuffer (local.get $state) (local.get $code) (local.get $length) (local.get $name)))
      end
      (call $luaGetField (local.get $state) (i32.const ${globalsIndex}) (local.get $code))
      i32.const 0`,
  },
  // Whether the table at a positive index of the stack may have anything but an array.
  hasFields: {
    parameters: { state: "i32", index: "i32" },
    locals: { table: "i32" },
    result: "i32",
    code: `
      (local.set $table
        (i32.load (i32.add ${stackBase} (i32.mul (i32.sub (local.get $index) (i32.const 1)) (i32.const ${value.bytes})))))
      (i32.or (i32.load offset=${table.metatable} (local.get $table))
        (i32.ne (i32.load offset=${table.nodes} (local.get $table)) (i32.const ${emptyNodeAddress})))`,
  },
  getField: {
    parameters: { state: "i32", index: "i32", name: "i32" },
    code: `
      (call $hasFields (local.get $state) (local.get $index)) if
        (call $luaGetField (local.get $state) (local.get $index) (local.get $name))
      else (call $luaPushNil (local.get $state)) end`,
  },
  // Whether the first argument, a table, is only an array of plain values.
  isFlat: {
    parameters: { state: "i32" },
    locals: { at: "i32", left: "i32" },
    result: "i32",
    code: `
      (call $hasFields (local.get $state) (i32.const 1)) if (return (i32.const 0)) end
      (local.set $left (i32.load offset=${table.arraySize} (i32.load ${stackBase})))
      (local.set $at (i32.load offset=${table.array} (i32.load ${stackBase})))
      loop
        (i32.eqz (local.get $left)) if (return (i32.const 1)) end
        (i32.shr_u (i32.const ${plainTypes}) (i32.load offset=${value.type} (local.get $at)))
        (local.set $at (i32.add (local.get $at) (i32.const ${value.bytes})))
        (local.set $left (i32.sub (local.get $left) (i32.const 1)))
        (br_if 0 (i32.and (i32.const 1)))
      end
      i32.const 0`,
  },
  // Whether all arguments are numbers or strings, and short. Takes the steps for them if so.
  mayCallDirectly: {
    parameters: { state: "i32" },
    locals: { at: "i32", bytes: "i32", type: "i32" },
    result: "i32",
    code: `
      (local.set $at ${stackBase})
      loop
        (i32.lt_u (local.get $at) (i32.load offset=${state.top} (local.get $state))) if
          (i32.eq (local.tee $type (i32.load offset=${value.type} (local.get $at))) (i32.const ${types.string})) if
            (local.tee $bytes (i32.add (local.get $bytes) (i32.load offset=${string.length} (i32.load (local.get $at)))))
            (i32.gt_u (i32.const ${directBytesMax})) if (return (i32.const 0)) end
          else
            (i32.ne (local.get $type) (i32.const ${types.number})) if (return (i32.const 0)) end
          end
          (local.set $at (i32.add (local.get $at) (i32.const ${value.bytes})))
          br 1
        end
      end
      (global.set ${stepsGlobal} (i32.sub (global.get ${stepsGlobal})
        (i32.add (i32.shr_u (local.get $bytes) (i32.const 4))
          (i32.mul (call $luaGetTop (local.get $state)) (i32.const ${stepsPerArgument})))))
      i32.const 1`,
  },
  // The host gets Lua's state and no length, and reads the arguments from the stack. `frame` has space for a position and a reply's place.
  callDirectly: {
    parameters: { state: "i32", mayRaise: "i32", frame: "i32" },
    locals: { place: "i32" },
    result: "i32",
    code: `
      (local.set $place (i32.add (local.get $frame) (i32.const 8)))
      local.get $mayRaise if (call $hostCall (local.get $place) (local.get $state) (i32.const 0))
      else (call $hostProtectedCall (local.get $place) (local.get $state) (i32.const 0)) end
      (i32.store (local.get $frame) (i32.const 0))
      (call $replyToLua (local.get $state) (i32.load (local.get $place)) (i32.load offset=4 (local.get $place))
        (local.get $frame) (local.get $mayRaise))
      (call $freeReply (i32.load (local.get $place)))`,
  },
  // A short reply lies behind the end of the heap, and was not allocated.
  freeReply: {
    parameters: { address: "i32" },
    code: `(i32.ne (local.get $address) (i32.const ${exchange.address})) if (call $free (local.get $address)) end`,
  },
};

const argumentCount = "(local.set 8 (call $luaGetTop (local.get 0)))";
const isResp3 = `(call $luaSetTop (local.get 0) (i32.const -2)) (i32.eq (i32.load (i32.const ${protocolAddress})) (i32.const 3))`;

const patches: readonly Patch[] = [
  { within: functions.evaluate, find: "call $luaLoadBuffer", replace: "call $loadCode" },
  // An array in a script's reply is not searched for "err", "ok" and the five fields of RESP3. Local 7 is its index.
  ...[2668, 3681].map((name) => ({
    within: luaToReply,
    find: `(call $luaGetField (i32.const ${name}))`,
    replace: `(call $getField (i32.const ${name}))`,
  })),
  {
    within: luaToReply,
    find: isResp3,
    replace: `${isResp3} (i32.and (call $hasFields (local.get 0) (local.get 7)))`,
  },
  // Becomes `isFlat` of bootstrap.lua.
  {
    within: setProtocol,
    find: "(call $luaCheckInteger (local.get 0) (i32.const 1))",
    replace: "(call $luaPushBoolean (local.get 0) (call $isFlat (local.get 0))) (br 0 (i32.const 1))",
  },
  { within: functions.replyToLua, find: "call $free", replace: "call $freeReply" },
  {
    within: functions.redisCall,
    find: "(call $free (i32.load offset=8))",
    replace: "(call $freeReply (i32.load offset=8))",
  },
  // Local 4 is the frame, of 16 bytes.
  {
    within: functions.redisCall,
    find: argumentCount,
    replace: `
      (call $mayCallDirectly (local.get 0)) if
        (call $callDirectly (local.get 0) (local.get 1) (local.get 4))
        (global.set ${engineParts.stack.pointerGlobal} (i32.add (local.get 4) (i32.const 16)))
        br 1
      end ${argumentCount}`,
  },
];

/** The direct variant of the 64-bit variant's module. */
export function withDirectCalls(lua64Bit: Uint8Array): Uint8Array<ArrayBuffer> {
  return patchedModule(lua64Bit, { known, added, patches, stepsGlobal });
}
