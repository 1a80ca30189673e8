// The rows of the option table that RedisRaft has too, also known as `raft.<name>`: same names, bounds and defaults.
// Those of its options that mean nothing here are in `inapplicable.ts`, so that existing configurations still load.

import { inGroup, intMax, ranges } from "./option.ts";

/** Ranges that ascend, as RedisRaft writes them. */
function slotConfigProblem(text: string): string | null {
  let end = -1;
  for (const part of text === "" ? [] : text.split(",")) {
    const [, from = "", to = from] = /^(\d{1,5})(?::(\d{1,5}))?$/.exec(part) ?? [];
    if (from === "" || Number(from) <= end || Number(to) < Number(from) || Number(to) > slotMax)
      return `must be ascending slots from 0 to ${slotMax}, such as 0:5460`;
    end = Number(to);
  }
  return null;
}

const slotMax = 16_383;

export const raftOptions = [
  ...inGroup("cluster start", [
    {
      name: "id",
      ...ranges.count,
      default: "0",
      when: "init",
      sameOn: "none",
      help: "This node's id. 0 picks a random id at INIT or JOIN; after that the id on disk is used. An id is never reused in a cluster.",
    },
    {
      name: "addr",
      type: "address",
      when: "init",
      sameOn: "none",
      help: "host:port at which clients and other nodes reach this node; must be routable for all of them. Empty: port, on the address of this machine that leads to the other nodes; without other nodes, on an address from bind or else the first non-loopback one (127.0.0.1 while protected-mode blocks other machines). To change a member's address, restart it with a new addr or port; the other nodes learn the change. When empty, a member keeps its previous host as long as this machine has that address, unless the other nodes reach it only at another one.",
    },
    {
      name: "sharding",
      type: "boolean",
      default: "no",
      when: "init",
      raft: "shared",
      sameOn: "none",
      help: "Enables slot-config, as in RedisRaft. Not needed for a sharded cluster: connect the shards with CLUSTER MEET.",
    },
    {
      name: "slot-config",
      type: "string",
      default: "0:16383",
      check: slotConfigProblem,
      when: "init",
      raft: "shared",
      sameOn: "none",
      help: "With sharding yes, the slots of a cluster that this node bootstraps: comma-separated ranges (a:b) or single slots; empty for none. Commands on an unassigned slot fail with CLUSTERDOWN until CLUSTER ADDSLOTS assigns it.",
    },
    {
      name: "join-timeout",
      ...ranges.positiveMilliseconds,
      default: "120000",
      sameOn: "none",
      help: "How long JOIN retries nodes that answer but cannot add this node yet, for example during an election. Addresses that refuse connections are not retried; JOIN fails when no address is left.",
    },
  ]),
  ...inGroup("security", [
    {
      name: "cluster-user",
      type: "string",
      default: "default",
      sameOn: "members",
      help: "User that this node authenticates as to other nodes. Applies to new connections. Use the same value on all nodes.",
    },
    {
      name: "cluster-password",
      type: "string",
      hidden: true,
      secret: true,
      sameOn: "members",
      copiedBy: "none",
      help: "Password that this node authenticates with to other nodes. Applies to new connections. Use the same value on all nodes: a node accepts its own cluster-user and cluster-password regardless of the ACL users. Empty: connect as `default` without a password.",
    },
  ]),
  ...inGroup("raft timing", [
    {
      name: "periodic-interval",
      ...ranges.positiveMilliseconds,
      default: "100",
      aliases: ["raft-interval"],
      sameOn: "none",
      help: "Longest interval between timer checks while the node is active. A shorter interval detects timeouts more precisely. An idle node wakes only when a heartbeat or an election is due.",
    },
    {
      name: "request-timeout",
      ...ranges.positiveMilliseconds,
      default: "200",
      sameOn: "members",
      help: "Heartbeat interval of the leader (doubled while idle). Unacknowledged entries are resent after three intervals, and less often on a slow link. Keep it several times lower than election-timeout.",
    },
    {
      name: "election-timeout",
      ...ranges.positiveMilliseconds,
      default: "1000",
      sameOn: "members",
      help: "A follower starts an election after 1 to 1.5 times this long without hearing from the leader. A leader steps down after this long without hearing from a majority. A lower value replaces a hung leader sooner; a value too low for the network causes needless elections.",
    },
    {
      name: "connection-timeout",
      ...ranges.positiveMilliseconds,
      default: "3000",
      sameOn: "members",
      help: "Timeout for connecting to another node.",
    },
    {
      name: "response-timeout",
      ...ranges.positiveMilliseconds,
      default: "1000",
      aliases: ["raft-response-timeout"],
      sameOn: "members",
      help: "How long to wait for another node's response before closing the connection and reconnecting.",
    },
    {
      name: "proxy-response-timeout",
      ...ranges.positiveMilliseconds,
      default: "10000",
      help: "How long a follower waits for the leader's reply to a proxied command, not counting the time in which the leader is busy with commands, or large commands or replies are on their way. After that, the client is told that the outcome of a write is unknown, and a read is sent again with twice the time.",
    },
    {
      name: "reconnect-interval",
      ...ranges.positiveMilliseconds,
      default: "100",
      sameOn: "none",
      help: "Delay between attempts to connect to a node.",
    },
  ]),
  ...inGroup("replication", [
    {
      name: "append-req-max-count",
      ...ranges.positiveCount,
      default: "2",
      sameOn: "none",
      help: "Maximum unacknowledged AppendEntries messages per follower. Unless it is set, a distant follower gets more, as the delay and rate of its link allow, up to 32 MB.",
    },
    {
      name: "append-req-max-size",
      type: "memory",
      min: 1,
      max: intMax,
      default: "2mb",
      sameOn: "none",
      help: "Maximum bytes of entries in one AppendEntries message; at least one entry is always sent. A higher value speeds up catch-up but delays later messages.",
    },
    {
      name: "snapshot-req-max-count",
      ...ranges.positiveCount,
      default: "32",
      sameOn: "none",
      help: "Maximum unacknowledged snapshot chunks per follower; each can use snapshot-req-max-size of memory. Unless it is set, more are sent as the delay and rate of the link allow, up to 16 MB.",
    },
    {
      name: "snapshot-req-max-size",
      type: "memory",
      min: 1,
      max: intMax,
      default: "64kb",
      sameOn: "none",
      help: "Size of the chunks in which a snapshot is sent to a follower that needs compacted entries. Capped at 16mb.",
    },
  ]),
  ...inGroup("log and reads", [
    {
      name: "log-max-file-size",
      ...ranges.size,
      default: "128000000",
      aliases: ["raft-log-max-file-size"],
      sameOn: "none",
      help: "Log growth that triggers a snapshot and log compaction; the size of the last snapshot is used if that is larger. 0 disables compaction, except when the disk runs out of space. A lower value gives faster restarts and more frequent compaction. A follower that falls behind the start of the log needs a full snapshot.",
    },
    {
      name: "log-fsync",
      type: "boolean",
      default: "yes",
      aliases: ["raft-log-fsync"],
      sameOn: "members",
      copiedBy: "none",
      help: "Syncs the log to disk before acknowledging a write. no is faster and still survives process crashes, but a power failure on several machines at once can lose acknowledged writes.",
    },
    {
      name: "follower-proxy",
      type: "enum",
      values: ["no", "yes", "auto", "standalone"],
      sameAs: "follower-mode",
      default: "no",
      help: "RedisRaft's name for follower-mode: no is redirect, yes is proxy; auto and standalone are the same in both.",
    },
    {
      name: "quorum-reads",
      type: "enum",
      values: ["yes", "lease", "no"],
      default: "yes",
      help: "How the leader confirms its leadership before it answers a read. yes: it checks with a majority each time. lease: it answers locally while it holds a lease from a majority. This requires that no clock runs 25% faster than another, and can delay failover under read load by up to a tenth of election-timeout. no: it does not check, so a partitioned leader can return stale data.",
    },
  ]),
];
