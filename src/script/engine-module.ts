// Lua as the engine runs it. An executable has the finished modules (build.ts): to make one takes longer than all else that the first script
// waits for.

import { readFileSync } from "node:fs";
import luaPath from "../../node_modules/lua-redis-wasm/dist/redis_lua.wasm" with { type: "file" };
import { moduleOf, type Variant } from "./variants.ts";
import { withWriteMarks } from "./write-marks.ts";

/** A module of WebAssembly. */
export const engineModule = (variant: Variant): Uint8Array<ArrayBuffer> =>
  withWriteMarks(moduleOf(variant, readFileSync(luaPath)));
