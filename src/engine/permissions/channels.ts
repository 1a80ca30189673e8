// Which arguments of a command are channels of Pub/Sub, and need permission as keys do.

import type { FoundCommand } from "../table.ts";

/** A channel, or a pattern of them, at `position` of the arguments. */
export interface ChannelUse {
  readonly position: number;
  readonly isPattern: boolean;
}

/** The channels that `args` names. */
export function channelsOf(
  { command: { channels } }: FoundCommand,
  args: readonly string[],
): readonly ChannelUse[] {
  if (channels === undefined) return [];
  const named = args.slice(1, channels === "first" ? 2 : args.length);
  return named.map((_, at) => ({ position: at + 1, isPattern: channels === "patterns" }));
}
