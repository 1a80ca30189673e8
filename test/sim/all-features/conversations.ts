// What the tools of an operator send beside the clients. None of it changes data. Each line has a request, and after the arrow a pattern for
// its reply. A request that gets no reply has no arrow.

const script = "return(redis.call('exists',KEYS[1]))";
const sha = new Bun.CryptoHasher("sha1").update(script).digest("hex");

/** `KEY` stands for one of the clients' keys. */
export const scriptConversations: readonly (readonly string[])[] = [
  [`SCRIPT LOAD ${script} -> ^${sha}$`, `SCRIPT EXISTS ${sha} -> ^\\[[01]\\]$`, "FUNCTION LIST -> ^\\["],
  [`EVAL_RO ${script} 1 KEY -> ^[01]$`, `EVALSHA_RO ${sha} 1 KEY -> ^[01]$|^-NOSCRIPT`],
  [`EVALSHA ${sha} 1 KEY -> ^[01]$|^-NOSCRIPT`],
];

export const conversations: readonly (readonly string[])[] = [
  // The section Gateway has figures of the real process, with which a seed would not repeat.
  ["INFO server clients memory persistence stats replication cluster keyspace -> ^# Server"],
  ["INFO commandstats errorstats latencystats -> # Commandstats"],
  ["CLIENT LIST -> cmd=client\\|list", "CLIENT LIST TYPE pubsub -> ^$|flags=P"],
  ["CLIENT KILL USER nobody -> ^-ERR No such user", "CLIENT INFO -> ^id="],
  ["CONFIG GET * -> maxmemory", "CONFIG GET port maxmemory -> ^\\[\\w+, \\d+, \\w+, \\d+\\]$"],
  ["CONFIG RESETSTAT -> ^OK$", "CONFIG SET slowlog-log-slower-than 0 -> ^OK$", "SLOWLOG GET -> ^\\["],
  ["CONFIG SET no-such-option 1 -> ^-ERR", "CONFIG SET maxmemory-clients 1gb -> ^OK$"],
  ["ACL LOG -> ^\\[", "ACL LIST -> user default", "ACL USERS -> default"],
  ["AUTH nobody wrong -> ^-WRONGPASS", "ACL WHOAMI -> ^default$"],
  ["PUBSUB CHANNELS -> ^\\[", "PUBSUB NUMSUB news -> ^\\[news, \\d+\\]$", "PUBSUB NUMPAT -> ^\\d+$"],
  ["ROLE -> ^\\[(master|slave)", "TIME -> ^\\[\\d+, \\d+\\]$", "LASTSAVE -> ^\\d+$"],
  ["DBSIZE -> ^\\d+$", "RANDOMKEY -> ", "SCAN 0 COUNT 1000 -> ^\\[\\d+, \\[", "MEMORY USAGE KEY -> "],
  ["MONITOR -> ^OK$"],
  ["HELLO 3 -> proto: 3", "CLIENT TRACKING ON BCAST -> ^OK$", "WATCH KEY -> ^OK$"],
  ["CLIENT REPLY OFF", "EXISTS KEY", "PING", "CLIENT REPLY ON -> ^OK$", "CLIENT REPLY SKIP", "TYPE KEY"],
  [
    ...["MULTI -> ^OK$", "ECHO one -> ^QUEUED$", "EXISTS KEY -> ^QUEUED$", "CLIENT SETNAME tool -> ^QUEUED$"],
    ...["CLIENT GETNAME -> ^QUEUED$", "EXEC -> ^\\[one, [01], OK, tool\\]$"],
  ],
  ...scriptConversations,
  ["HOTKEYS START METRICS 2 CPU NET -> ^OK$|^-ERR"],
  ["TS.QUERYINDEX a=b -> ^\\[\\]$"],
  ["XREAD BLOCK 20 STREAMS tool:a tool:b $ $ -> ^\\(nil\\)$"],
  ["SORT_RO KEY BY weight:* GET # GET value:* -> ^\\[|^-WRONGTYPE|^-ERR BY option of SORT denied"],
];

export const conversationsWithNodes: readonly (readonly string[])[] = [
  ["RAFT.DEBUG TRACE 100 -> ", "RAFT.DEBUG TRACE -> "],
  ["INFO raft -> raft_role"],
];

const largeBytes = 1_200_000;
const large = "x".repeat(largeBytes);
const part = large.slice(-30_000);
const partCount = largeBytes / part.length;
const repeat = `EVAL return{${Array(partCount).fill("ARGV[1]").join()}} 1 KEY ${part}`;
const repeated = `\\[(x{${part.length}}, ){${partCount - 1}}x{${part.length}}\\]`;

/** Such requests wait for memory, and such replies pass through a follower or a gateway in parts. */
export const largeConversations: readonly (readonly string[])[] = [
  [`EVAL_RO return(#ARGV[1]) 1 KEY ${large} -> ^${largeBytes}$`],
  Array(partCount).fill(`EVAL_RO return(#ARGV[1]) 1 KEY ${part} -> ^${part.length}$`),
  [`${repeat.replace("EVAL", "EVAL_RO")} -> ^${repeated}$`],
  [`${repeat} -> ^${repeated}$`, "EXISTS KEY -> ^[01]$"],
  ["MULTI -> ^OK$", `${repeat} -> ^QUEUED$`, "PING -> ^QUEUED$", `EXEC -> ^\\[${repeated}, PONG\\]$`],
];

/** The index is that of search-trial.ts. */
export const query = ["FT.SEARCH documents * NOCONTENT LIMIT 0 1000 -> ^\\[\\d+|such index"];
