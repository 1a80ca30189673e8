// The initial state of a cluster: the users in the bootstrap node's configuration, and the slots if the cluster does not own all.
// The state precedes the log, so no command can run before it is in place. An existing cluster has its own users; if they differ
// from the configured ones, one warning is logged.
//
// A Redis configuration also names the directory of Redis' data, so a warning says that those data need an import.

import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import type { Config } from "../../config/config.ts";
import type { FirstUsers } from "../../config/user-lines.ts";
import { databaseCount } from "../../keyspace/database-count.ts";
import { Definitions } from "../../keyspace/definitions.ts";
import { Keyspace } from "../../keyspace/keyspace.ts";
import { keyspaceChunks } from "../../keyspace/snapshots/snapshot.ts";
import { Shard } from "../../shard-state/shard.ts";
import type { SlotRange } from "../../shard-state/slots.ts";
import type { Disk } from "../../storage/disk/disk.ts";
import type { Identity } from "../../storage/notes/identity.ts";
import type { FoundingState } from "../../storage/snapshots/founding-state.ts";

interface FirstStateOptions {
  readonly config: Config;
  readonly clock: Pick<Clock, "wallMs">;
  readonly logger: Logger;
  readonly disk: Pick<Disk, "list">;
  readonly directory: string;
  /** The slots that the cluster owns; null for all. */
  readonly slots?: readonly SlotRange[] | null;
}

/** The initial state of a new cluster; null if it is empty, and for a node that joins a cluster. */
export function firstState(identity: Identity, options: FirstStateOptions): FoundingState | null {
  const { config, clock, logger, slots = null } = options;
  const { definitions: users, notes } = config.firstUsers;
  if (identity.founder === null) return null;
  warnOfRedisData(options);
  if (users.length === 0 && slots === null) return null;
  for (const note of notes) logger.warning(note);
  const stampMs = Math.floor(clock.wallMs());
  const keyspace = new Keyspace(databaseCount);
  keyspace.beginEntry(stampMs);
  define(users, keyspace.definitions);
  if (slots !== null) keyspace.shard = Shard.bootstrap(identity.clusterId, slots);
  return { point: { index: 1, term: 1, stampMs, crc: 0 }, chunks: keyspaceChunks(keyspace), users };
}

function warnOfRedisData({ logger, disk, directory }: FirstStateOptions): void {
  const files = disk.list(directory).filter((name) => /\.(?:rdb|aof)$|^appendonlydir$/.test(name));
  // Redis reads these first, when it has both.
  const newest = files.find((name) => name.startsWith("appendonly")) ?? files[0];
  if (newest === undefined) return;
  logger.warning(
    `WARNING: this cluster starts empty and ignores the Redis data in ${directory} (${files.join(", ")}). To load that data, run: vlot import ${directory}/${newest} --dir NEW_DIRECTORY`,
  );
}

/** The users that may log in before the node belongs to a cluster. */
export function usersBeforeCluster({ firstUsers }: Config): Definitions {
  const definitions = new Definitions();
  define(firstUsers.definitions, definitions);
  return definitions;
}

/** The warning for a cluster whose users differ from the configured ones; null if they agree. */
export function usersOverruled({ firstUsers }: Config, definitions: Definitions): string | null {
  if (firstUsers.definitions.every(([name, rules]) => definitions.get("user", name) === rules)) return null;
  const how = "Configured users apply only when a cluster is bootstrapped; after that, use ACL SETUSER";
  return definitions.count("user") === 0
    ? `WARNING: this cluster's only user is 'default', with all permissions; the configured users (user, aclfile, rename-command) are ignored. ${how}`
    : `The cluster's ACL users override the configured users (user, aclfile, rename-command). ${how}`;
}

function define(users: FirstUsers["definitions"], definitions: Definitions): void {
  for (const [name, rules] of users) definitions.set("user", name, rules);
}
