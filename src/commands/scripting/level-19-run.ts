// When a script has a savepoint below feature level 20. It exists to replay such entries, and must not change.

import { recordGarbage } from "../../base/command-garbage.ts";
import type { DataContext } from "../../engine/context.ts";
import type { Level19Room } from "../../engine/limits/level-19-room.ts";
import { engines } from "../../engine/scripts/programs.ts";
import { needsAttempt, type Obstacle } from "../../engine/slots/attempts.ts";
import type { Program } from "../../script/script-engine.ts";

/** What a script that can be undone has copied of the large values that it has changed. */
const garbagePerAttempt = 128 * 1024;

/** Calls `run`. On a nearly full node, a script that fails after a call was refused for memory is undone, and keeps its own error reply. */
export function runBelowLevel20(
  context: DataContext,
  room: Level19Room,
  program: Program,
  run: () => void,
): Obstacle | null {
  const isForKeys = needsAttempt(context);
  const isForMemory = context.isLogged && context.mayWait && room.isNearlyUsedUp;
  if (!isForKeys && !(isForMemory && context.keyspace.savepoint === null)) return (run(), null);
  const { refusedCount } = room;
  const isRefused = (): boolean => room.refusedCount > refusedCount && engines[program.variant].hasFailed;
  room.undoneSteps = isForKeys ? null : 0;
  const obstacle = context.attempts.run(run, { keeps: (found) => found === null && !isRefused() });
  room.undoneSteps = null;
  if (!isForKeys) recordGarbage(garbagePerAttempt);
  return obstacle;
}
