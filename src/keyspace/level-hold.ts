// The hold of `vlot restart --hold` is a replicated setting, so it outlasts the processes and the machines of a shard. Older builds store a
// setting that they do not know, and ignore it.

/** Its value is the level that is held. So it has no effect on data that were restored at a higher one. */
export const heldLevelSetting = "held-feature-level";

/** Whether a shard at `level` has to stay there. */
export function isLevelHeld(settings: ReadonlyMap<string, string>, level: number): boolean {
  return Number(settings.get(heldLevelSetting)) >= level;
}
