// A follower's part in the archive. It lists the archive now and then, so that it keeps the entries that it would have to upload after a
// failover, and so that a wrong key or directory on this node is reported before it becomes leader.

import { ArchiveError } from "../../archive/archive-error.ts";
import type { Task } from "../../base/task.ts";
import type { LogIndex } from "../../raft/types.ts";
import { type Alarm, type ArchivingContext, minuteMsOf, retried } from "./archiving-context.ts";
import { checkAccess } from "./read-back.ts";

/** An archive that is behind and has not grown for this long, plus two intervals, is not being written. */
const stallAllowanceMs = 60_000;

/** Never ends. `listNow` ends the pause between two listings. */
export function* standBy(context: ArchivingContext, listNow: Alarm): Task<void> {
  const { clock, config, member, progress, shard } = context;
  let behind: { readonly lastIndex: LogIndex; readonly sinceMs: number } | null = null;
  function* check(): Task<void> {
    const catalog = yield* shard.catalogOfEnd();
    const { lastIndex } = catalog;
    progress.listed(catalog);
    yield* checkAccess(shard, catalog);
    const nowMs = clock.monotonicMs();
    if (member.replica.stateMachine.appliedIndex <= lastIndex) behind = null;
    else if (behind?.lastIndex !== lastIndex) behind = { lastIndex, sinceMs: nowMs };
    else if (nowMs - behind.sinceMs >= stallAllowanceMs + 2 * config.get("archive-interval"))
      throw new ArchiveError(
        "NOT_ARCHIVED",
        `${shard.urlOf("")} still lacks the entries after ${lastIndex}: the leader uploads nothing, or to another place. ` +
          "With file://, all nodes must share one directory",
      );
  }
  for (;;) {
    yield* retried(context, "upkeep", check);
    yield* listNow.wait(minuteMsOf(config));
  }
}
