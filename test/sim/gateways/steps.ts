// A sequence of actions that waits in the world's time, written as a generator.

import type { VirtualWorld } from "../world/virtual-world.ts";

/** Yields a pause in milliseconds, or a condition to wait for. */
export type Steps = Generator<number | (() => boolean), void, void>;

const pollMs = 2;

export function runSteps(world: VirtualWorld, steps: Steps): void {
  const { done, value } = steps.next();
  if (done === true) return;
  const poll = (): void => {
    if (typeof value === "number" || value()) runSteps(world, steps);
    else world.time.after(pollMs, poll);
  };
  world.time.after(typeof value === "number" ? value : 0, poll);
}
