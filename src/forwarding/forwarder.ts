// What a node and a gateway have in common: both take a data command, and pass it to the leader of the shard that has its keys.

import type { Clock } from "../base/clock.ts";
import type { Config } from "../config/config.ts";
import type { CommonClusterPort } from "../engine/ports/cluster-port.ts";
import type { Disposition, Request, Requester } from "../engine/requests/request.ts";
import type { SlottedCall } from "../engine/slots/ownership.ts";
import type { CommandTable } from "../engine/table.ts";
import type { Pins } from "../shard-state/pins.ts";
import type { RemoteShardProxy } from "./remote-shard-proxy.ts";

/** A node or a gateway. Its *home* is the shard of which the node is a member, or the one that the gateway's `join` names. */
export interface Forwarder extends Pick<
  CommonClusterPort,
  "catchUp" | "clusterId" | "hasNewestState" | "keyspace" | "leading"
> {
  readonly disposition: Disposition;
  /** The process is about to exit, and holds new data commands. */
  readonly isClosing: boolean;
  readonly pins: Pins;
  /** Passes commands on to other shards; null while there are none. */
  readonly remoteShards: RemoteShardProxy | null;
  /** True if the command certainly concerns no shard but the home. */
  isForOwnSlot(call: SlottedCall): boolean;
  /** Passes a request to the home's leader. False if it cannot go now. */
  submitProxied(request: Request): boolean;
  /** Ends the waiting of a requester's command; `done` is told whether it has waited. */
  unblock(requester: Requester, how: "timeout" | "error", done: (hasWaited: boolean) => void): void;
  forget(requester: Requester): void;
  /** The error reply to a command that has waited for a leader as long as it may. */
  waitRefusal(): string;
}

/** The services of the process. */
export interface ForwardingEnvironment {
  readonly clock: Clock;
  readonly commands: CommandTable;
  readonly config: Config;
}
