// What the page in the browser gets to show; the page and the server share these records, and nothing else.

import type { ActivityView } from "../../health/activity-poller.ts";
import type { Election } from "../../health/cluster-poller.ts";
import type { Finding } from "../../health/finding.ts";
import type { GatewayView } from "../../health/gateway-view.ts";
import type { GatewayMoment, Moment } from "../../health/history.ts";
import type { NodeView } from "../../health/node-view.ts";
import type { Headline, ShardSummary } from "../../health/summaries.ts";

export interface ConsoleView {
  /** By the clock of the node that was asked. */
  readonly atMs: number;
  /** The address of that node. */
  readonly here: string;
  readonly user: string;
  /** No login is required, so the page offers no logout. */
  readonly isOpenToAll: boolean;
  readonly headline: Headline;
  /** One line about the archive of all shards; "" without an archive. */
  readonly archive: string;
  /** One line for each shown node that has a tier. */
  readonly tiers: readonly string[];
  /** The numbers of the shard that is shown, and of this node's shard; 0 if there is only one shard. */
  readonly shardNumber: number;
  readonly ownShardNumber: number;
  /** Those of the shard that is shown, the leader first. */
  readonly nodes: readonly NodeView[];
  /** All shards of the cluster; empty if there is only one. */
  readonly shards: readonly ShardSummary[];
  /** Those of all shards. */
  readonly gateways: readonly ShownGateway[];
  /** The worst first. */
  readonly findings: readonly Finding[];
  /** The newest first. */
  readonly elections: readonly Election[];
  readonly may: Rights;
}

/** A row of the list of gateways. */
export interface ShownGateway extends Pick<
  GatewayView,
  "id" | "address" | "version" | "clients" | "connectedSeconds" | "load"
> {
  /** What is wrong with its links to the leaders; "" if nothing is. */
  readonly problem: string;
}

/** What the user may do; the rest is not offered. */
export interface Rights {
  readonly look: boolean;
  readonly addNodes: boolean;
  readonly removeNodes: boolean;
  readonly handOver: boolean;
  readonly backup: boolean;
  readonly seeKeys: boolean;
}

/** The points of the charts, oldest first. */
export interface History {
  readonly moments: readonly Moment[];
  readonly gatewayMoments: readonly GatewayMoment[];
}

export interface ShownActivity extends ActivityView {
  /** A sentence on what is missing; "" if nothing is. */
  readonly note: string;
}

export interface LargestKeys {
  /** The largest first. */
  readonly keys: readonly LargeKey[];
  /** How much of the data has been looked at, from 0 to 1. */
  readonly seen: number;
}

export interface LargeKey {
  readonly key: string;
  readonly database: number;
  readonly type: string;
  readonly bytes: number;
}

/** The answer to a login. */
export interface Welcome {
  /** To be sent with each request; "" when the login was wrong or a password is needed. */
  readonly token: string;
  /** Why there is no token; "" before the first login attempt. */
  readonly problem: string;
}

/** What came of an action or a request for a backup. */
export interface Outcome {
  readonly problem: string | null;
  /** Where a file can be fetched, once; "" for none. */
  readonly path: string;
}
