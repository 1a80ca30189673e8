// What the growth test accepts. It fails for an entry that is no longer needed.

/** Commands that are not run. */
export const exempt = { pfselftest: "It has no arguments, reads no data, and takes a quarter of a second." };

/** Probes, by a pattern of their titles, whose cost is a product that a limit of their own bounds. */
export const inherent = {
  "^lcs ":
    "Its table has a cell for each pair of bytes, as in Redis, and is limited to the size of a string.",
  "^ft\\.(create|alter) .*: count × search: documents":
    "The index is built in the background, in steps, and has at most 1,024 fields.",
  "^sort .*by-pattern: length × list: elements. with derived work":
    "Each missing key of the pattern is a keymiss notification, as in Redis. The subscriber's output buffer has a limit.",
  "^acl\\|dryrun .* × acl: rules":
    "Each key is matched with each pattern of the user, as in Redis. Only an administrator sets patterns.",
};

/** By reason: the commands whose plainest call gets an error, so that only their refusal is measured. */
export const refused = {
  "vlot refuses every call":
    "script|debug acl|load acl|save replicaof slaveof module|load module|loadex module|unload cluster|bumpepoch cluster|delslots cluster|delslotsrange cluster|flushslots",
  "it needs another node or server":
    "failover migrate sentinel|failover raft.node raft.transfer_leader cluster|failover cluster|forget cluster|replicate cluster|meet cluster|count-failure-reports cluster|replicas cluster|slaves",
  "it needs a process of its own": "raft.restart",
  "it needs a TLS connection that has proven the token": "raft.options",
  "it needs several shards":
    "cluster|migration cluster|cancelslotmigrations cluster|migrateslots cluster|setslot cluster|pindb cluster|unpindb",
  "it needs a node without data, slots or a cluster":
    "raft.follow raft.cluster cluster|reset cluster|addslots cluster|addslotsrange",
  "it needs a running script, a halted node, another client, a slow event, or a setting":
    "script|kill function|kill raft.skip client|kill latency|graph config|rewrite object|freq",
};
