// The rows of the option table that neither Redis nor RedisRaft has, and those of Redis Cluster that say how others
// reach this node.

import { isIpv4, isIpv6 } from "../base/ip-address.ts";
import { inGroup, intMax, ranges } from "./option.ts";

const hostnameLengthMax = 255;

export const vlotOptions = [
  ...inGroup("network", [
    {
      name: "metrics-port",
      ...ranges.portNumber,
      default: "0",
      when: "start",
      help: "HTTP port on the bind addresses: the web console, /metrics for Prometheus, and /livez, /readyz and /leader for load balancers and orchestrators. protected-mode also applies to this port. With port 0 and a tls-port, it uses HTTPS. 0: none.",
    },
    {
      name: "http-port",
      ...ranges.portNumber,
      default: "0",
      when: "start",
      help: "Port of the HTTP API on the bind addresses, for @upstash/redis and other clients of Upstash's REST protocol. With a tls-port, it uses HTTPS. Without a password, it serves only this machine. A write of @vercel/kv can be executed twice unless its client has enableTelemetry: true or retry: false. 0: none.",
    },
  ]),
  ...inGroup("cluster start", [
    {
      name: "init",
      type: "boolean",
      default: "no",
      when: "start",
      help: "Bootstraps a new cluster with this node, unless its directory already belongs to a cluster. Set it on one node only. If a cluster expects one of its members at this address, the node takes that place instead.",
    },
    {
      name: "join",
      type: "addresses",
      when: "start",
      help: "Nodes to join, as comma-separated host:port. The port defaults to 6379, or with processes to this node's port. A node that already belongs to a cluster uses the list only to find the other nodes if all their addresses have changed, so keep the same value across restarts.",
    },
    {
      name: "bootstrap-expect",
      type: "integer",
      min: 0,
      max: 63,
      default: "0",
      when: "start",
      help: "With join: when this many empty nodes can reach each other, one bootstraps the cluster and the rest join it. Must be a majority of the addresses in join. Start all nodes with the same options, in any order. 0: only join an existing cluster.",
    },
    {
      name: "voting",
      type: "boolean",
      default: "yes",
      when: "start",
      help: "no: the node joins as a non-voting replica, which serves reads, never leads, and does not count for commits or availability. It applies only when the node joins; change a member with RAFT.NODE PROMOTE and DEMOTE.",
    },
    {
      name: "leader-priority",
      type: "integer",
      min: 0,
      max: 1000,
      default: "0",
      help: "A healthy voter takes over leadership from a leader with a lower priority. Give the nodes of the preferred site the same value above 0.",
    },
    {
      name: "processes",
      type: "integer",
      min: 1,
      max: 64,
      default: "1",
      when: "start",
      help: "Number of nodes to run on this machine, one process per core, on consecutive ports starting at port. The nth process of every machine forms the nth shard, and the keys are divided among the shards. Use the same number on all machines. Limits such as maxmemory apply per process.",
    },
    {
      name: "max-feature-level",
      type: "integer",
      min: 0,
      max: 1000,
      default: "0",
      help: "Keeps the cluster's feature level from rising above this value, so that an upgrade can be rolled back. One member with this option holds its whole shard. It never lowers the level. 0: the level rises as soon as all members are upgraded.",
    },
    {
      name: "new-beside-data",
      type: "boolean",
      default: "no",
      when: "init",
      help: "An empty dir that is inside a data directory, or that contains one, is usually a typo, so vlot refuses to bootstrap, join, restore or import there. yes allows it.",
    },
    {
      name: "repair",
      type: "boolean",
      default: "yes",
      when: "start",
      help: "A node that finds its files corrupt rejoins as a new node at the same address and copies all data from the leader; the corrupt files are kept. no: the node reports the corruption and exits with status 4.",
    },
    {
      name: "cluster-name",
      type: "string",
      when: "start",
      help: "Only nodes with the same cluster-name can bootstrap or join a cluster together, and every link between members checks it. This keeps two clusters on one network apart, also if one was made from copies of the disks of the other.",
    },
    {
      name: "cluster-announce-ip",
      type: "string",
      when: "init",
      help: "Host at which this node is reached, when it is behind NAT or in a container. addr overrides it. As with addr, a restart with a new value changes the member's address.",
    },
    {
      name: "cluster-announce-hostname",
      type: "string",
      check: checkHostname,
      when: "init",
      help: "Like cluster-announce-ip, but a host name. Overrides cluster-announce-ip.",
    },
    {
      name: "cluster-announce-port",
      ...ranges.portNumber,
      default: "0",
      when: "init",
      help: "Port at which this node is reached, if different from port. 0: port.",
    },
  ]),
  ...inGroup("clients", [
    {
      name: "cluster-announce-client-ipv4",
      type: "string",
      check: (text: string) => (text === "" || isIpv4(text) ? null : "Invalid IPv4 address"),
      help: "Address of this node in redirections and node lists for clients that are connected by IPv4, when they cannot use the one that other nodes use.",
    },
    {
      name: "cluster-announce-client-ipv6",
      type: "string",
      check: (text: string) =>
        text === "" || (isIpv6(text) && !text.includes("%")) ? null : "Invalid IPv6 address",
      help: "Like cluster-announce-client-ipv4, for clients that are connected by IPv6.",
    },
    {
      name: "cluster-announce-client-port",
      ...ranges.portNumber,
      default: "0",
      help: "Port of this node in redirections and node lists for clients without TLS. 0: the one that other nodes use.",
    },
    {
      name: "cluster-announce-client-tls-port",
      ...ranges.portNumber,
      default: "0",
      help: "Like cluster-announce-client-port, for clients that use TLS. 0: cluster-announce-tls-port, or else tls-port.",
    },
    {
      name: "cluster-enabled",
      type: "boolean",
      default: "yes",
      when: "start",
      help: "Whether the node presents itself to clients as a Redis Cluster node. no: it presents itself as a standalone Redis, which some clients require for databases other than 0, and a follower answers READONLY instead of MOVED. CLUSTER INFO, SLOTS, NODES and SHARDS are then refused, so redis-cli --cluster does not work; the subcommands of vlot and the CLUSTER commands for administration do. Several shards then act as in follower-mode standalone, whatever that option is. Use the same value on all nodes.",
    },
    {
      name: "cluster-preferred-endpoint-type",
      type: "enum",
      values: ["ip", "hostname", "unknown-endpoint"],
      default: "ip",
      help: "How node addresses are reported to cluster clients. ip and hostname both report the address that other nodes use. unknown-endpoint reports only the port, so clients reuse the host that they connected to, for example through a tunnel with one port per node; ioredis and node-redis do not support this.",
    },
  ]),
  ...inGroup("raft timing", [
    {
      name: "leader-wait-timeout",
      ...ranges.milliseconds,
      default: "3000",
      help: "How long commands wait while no leader is known, before they fail with CLUSTERDOWN, or with LOADING under standalone yes. This hides elections from clients, most of which do not retry. 0 fails immediately.",
    },
    {
      name: "leave-on-shutdown",
      type: "boolean",
      default: "no",
      help: "On shutdown, the node first leaves its cluster, unless fewer than bootstrap-expect voters would remain. Its files are archived like those of any removed node, and at its next start it joins as a new node. For nodes that an orchestrator adds and removes.",
    },
    {
      name: "shutdown-drain-timeout",
      ...ranges.milliseconds,
      default: "5000",
      help: "How long a stopping node keeps redirecting or forwarding commands after it has transferred leadership, so that clients switch without errors. The node exits sooner if all clients have disconnected. Before that, it serves the HTTP API for at most as long, until requests stop arriving.",
    },
  ]),
  ...inGroup("replication", [
    {
      name: "max-uncommitted-size",
      type: "memory",
      min: 1024 * 1024,
      max: intMax,
      default: "256mb",
      help: "Maximum bytes of uncommitted writes; above it, new writes are refused before they reach the log. Limits the leader's memory use while followers are unreachable.",
    },
  ]),
  ...inGroup("log and reads", [
    {
      name: "standalone",
      type: "boolean",
      default: "no",
      when: "start",
      help: "Makes the cluster look like one standalone Redis; recommended for applications. It implies follower-mode standalone and cluster-enabled no, and gives only errors that clients of a single Redis know. Without a majority, a blocked command waits until its own timeout, a command that may have been executed waits for its outcome, and other commands get LOADING after leader-wait-timeout. Use the same value on all nodes.",
    },
    {
      name: "follower-mode",
      type: "enum",
      values: ["redirect", "proxy", "auto", "standalone"],
      default: "redirect",
      help: "How a follower handles commands. redirect: it answers MOVED, which cluster clients follow to the leader. proxy: it forwards commands to the leader, so non-cluster clients can use any node; in a sharded cluster, leaders also forward commands for other shards. auto: redirect for connections that have sent CLUSTER, READONLY, READWRITE or ASKING, and proxy for all other connections. standalone: like proxy, and the node presents itself as a standalone Redis master; the option standalone sets this.",
    },
    {
      name: "follower-read-max-age",
      ...ranges.milliseconds,
      default: "10000",
      help: "Maximum staleness of the data from which a follower answers reads of a READONLY client. If its data is older, the follower handles the read according to follower-mode. Staleness is normally the time since the leader's last message (see request-timeout). 0 disables follower reads.",
    },
    {
      name: "log-segment-size",
      type: "memory",
      min: 4096,
      max: 1024 * 1024 * 1024,
      default: "64mb",
      when: "start",
      help: "Size of each log segment file. Segments are preallocated with zeros and deleted whole, so larger segments mean fewer files but hold disk space longer. Capped at half of log-max-file-size.",
    },
  ]),
  ...inGroup("process", [
    {
      name: "script-max-steps",
      type: "integer",
      min: 10_000_000,
      max: 1_000_000_000_000,
      default: "5000000000",
      scope: "cluster",
      help: "Maximum work of one script or function before it is stopped with an error. A step is one Lua instruction or the equivalent work in a command, about 5 to 10 ns. A script may run a tenth of the limit, at most 2,000 million steps, without calling a command. A stopped script is refused for a minute. A running script blocks all nodes; the default allows 30 to 60 seconds. Outside scripts, a write that is known to need more than four times this limit, or four times the default if that is larger, is refused. Values above the default also raise the work that one command may spend on JSON paths and patterns.",
    },
    {
      name: "search-default-dialect",
      type: "integer",
      min: 1,
      max: 4,
      default: "1",
      scope: "cluster",
      help: "Dialect of a search query that has no DIALECT.",
    },
    {
      name: "search-default-scorer",
      type: "enum",
      values: [
        "BM25STD",
        "BM25STD.NORM",
        "BM25STD.TANH",
        "BM25",
        "TFIDF",
        "TFIDF.DOCNORM",
        "DISMAX",
        "DOCSCORE",
      ],
      default: "BM25STD",
      scope: "cluster",
      help: "Scorer of a search query that has no SCORER.",
    },
    {
      name: "search-bm25std-tanh-factor",
      type: "integer",
      min: 1,
      max: 10_000,
      default: "4",
      scope: "cluster",
      help: "What the scorer BM25STD.TANH divides by in a query that has no BM25STD_TANH_FACTOR.",
    },
    {
      name: "search-min-prefix",
      type: "integer",
      min: 1,
      max: 4_294_967_295,
      default: "1",
      scope: "cluster",
      help: "A prefix, suffix or infix term of a query with fewer bytes matches nothing. Redis' default is 2, with which a* finds nothing.",
    },
    {
      name: "search-min-stem-len",
      type: "integer",
      min: 1,
      max: 4_294_967_295,
      default: "3",
      scope: "cluster",
      help: "A word of a document with fewer bytes is not found by its stem. Redis' default is 4, with which flying does not find fly. Lower values than 3 for English, and than 4 for other languages, change nothing.",
    },
    {
      name: "strict-redis-modules",
      type: "boolean",
      default: "no",
      scope: "cluster",
      help: "Search and JSON commands follow Redis 8.8 also where it finds less or refuses more than vlot does by default. A change builds the indexes on JSON again. In a script or transaction that writes, only a value from CONFIG SET counts.",
    },
    {
      name: "search-max-search-results",
      type: "integer",
      min: -1,
      max: Number.MAX_SAFE_INTEGER,
      default: "1000000",
      scope: "cluster",
      help: "FT.SEARCH returns no rows beyond this rank, and is refused if the offset or the count of its LIMIT is larger. -1 means no limit.",
    },
    {
      name: "search-max-aggregate-results",
      type: "integer",
      min: -1,
      max: Number.MAX_SAFE_INTEGER,
      default: "-1",
      scope: "cluster",
      help: "FT.AGGREGATE is refused if the count of a LIMIT is larger, and returns at most so many rows without WITHCURSOR. -1 means no limit.",
    },
    {
      name: "search-timeout",
      type: "integer",
      min: 0,
      max: Number.MAX_SAFE_INTEGER,
      default: "5000",
      scope: "cluster",
      help: "Milliseconds that a search query without TIMEOUT may run, not counting its pauses for other work. 0 and values above 10000 mean 10000. In a transaction or script, at most 1000.",
    },
    {
      name: "tier-memory",
      ...ranges.safeSize,
      default: "0",
      help: "Memory for values on this node. Beyond it, the values that are used least move to files in the data directory, and are read from there when a command needs them. Key names stay in memory. 0 keeps all values in memory.",
    },
    {
      name: "tier-max-resident",
      ...ranges.safeSize,
      default: "0",
      help: "With tier-memory: the maximum memory of the keys and of all else that cannot move to disk. Above it, a leader refuses writes that need memory. 0 means three quarters of the memory of the machine or container, after 128 MB for the process.",
    },
    {
      name: "tier-scrub-interval",
      type: "integer",
      unit: "s",
      min: 0,
      max: 31_536_000,
      default: "86400",
      help: "With tier-memory: how often the values on disk are read in the background to verify their checksums. 0 means never.",
    },
    {
      name: "search-max-memory",
      ...ranges.safeSize,
      default: "0",
      help: "Maximum memory of all search indexes on this node. At 80 % of it, a leader refuses writes that add to an index. Above it, the node suspends indexes: they take no memory, and other nodes answer their queries. 0 means the memory of the machine or container, less the data and 128 MB. A change resumes suspended indexes.",
    },
    {
      name: "slowlog-log-waiting-longer-than",
      type: "integer",
      min: -1,
      max: intMax,
      default: "100000",
      help: "Commit wait in microseconds above which a write is recorded in SLOWLOG, with the cause: disk, network or CPU. Of writes that wait together only the first is recorded, and at most one per second. -1 records none.",
    },
  ]),
];

// Redis' rule and text for host names.
function checkHostname(text: string): string | null {
  if (text.length > hostnameLengthMax)
    return `Hostnames must be less than ${hostnameLengthMax + 1} characters`;
  if (!/^[A-Za-z0-9.-]*$/.test(text)) {
    return "Hostnames may only contain alphanumeric characters, hyphens or dots";
  }
  return null;
}
