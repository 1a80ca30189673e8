// The calls of the sweep. Those of the growth tests come from the command table: one for each option, with counts and ranges that cover the
// whole value. This file adds the calls that need most memory, where the table cannot tell.

import { isBetweenNodes } from "../../../src/engine/command.ts";
import { commands, probesOf } from "../../commands/growth/probes.ts";
import { picked } from "../../commands/growth/samples.ts";
import { sharedData } from "./data.ts";

/** For commands that pick random elements, with repetitions. */
export const hugeCount = "-1000000";

/**
 * By kind of data. `key` has data, `new` is missing, and `other` is a small value of the same kind. `<n>` is the number of elements, and `<dump>`
 * the payload of `key`. A call with `<member>` or `<id>` is repeated for each element of the large value, and one with `<at>` for many numbers.
 * `huge` is missing too, and stays one key: snapshots of thousands of sparse values would fill the disk.
 */
const added = {
  string: `SETRANGE huge 400000000 x | SETBIT huge 3200000000 1 | BITFIELD huge SET u8 3200000000 1 | MGET key key key | LCS key other
    BITOP XOR new key other | BITOP NOT key key | SET key v GET | SETNX new v | MSETNX new v | SETBIT new 200000 1`,
  keyspace: `SCRIPT LOAD return'<at>' | EVAL return'<at>' 0 | EVAL return(string.rep('x',2e8)) 0 | EVAL_RO return(string.rep('x',2e8)) 0
    SWAPDB 0 1 | PUBLISH <at> <at> | RAFT.FOLLOW POSITION`,
  hyperloglog: "PFDEBUG TODENSE key | PFMERGE new key other | PFCOUNT key other",
  list: `LTRIM key 1 1 | LPOS key none COUNT 0 | LREM key 0 none | LINSERT key BEFORE none v | SORT key BY nosort STORE new
    SORT key BY nosort GET # GET # | SORT key BY w* LIMIT 0 1`,
  set: `SMOVE key new <member> | SPOP key <half> | SRANDMEMBER key <half> | SRANDMEMBER key ${hugeCount} | SUNIONSTORE key key other
    SUNION key other | SDIFFSTORE new key other other other other | SINTERSTORE new key other`,
  hash: `HEXPIRE key 9000 FIELDS 1 <member> | HGETEX key EX 9000 FIELDS 1 <member> | HRANDFIELD key <half> WITHVALUES
    HRANDFIELD key ${hugeCount} WITHVALUES`,
  zset: `ZUNIONSTORE key 2 key other WEIGHTS -1 1 | ZUNION 2 key other WITHSCORES | ZINTERSTORE new 2 key other | ZDIFFSTORE new 3 key other other
    ZDIFF 4 key key other other | ZRANDMEMBER key <half> WITHSCORES | ZRANDMEMBER key ${hugeCount} | ZREMRANGEBYRANK key 1 -2`,
  stream: `XREADGROUP GROUP group reader STREAMS key > | XREADGROUP GROUP group <member> COUNT 1 STREAMS key > | XREAD STREAMS key 0
    XCLAIM key group reader 0 <id> FORCE JUSTID | XNACK key group FAIL IDS 1 <id> FORCE | XAUTOCLAIM key group <member> 0 0 COUNT 1
    XINFO STREAM key FULL COUNT 0 | XADD key * field value | XTRIM key MAXLEN 1`,
  "rejson-rl":
    "JSON.GET key $..* | JSON.GET key $ $.list | JSON.MGET key key key $ | JSON.SET key $..o [1,2,3,4,5,6,7,8,9]",
  "tsdb-type": `TS.CREATE new | TS.RANGE key - + AGGREGATION avg 1 EMPTY | TS.CREATERULE key other AGGREGATION avg 5
    TS.MRANGE - + FILTER a=b GROUPBY a REDUCE max`,
  "mbbloom--":
    "BF.RESERVE new 0.01 1000 | BF.INSERT huge CAPACITY 300000000 ITEMS a | BF.RESERVE huge 0.01 300000000",
  mbbloomcf: "CF.RESERVE new 1000 | CF.INSERT huge CAPACITY 250000000 ITEMS a | CF.RESERVE huge 250000000",
  "cmsk-type": "CMS.INITBYDIM huge 25000000 4 | CMS.INITBYPROB huge 0.0000002 0.01",
  "topk-type": "TOPK.RESERVE new 10 | TOPK.RESERVE huge 10000 12000000 4 0.9",
  "tdis-type":
    "TDIGEST.CREATE new | TDIGEST.CREATE huge COMPRESSION 100000 | TDIGEST.MERGE new 3 key key key",
  search: `FT.SEARCH index * LIMIT 0 <n> | FT.SEARCH index word SORTBY n LIMIT 0 10000 | FT.AGGREGATE index * LOAD * SORTBY 1 @n MAX <n>
    FT.AGGREGATE index * LOAD * WITHCURSOR COUNT 1 | FT.AGGREGATE index * GROUPBY 1 @g REDUCE TOLIST 1 @t | FT.CREATE second SCHEMA t TEXT g TAG`,
};

/** Every data command that a client can send, by its full name. */
export const dataCommands = new Map(
  [...commands].filter(([, command]) => command.scope === "data" && !isBetweenNodes(command)),
);

const kindOf = ({ store }) => sharedData[store.kind] ?? store.kind;
const probes = new Map(
  dataCommands.keys().map((name) => [name, [...probesOf(name).filter((probe) => !probe.growsArguments)]]),
);

/** A command for keys of any type runs on each type only if its work depends on the value. */
export function kindsOf(name) {
  const { keySpecs, work } = dataCommands.get(name);
  const own = probes.get(name);
  const hasValue = keySpecs.some(({ flags }) => !flags.includes("not_key"));
  return own[0].store.isOwn || (hasValue && (work?.before || work?.after))
    ? [...new Set(own.map(kindOf))]
    : ["keyspace", "string"];
}

/**
 * The arguments of the command's calls on a value of `size` elements, or on so many keys. Unless `hasAllOptions`, only one is generated: the
 * first with a count that covers the value, or else the first.
 */
export function callsOf(name, kind, size, hasAllOptions) {
  const sizes = { "<n>": `${size}`, "<half>": `${Math.floor(size / 2)}` };
  const written = (added[kind] ?? "")
    .split(/[|\n]/)
    .map((line) =>
      line
        .trim()
        .split(" ")
        .map((word) => sizes[word] ?? word),
    )
    .filter((args) => name.split("|").every((word, at) => word === args[at]?.toLowerCase()));
  const generated = probes
    .get(name)
    .map((probe) => probe.at(size).args.map((word) => (word === picked ? "<dump>" : word)));
  const chosen = hasAllOptions
    ? generated
    : [generated.find((args) => args.includes(`${size}`)) ?? generated[0]];
  const calls = [...new Map([...written, ...chosen].map((args) => [args.join(" "), args])).values()];
  // Neither the options behind a payload nor the unit of a distance change what a call takes.
  return calls.filter((args, at) => at === 0 || !args.some((word) => /^(<dump>|KM|FT|MI)$/.test(word)));
}
