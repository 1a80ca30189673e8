// The servers on which the writes of the source happen. For a replica that is its master: only there can writes be paused, and only the
// master's offset says when all have arrived. A replica has the replication ID and the offsets of its master.

import { FollowError, RedisSourceError } from "./import-errors.ts";
import { type RedisAddress, shownAddress } from "./redis-address.ts";
import type { StreamPlace } from "./replica-conversation.ts";
import { SourceClient } from "./source-client.ts";

const chainLengthMax = 8;

export interface SourceMaster {
  /** Of the master; of the last replica before it when there is a `problem`. */
  readonly client: SourceClient;
  /** Why the master cannot be asked; null when it can. */
  readonly problem: string | null;
  /** The last replica has lost its master, so it may lack writes. */
  readonly isCutOff: boolean;
}

/** The master of `source`, which may be that itself; it is asked with the same login. Throws RedisSourceError. */
export async function masterOf(source: RedisAddress): Promise<SourceMaster> {
  let client = new SourceClient(source);
  let info = await client.info("replication");
  for (let length = 0; info.get("role") === "slave"; length++) {
    const address = { host: info.get("master_host") ?? "", port: Number(info.get("master_port")) };
    const isCutOff = info.get("master_link_status") !== "up";
    const failure = (reason: string): SourceMaster => ({
      client,
      problem: `${shownAddress(client.source)} is a replica, and ${reason}`,
      isCutOff,
    });
    if (isCutOff) return failure("its link to the master is down");
    if (length === chainLengthMax) return failure("its chain of masters is too long or circular");
    const master = new SourceClient({ ...source, address });
    try {
      const next = await master.info("replication");
      // From this machine, the address may be that of another server.
      if (next.get("master_replid") !== info.get("master_replid")) {
        master.close();
        return failure(`${shownAddress(master.source)} is not its master when reached from here`);
      }
      client.close();
      [client, info] = [master, next];
    } catch (error) {
      if (!(error instanceof RedisSourceError)) throw error;
      return failure(`its master cannot be queried: ${error.message}`);
    }
  }
  return { client, problem: null, isCutOff: false };
}

/** The server's replication id and offset. Throws FollowError or RedisSourceError. */
export async function placeOf(server: SourceClient): Promise<StreamPlace> {
  const info = await server.info("replication");
  const id = info.get("master_replid");
  const offset = Number(info.get("master_repl_offset"));
  if (id !== undefined && Number.isSafeInteger(offset)) return { id, offset };
  throw noOffset(server.source);
}

/** The error for a server without a replication offset, for which it is unknown whether all its writes have arrived. */
export function noOffset(source: RedisAddress): FollowError {
  return new FollowError(
    `${shownAddress(source)} does not report its replication offset. Stop its clients, wait until the import shows no lag, and use --promote --as-is`,
  );
}
