// What a script says of itself: the flags in its first line, or those with which a function is registered.

/** In the order in which FUNCTION LIST names them. */
export const scriptFlags = [
  "no-writes",
  "allow-oom",
  "allow-stale",
  "no-cluster",
  "allow-cross-slot-keys",
] as const;
export type ScriptFlag = (typeof scriptFlags)[number];

/** The flag of this name, or null. */
export function scriptFlagOf(name: string): ScriptFlag | null {
  return scriptFlags.find((flag) => flag === name) ?? null;
}
