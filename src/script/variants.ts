// The variants of the engine. Replicas of every build must do the same with a logged script, down to the step at which it is stopped
// and the addresses of its tables. So the variants that older feature levels use stay exactly as they are, and corrections go into a new one.

import { lua64BitLevel, redis8Level } from "../base/version.ts";
import bootstrap from "./bootstrap.lua" with { type: "text" };
import { engineModule } from "./engine-module.ts";
import { with64BitIntegers } from "./lua-64-bit.ts";

/** Named after the size of C's `long` in Lua's libraries, and after the Redis version that scripts see if that is not 7.2. */
export type Variant = "32-bit" | "64-bit" | "64-bit-7.4";

/** The variant that runs scripts at a feature level. */
export function variantAt(level: number): Variant {
  if (level >= redis8Level) return "64-bit-7.4";
  return level >= lua64BitLevel ? "64-bit" : "32-bit";
}

/** The variant that `variant` has replaced; null for the first. */
export function variantBefore(variant: Variant): Variant | null {
  if (variant === "32-bit") return null;
  return variant === "64-bit" ? "32-bit" : "64-bit";
}

/** What `redis.REDIS_VERSION` is. Scripts can store it, so it does not follow the version that the node reports. */
export function redisVersionIn(variant: Variant): string {
  return variant === "64-bit-7.4" ? "7.4.0" : "7.2.7";
}

/** The variant's module of WebAssembly. */
export function moduleOf(variant: Variant): Uint8Array<ArrayBuffer> {
  return variant === "32-bit" ? engineModule() : with64BitIntegers(engineModule());
}

/** The variant's lines of bootstrap.lua, without comments, which would leave their traces in the memory. */
export function bootstrapOf(variant: Variant): string {
  return bootstrap
    .replace(/^ *--#if (\S+)\n([^]*?)^ *--#end\n/gm, (_, only: string, lines: string) =>
      variant.startsWith(only) ? lines : "",
    )
    .replace(/^ *--.*$/gm, "");
}
