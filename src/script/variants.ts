// The two variants of the engine. Replicas of every build must do the same with a logged script, down to the step at which it is stopped
// and the addresses of its tables. So the variant that older feature levels use stays exactly as it is, and corrections go into the other.

import { lua64BitLevel } from "../base/version.ts";
import bootstrap from "./bootstrap.lua" with { type: "text" };
import { engineModule } from "./engine-module.ts";
import { with64BitIntegers } from "./lua-64-bit.ts";

/** Named after the size of C's `long` in Lua's libraries. */
export type Variant = "32-bit" | "64-bit";

/** The variant that runs scripts at a feature level. */
export function variantAt(level: number): Variant {
  return level >= lua64BitLevel ? "64-bit" : "32-bit";
}

/** The variant's module of WebAssembly. */
export function moduleOf(variant: Variant): Uint8Array<ArrayBuffer> {
  return variant === "64-bit" ? with64BitIntegers(engineModule()) : engineModule();
}

/** The variant's lines of bootstrap.lua, without comments, which would leave their traces in the memory. */
export function bootstrapOf(variant: Variant): string {
  return bootstrap
    .replace(/^ *--#if (\S+)\n([^]*?)^ *--#end\n/gm, (_, only: string, lines: string) =>
      only === variant ? lines : "",
    )
    .replace(/^ *--.*$/gm, "");
}
