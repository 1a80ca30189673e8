// A snapshot with right checksums may hold a value that cannot be decoded, through a bug that every replica has. The node then halts, as at
// a command that crashes it, until it gets a member's state or an operator has the value dropped (node/repair/halt-recovery.ts).
//
// The drop is a skip of position 0 in the entry after the snapshot. Only nodes with a snapshot of that index continue from their own; the
// others take such a node's state, so all replicas lose the key at the same index.

import { dirname } from "node:path";
import { escapedBytes } from "../../base/byte-strings.ts";
import type { Logger } from "../../base/logger.ts";
import type { NodeFiles } from "../../storage/data-directory.ts";
import type { Disk } from "../../storage/disk/disk.ts";
import { droppedValuesName, writeDroppedValues } from "../../storage/notes/dropped-values.ts";
import type { Replica } from "./replica.ts";
import { dropsValuesOf } from "../../state-machine/skipped-commands.ts";
import type { LoadedState } from "../../state-machine/state-loader.ts";

export interface UndecodableValuesOptions {
  readonly disk: Disk;
  readonly files: Pick<NodeFiles, "log">;
  readonly logger: Logger;
}

const shownBytesMax = 200;
const loggedKeysMax = 100;

/** The halt of one node, whose own snapshot gave `state`. */
export class UndecodableValues {
  readonly state: LoadedState;
  readonly #replica: Replica;
  readonly #options: UndecodableValuesOptions;

  constructor(replica: Replica, state: LoadedState, options: UndecodableValuesOptions) {
    this.state = state;
    this.#replica = replica;
    this.#options = options;
    const { dropped, head } = state;
    const { dbIndex, key } = dropped[0]!;
    const place = { index: head.point.index + 1, position: 0 };
    replica.guard.haltWhileLoading({
      ...place,
      name: "",
      key: escapedBytes(key, shownBytesMax),
      dbIndex,
      user: null,
    });
    for (const { problem } of dropped.slice(0, loggedKeysMax)) options.logger.warning(problem);
    options.logger.warning(
      `Halted: the snapshot at index ${head.point.index} has values that cannot be decoded (${dropped.length} in all). The node still ` +
        "takes part in Raft. If another member has the data, the node takes that member's state. Otherwise vlot skip drops those keys.",
    );
  }

  /** An operator's drop of the values is committed. */
  get isDropped(): boolean {
    const { guard, raft } = this.#replica;
    const committed = guard.skips.filter(({ skipIndex }) => skipIndex <= raft.commitIndex);
    return dropsValuesOf(committed, this.state.head.point.index);
  }

  /** Writes the values to a file, durably. Throws DiskError. */
  save(): void {
    const { disk, files, logger } = this.#options;
    const { dropped, head } = this.state;
    const path = `${dirname(dirname(files.log.directory))}/${droppedValuesName(head.point.index)}`;
    writeDroppedValues(disk, path, dropped);
    logger.warning(`An operator has dropped the keys that cannot be decoded. Their bytes are in ${path}`);
  }
}
