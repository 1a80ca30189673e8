// The variants of the engine. Replicas of every build must do the same with a logged script, down to the step at which it is stopped
// and the addresses of its tables. So the variants that older feature levels use stay exactly as they are, and corrections go into a new one.

import { rulesAt } from "../base/level-rules.ts";
import bootstrap from "./bootstrap.lua" with { type: "text" };
import { with64BitIntegers } from "./lua-64-bit.ts";
import { withMeter } from "./lua-build.ts";
import { withDirectCalls } from "./lua-direct.ts";

/** From the oldest on. Named after the size of C's `long` in Lua's libraries, and then after what each has added. */
export const variants = ["32-bit", "64-bit", "64-bit-7.4", "64-bit-7.4-direct"] as const;
export type Variant = (typeof variants)[number];

/** The variant that runs scripts at a feature level. */
export function variantAt(level: number): Variant {
  if (rulesAt(level).entersScriptsDirectly) return "64-bit-7.4-direct";
  if (rulesAt(level).scriptsSeeRedis74) return "64-bit-7.4";
  return rulesAt(level).hasLua64Bit ? "64-bit" : "32-bit";
}

/** The variant that `variant` has replaced; null for the first. */
export function variantBefore(variant: Variant): Variant | null {
  return variants[variants.indexOf(variant) - 1] ?? null;
}

/** What `redis.REDIS_VERSION` is. Scripts can store it, so it does not follow the version that the node reports. */
export function redisVersionIn(variant: Variant): string {
  return variant.startsWith("64-bit-7.4") ? "7.4.0" : "7.2.7";
}

/** The variant's module of WebAssembly, made from the binary that lua-build.ts pins. */
export function moduleOf(variant: Variant, lua: Uint8Array): Uint8Array<ArrayBuffer> {
  if (variant === "32-bit") return withMeter(lua);
  const module = with64BitIntegers(withMeter(lua));
  return variant === "64-bit-7.4-direct" ? withDirectCalls(module) : module;
}

/** The variant's lines of bootstrap.lua, without comments, which would leave their traces in the memory. */
export function bootstrapOf(variant: Variant): string {
  return bootstrap
    .replace(/^ *--#if (\S+)\n([^]*?)^ *--#end\n/gm, (_, only: string, lines: string) =>
      variant.startsWith(only) ? lines : "",
    )
    .replace(/^ *--.*$/gm, "");
}
