// What the charges of commands are checked on. Each case, between bars, is the body of an endless loop, and stands for its last command:
//
//   [setting] command; command; …
//
// Keys and `<arguments>` are those of fixtures.ts, `<dump:key>` is the payload of such a key, and `new` is a key that is not there at first.
// A command after `!` has to fail.

const strings = `
  GET short | GET text | GET zeros | GET short; GET <bytes> | STRLEN text | MGET text zeros text | [keys] MGET <members>
  SET new value | SET new value EX 100 GET | SET new <bytes> | GET short; SET <bytes> value | SETEX new 100 <bytes> | PSETEX new 1000 value
  SETNX new <bytes> | GETSET new <bytes> | MSET <pairs> | MSET new <bytes> | MSETNX <pairs> | DEL <members>; MSETNX <pairs>
  SET new <bytes>; GETDEL new | GETEX text EX 100 | GETEX short EX 100
  SET text value IFEQ other | SET text value IFDEQ 0123456789abcdef | DIGEST short | DIGEST text | DIGEST zeros
  SET new value; DELEX new | DELEX text IFDEQ 0123456789abcdef | SET new <bytes>; DELIFEQ new <bytes> | MSETEX 1 new <bytes> | MSETEX 2 new 1 short 2 EX 100
  INCREX new BYINT 7 UBOUND 100 SATURATE EX 100 | INCREX new BYFLOAT 0.1 | SET new 1e4000; INCREX new BYFLOAT 1 LBOUND 1e-4000 | ! INCREX text
  BITOP DIFF new text zeros text | BITOP ONE new text zeros text | BITOP DIFF1 new text short
  CL.THROTTLE new 15 30 60 | CL.THROTTLE new 15 30 60; CL.THROTTLE new 15 30 60 2 | ! CL.THROTTLE text 1 1 1
  INCR new | DECR new | INCRBY new 7 | DECRBY new 7 | ! INCR text
  INCRBYFLOAT new 0.1 | INCRBYFLOAT new 1e-4000 | SET new 1e4000; INCRBYFLOAT new 1 | ! INCRBYFLOAT zeros 1
  GETRANGE text 5 10 | GETRANGE medium 5 10 | GETRANGE zeros 0 -1 | SUBSTR text 0 -1
  SETRANGE text 100 value | SETRANGE new 0 <bytes> | SETRANGE medium 100 value | DEL new; SETRANGE new <offset> value
  APPEND new value | COPY medium new REPLACE; APPEND new value | COPY text new REPLACE; APPEND new value | SET new <bytes>; APPEND new <bytes>
  LCS prose prose | LCS prose prose IDX | LCS short short | ! LCS zeros text
  SETBIT zeros 7 1 | DEL new; SETBIT new <offset> 1 | GETBIT text 100 | GETBIT medium 100 | SETBIT medium 7 1; SETBIT medium 7 0
  BITCOUNT text | BITCOUNT zeros | BITCOUNT text 5 10 | BITPOS zeros 1 | BITPOS text 1 | BITPOS zeros 1 -20
  BITOP XOR new text zeros text | BITOP AND new text short short short | BITOP NOT new short
  BITFIELD zeros <fields> | BITFIELD text SET u8 0 120 | BITFIELD new INCRBY i64 0 1 | BITFIELD_RO text <reads>
  PFADD dense one | PFADD dense <members> | PFADD sparse <members> | DEL new; PFADD new <members> | PFADD dense <bytes>
  COPY dense new REPLACE; PFCOUNT new | PFCOUNT dense sparse dense | PFMERGE new dense sparse | DEL new; PFMERGE new sparse
  PFDEBUG GETREG dense | PFDEBUG DECODE sparse
`;

const hashes = `
  HSET hash member:5 value | HSET hash <pairs> | HSET hash:packed member:250 value | DEL new; HSET new <pairs> | HSET new field <bytes>
  COPY hash:packed new REPLACE; HSET new field <similar:long> | HMSET hash:packed <pairs> | HSETNX hash:packed member:499 value
  HGET hash member:5 | HGET hash:packed member:250 | HGET hash:packed none | HGET hash:similar <similar> | HGET hash <bytes>
  HMGET hash <members> | HEXISTS hash:packed none | HSTRLEN hash member:5 | HLEN hash
  HSET hash <pairs>; HDEL hash <members> | HDEL hash:packed none
  HINCRBY hash member:5 1 | HINCRBY hash:packed member:400 1 | HINCRBYFLOAT hash member:5 0.1 | HINCRBYFLOAT hash member:5 1e-4000
  HSETEX hash EX 100 FIELDS 1 member:5 value | HSETEX hash:packed FXX FIELDS 1 member:250 value | HGETEX hash EX 100 FIELDS 200 <members>
  HGETEX hash:packed FIELDS 1 member:250 | HSET hash <pairs>; HGETDEL hash FIELDS 200 <members> | HSET new field <bytes>; HGETEX new FIELDS 2 field field
  HGETALL hash | HGETALL hash:packed | HKEYS hash | HVALS hash
  HSCAN hash 0 | HSCAN hash 0 COUNT <all> MATCH none* | HSCAN hash:similar 0 MATCH <hostile>
  HRANDFIELD hash | HRANDFIELD hash:packed | HRANDFIELD hash:packed -50 | HRANDFIELD hash <half> WITHVALUES
  HEXPIRE hash 100 FIELDS 200 <members> | HPEXPIRE hash:packed 100000 FIELDS 1 member:400 | HEXPIREAT hash:expiring 4000000000 FIELDS 1 member:5
  HPEXPIREAT hash:expiring 4000000000000 FIELDS 200 <members> | HTTL hash:expiring FIELDS 200 <members> | HPTTL hash:packed FIELDS 1 none
  HEXPIRETIME hash:expiring FIELDS 1 member:5 | HPEXPIRETIME hash:expiring FIELDS 200 <members>
  HSET hash:expiring member:5 v; HEXPIRE hash:expiring 100 FIELDS 1 member:5
  HEXPIRE hash 100 FIELDS 200 <members>; HPERSIST hash FIELDS 200 <members>
`;

const sets = `
  SADD set member:5 | SADD set:packed member:100 | DEL new; SADD new <members> | SADD set:integers 700 | SADD set <bytes>
  COPY set:integers new REPLACE; SADD new word | SADD set <members>; SREM set <members> | SMOVE set new member:5; SMOVE new set member:5
  SISMEMBER set member:5 | SISMEMBER set:packed none | SMISMEMBER set:packed <members> | SCARD set | SMEMBERS set | SMEMBERS set:long
  SSCAN set 0 COUNT <all> | SSCAN set 0 COUNT <all> MATCH *:none:* | SSCAN set:long 0 COUNT 2 MATCH <hostile>
  SADD new one; SPOP new | COPY set new REPLACE; SPOP new <half> | SRANDMEMBER set | SRANDMEMBER set <half> | SRANDMEMBER set -1000
  SINTER set set:half | SINTER set:packed set | SINTER set:integers set:packed | SINTERSTORE new set set:half | SINTERSTORE new set set:other
  SINTERCARD 2 set set:half | SINTERCARD 2 set:half set LIMIT 1 | SINTERCARD 2 set set:other LIMIT 1
  SUNION set set:half | SUNION set set set set | SUNION set:long | SUNIONSTORE new set set:half | SUNIONSTORE new set:packed set:packed
  SUNIONSTORE new set:integers | SDIFF set set:half | SDIFF set set:packed | SDIFFSTORE new set set:other set:half | ! SUNION set list
`;

const sortedSets = `
  ZADD zset 1 member:5; ZADD zset 200 member:5 | ZADD zset:packed 1 member:5; ZADD zset:packed 30 member:5 | DEL new; ZADD new <scores>
  ZADD zset <digits> member:5 | COPY zset:packed new REPLACE; ZADD new 1 <similar:long> | ZINCRBY zset 0.5 member:5 | ZINCRBY zset:ranks 0 member:60
  ZADD zset <scores>; ZREM zset <members> | ZADD zset:long 0 <similar:long>; ZREM zset:long <similar:long>
  ZSCORE zset member:5 | ZMSCORE zset <members> | ZCARD zset | ZCOUNT zset 1 300 | ZCOUNT zset:packed 30 40 | ZCOUNT zset:ranks 50 60
  ZLEXCOUNT zset:level [a [z | ZLEXCOUNT zset:ranks - + | ZRANK zset member:5 | ZRANK zset:long <similar:long> | ZREVRANK zset:packed member:100
  ZRANGE zset 0 -1 | ZRANGE zset 0 -1 WITHSCORES | ZRANGE zset:packed 0 0 | ZRANGE zset -inf +inf BYSCORE LIMIT <half> 1 | ZREVRANGE zset 0 9
  ZRANGEBYSCORE zset -inf +inf LIMIT 0 10 | ZREVRANGEBYSCORE zset:packed +inf -inf WITHSCORES | ZRANGEBYLEX zset:level - + LIMIT <half> 10
  ZREVRANGEBYLEX zset:long + - | ZRANGESTORE new zset 0 -1 | ZRANGESTORE new zset 0 99 | ZRANGESTORE new zset:long 0 -1
  COPY zset new REPLACE; ZREMRANGEBYRANK new 1 -1 | COPY zset new REPLACE; ZREMRANGEBYSCORE new 1 +inf | ZREMRANGEBYSCORE zset -2 -1
  COPY zset:long new REPLACE; ZREMRANGEBYLEX new - +
  ZADD zset -1 first; ZPOPMIN zset | COPY zset new REPLACE; ZPOPMAX new <half> | COPY zset new REPLACE; ZMPOP 2 none new MIN COUNT <half>
  ZADD zset -1 first; BZPOPMIN zset 0 | ZADD zset:packed 99 last; BZPOPMAX zset:packed 0 | BZMPOP 0 200 <members> MAX
  ZUNION 2 zset set | ZUNION 4 zset zset zset zset WITHSCORES | ZUNIONSTORE new 2 zset zset:level WEIGHTS 2 3 | ZUNIONSTORE new 1 zset:packed
  ZINTER 2 zset set:half | ZINTERSTORE new 2 zset zset:level | ZINTERSTORE new 2 zset set:other | ZINTERCARD 2 zset set | ZINTERCARD 2 zset set LIMIT 5
  ZDIFF 2 zset set:half | ZDIFFSTORE new 2 zset zset:level | ZDIFFSTORE new 2 zset zset:packed
  ZSCAN zset 0 COUNT 100 | ZSCAN zset:ranks 0 | ZSCAN zset 0 COUNT <all> MATCH none | ZRANDMEMBER zset <half> WITHSCORES
  GEOADD places <positions> | GEOADD places 10 50 member:5 | GEODIST places member:5 member:6 | GEOHASH places <members> | GEOPOS places <members>
  GEOSEARCH places FROMLONLAT 10.5 50.5 BYRADIUS 500 km COUNT 1 | GEOSEARCH places FROMLONLAT 10.5 50.5 BYBOX 500 500 km COUNT 1 ANY
  GEOSEARCH places FROMLONLAT 10.5 50.5 BYRADIUS 1 m | GEOSEARCH places:packed FROMMEMBER member:60 BYRADIUS 1 km
  GEOSEARCH places BYPOLYGON 4 10 50 11 50 11 51 10 51 COUNT 1 | GEOSEARCH places:packed BYPOLYGON 3 0 0 1 0 1 1
  GEOSEARCHSTORE new places FROMLONLAT 10.5 50.5 BYRADIUS 500 km | GEORADIUS places 10.5 50.5 20 km WITHCOORD WITHDIST ASC
  GEORADIUSBYMEMBER places member:5 500 km STOREDIST new | GEORADIUS_RO places 10.5 50.5 500 km | GEORADIUSBYMEMBER_RO places member:5 30 km DESC
`;

const lists = `
  LPUSH new value | RPUSH new <members> | LPUSHX list value | RPUSHX list <members> | DEL new; RPUSH new <bytes>
  RPUSH list value; LPOP list | RPUSH list <members>; RPOP list 200 | RPUSH list <members>; LMPOP 1 list LEFT COUNT 200
  LPUSH list:huge <similar:huge>; BLPOP list:huge 0 | BRPOP <members> 0 | LPUSH list <members>; BLMPOP 0 1 list RIGHT COUNT 200
  LMOVE list:long list:long LEFT RIGHT | RPOPLPUSH list:huge list:huge | BLMOVE list:huge list:huge LEFT RIGHT 0 | BRPOPLPUSH list list 0
  LLEN list | LINDEX list:long 0 | LINDEX list:long <middle> | LINDEX list <half> | LSET list <half> 12 | LSET list:huge 250 <similar:huge>
  LRANGE list 0 -1 | LRANGE list:long 0 9 | LRANGE list:similar 0 -1 | LPUSH list:long value; LTRIM list:long 0 <middle>
  COPY list:long new REPLACE; LTRIM new 0 0 | LPOS list:long member:1 | LPOS list:long none | LPOS list:long none MAXLEN 10
  LPOS list:equal same COUNT 0 | LPOS list:equal same RANK <half> | LPOS list:similar <similar:long> | LPOS list:huge <similar:huge>
  LPUSH list:long first; LREM list:long 1 first | LREM list:long -1 none | COPY list:equal new REPLACE; LREM new 0 same
  LPUSH list:huge first; LREM list:huge 1 first | LINSERT list:long BEFORE none value | LPOP list:long; LINSERT list:long BEFORE member:9 value
`;

const streams = `
  XADD new * a 1 | XADD new MAXLEN ~ 1000 * a 1 | XADD new MAXLEN 150 * a 1 | XADD new MAXLEN 5 * <pairs> | XADD new MAXLEN 1 * a <bytes>
  XADD stream:wide 9-1 a 1; XDEL stream:wide 9-1; XSETID stream:wide 9-1 MAXDELETEDID 1-1; XSETID stream:wide 2-1
  XADD stream:tail 999-1 a 1; XDEL stream:tail 999-1; XSETID stream:tail 999-1 MAXDELETEDID 1-1; XSETID stream:tail 900-1
  COPY stream:plain new REPLACE; XDEL new <ids> | XDEL stream:wide 5-5 | XTRIM stream MINID 1 | COPY stream:plain new REPLACE; XTRIM new MAXLEN 1
  XSETID stream 9999999-1 | XLEN stream | XRANGE stream - + | XRANGE stream - + COUNT 1 | XRANGE stream 90 90 | XRANGE stream:deleted - +
  XREVRANGE stream:deleted + - | XREVRANGE stream + - COUNT 1 | XREAD STREAMS stream:deleted 0 | XREAD STREAMS stream $
  XREAD COUNT 100 STREAMS stream stream 0 0 | XREADGROUP GROUP group reader COUNT 100 STREAMS stream 0
  XGROUP SETID stream group 0; XREADGROUP GROUP group other STREAMS stream > | XADD stream * a 1; XREADGROUP GROUP group reader STREAMS stream >
  XGROUP DESTROY stream:readers new; XGROUP CREATE stream:readers new 0 | XGROUP SETID stream group 5
  COPY stream new REPLACE; XGROUP DESTROY new group | XGROUP CREATECONSUMER stream:readers group new
  COPY stream new REPLACE; XGROUP DELCONSUMER new group reader | XACK stream group <ids>
  XPENDING stream group | XPENDING stream:readers group | XPENDING stream group - + <all> | XPENDING stream group IDLE 99999 - + 1
  XCLAIM stream group other 0 <ids> | XAUTOCLAIM stream group other 0 0 COUNT 50 | XAUTOCLAIM stream group other 99999 0 COUNT 10
  XADD new IDMP p m * a 1 | XADD new MAXLEN 1 IDMPAUTO p * <pairs> | XADD new MAXLEN 1 IDMPAUTO p * a <bytes> | XCFGSET stream IDMP-MAXSIZE 5
  XCFGSET stream IDMP-MAXSIZE 5; XCFGSET stream IDMP-MAXSIZE 6; XIDMPRECORD stream p m 90-1
  XTRIM stream MAXLEN 1 ACKED | XTRIM stream:readers MAXLEN 0 ACKED | COPY stream new REPLACE; XTRIM new MAXLEN 1 DELREF
  COPY stream new REPLACE; XDELEX new DELREF IDS 50 <ids> | XDELEX stream:readers DELREF IDS 50 <ids>
  XACKDEL stream group IDS 50 <ids> | COPY stream new REPLACE; XACKDEL new group ACKED IDS 50 <ids>
  XNACK stream group FAIL IDS 50 <ids> | XREADGROUP GROUP group other COUNT 100 CLAIM 0 STREAMS stream >
  XDEL stream <ids>; XREADGROUP GROUP group other COUNT 1 CLAIM 0 STREAMS stream >
  XINFO STREAM stream | XINFO STREAM stream FULL COUNT 100 | XINFO GROUPS stream:readers | XINFO CONSUMERS stream:readers group
`;

const keys = `
  SET new value; DEL new | DEL <members> | MSET <pairs>; UNLINK <members> | EXISTS <members> | TOUCH <bytes> short | TYPE hash
  EXPIRE short 100 | GET short; PEXPIRE <bytes> 100 | EXPIREAT text 4000000000 | PEXPIREAT short 4000000000000 GT | EXPIRE short 100; PERSIST short
  [keys] CLUSTERSCAN 0-{06S}-0 COUNT 500 | [keys] CLUSTERSCAN 0-{06S}-0 SLOT 0 | [long names] CLUSTERSCAN 0-{06S}-0 COUNT 100 MATCH *y*
  TTL short | PTTL short | EXPIRETIME short | PEXPIRETIME short | DBSIZE | MEMORY USAGE hash
  RENAME hash new; RENAME new hash | RENAME short <bytes>; RENAMENX <bytes> short | MOVE zset 1; SELECT 1; MOVE zset 0; SELECT 0; MOVE none 1
  COPY zeros new REPLACE | COPY hash new REPLACE | COPY hash:expiring new REPLACE | COPY zset new REPLACE | COPY list:long new REPLACE
  COPY stream new REPLACE | COPY stream:readers new REPLACE | COPY set new
  [keys] KEYS * | [keys] KEYS none* | [keys] KEYS *:none:* | [long names] KEYS <hostile> | [keys] SCAN 0 | [keys] SCAN 0 COUNT <all>
  [keys] SCAN 0 COUNT <all> MATCH none* | [long names] SCAN 0 COUNT 20 MATCH <hostile> | [long names] SCAN 0 COUNT <all> TYPE list
  [expired keys] SCAN 0 COUNT <all> | [keys] RANDOMKEY | [keys] SET new value; DEL new; RANDOMKEY | [expired keys] RANDOMKEY
  SORT list | SORT list LIMIT 0 10 | SORT set:long ALPHA | SORT list:long BY nosort LIMIT 5 10 | SORT set BY nosort | SORT list STORE new
  [keys] SORT list BY weight:* | [long values] SORT list BY weight:* LIMIT 0 1 | [keys] SORT list LIMIT 0 200 <gets> STORE new
  [hashes] SORT_RO list BY object:*->weight GET object:*->name | ! SORT set
  OBJECT ENCODING text | ! OBJECT FREQ short | OBJECT IDLETIME short | OBJECT REFCOUNT short
  DUMP short | DUMP text | DUMP hash | DUMP zset | DUMP zset:packed | DUMP list:long | DUMP stream | DUMP hash:expiring
  RESTORE new 0 <dump:short> REPLACE | RESTORE new 0 <dump:text> REPLACE | RESTORE new 0 <dump:hash> REPLACE | RESTORE new 0 <dump:zset> REPLACE
  RESTORE new 0 <dump:list:long> REPLACE | RESTORE new 0 <dump:stream> REPLACE | RESTORE new 0 <dump:hash:packed> REPLACE
  RESTORE new 0 <dump:zset:packed> REPLACE | RESTORE new 0 <dump:set:packed> REPLACE | RESTORE new 0 <dump:set:integers> REPLACE
  RESTORE new 0 <compressed> REPLACE | ! RESTORE new 0 <corrupt> | RESTORE-ASKING new 0 <dump:set> REPLACE
  FLUSHDB | SET new value; FLUSHDB | FLUSHALL | [keys] SWAPDB 0 1 | PUBLISH channel message | SPUBLISH channel <bytes>
`;

const documents = `
  JSON.SET json $.n 2 | JSON.SET json:small $.n 2 | JSON.SET new $ <document> | JSON.SET json $..id 1 | JSON.MSET json $.n 1 json $.s 2
  JSON.MERGE json $ {"n":2} | JSON.MERGE json $ <document> | JSON.GET json $.n | JSON.GET json | JSON.GET json $..id | JSON.GET json:small
  JSON.GET json $.list[?(@.id>5&&@.name=~"9$")].id | JSON.MGET json json:small $.list[5] | JSON.RESP json | JSON.DEL json $.none
  COPY json new REPLACE; JSON.DEL new $.list | COPY json new REPLACE; JSON.FORGET new $.list[0] | COPY json new REPLACE; JSON.CLEAR new $.list
  JSON.NUMINCRBY json $.n 1 | JSON.NUMMULTBY json $..id 1 | JSON.TOGGLE json $.t | JSON.STRAPPEND json $.s "x" | JSON.STRLEN json $.s
  JSON.NUMPOWBY json $.n 1 | JSON.SET new $ 1.7; JSON.NUMPOWBY new $ 2.5 | JSON.SET new $ <floats> FPHA FP32 | JSON.SET new $ <floats> FPHA FP16
  JSON.ARRAPPEND json $.list 1 | JSON.ARRINSERT json $.list 0 1; JSON.ARRPOP json $.list 0 | JSON.ARRINSERT json $.list 0 1 | JSON.ARRTRIM json $.list 0 -1
  JSON.ARRINDEX json $.list 5 | JSON.ARRLEN json $..v | JSON.OBJLEN json | JSON.OBJKEYS json $.list[*] | JSON.TYPE json $..* | JSON.DEBUG MEMORY json
  COPY json new REPLACE | DUMP json | RESTORE new 0 <dump:json> REPLACE
`;

const filters = `
  BF.ADD filter a | BF.ADD filter <bytes> | BF.MADD filter <members> | DEL new; BF.MADD new <members> | DEL new; BF.ADD new a
  DEL new; BF.RESERVE new 0.001 100 | DEL new; BF.INSERT new CAPACITY 1 EXPANSION 1 ITEMS <members> | DEL new; BF.INSERT new CAPACITY 100000 ITEMS a
  BF.EXISTS filter a | BF.EXISTS filter:chain a | BF.MEXISTS filter <members> | BF.CARD filter:chain | BF.INFO filter:chain | BF.DEBUG filter:chain
  BF.SCANDUMP filter:chain 0 | BF.SCANDUMP filter 1 | BF.LOADCHUNK filter 9 abcdefgh
  COPY filter:chain new REPLACE | DUMP filter | DUMP filter:chain | RESTORE new 0 <dump:filter> REPLACE | RESTORE new 0 <dump:filter:chain> REPLACE
  DEL new; TS.CREATE new LABELS a b | DEL new; TS.ADD new 1 1 | TS.ADD series 7 1 | TS.MADD series 7 1 series 9 2 | TS.ALTER series LABELS a b
  TS.INCRBY series 1 TIMESTAMP 99999999 | TS.DECRBY series 1 TIMESTAMP 99999999 | TS.ADD series 7 1; TS.DEL series 7 7 | RENAME series new; RENAME new series | TS.GET series | TS.INFO series DEBUG
  TS.CREATERULE series series:other AGGREGATION avg 10; TS.DELETERULE series series:other
  TS.CREATERULE series series:other AGGREGATION avg 10; TS.DELETERULE series series:other; ! TS.CREATERULE series series AGGREGATION avg 10 | TS.RANGE series - + | TS.REVRANGE series - + AGGREGATION avg 1000
  TS.QUERYINDEX a=b | TS.MGET FILTER a=b | TS.MRANGE - + FILTER a=b GROUPBY a REDUCE sum | TS.MREVRANGE - + FILTER a=b | DUMP series | RESTORE new 0 <dump:series> REPLACE
  CF.ADD cuckoo a; CF.DEL cuckoo a | CF.DEL cuckoo a; CF.ADD cuckoo a | CF.ADDNX cuckoo <bytes> | DEL new; CF.INSERT new CAPACITY 100000 ITEMS <members> | CF.INSERTNX cuckoo ITEMS <members>
  DEL new; CF.RESERVE new 100 | CF.EXISTS cuckoo:chain a | CF.MEXISTS cuckoo <members> | CF.COUNT cuckoo:chain a | CF.INFO cuckoo | CF.DEBUG cuckoo
  CF.COMPACT cuckoo:chain | CF.SCANDUMP cuckoo 1 | CF.LOADCHUNK cuckoo 9 abcdefgh | DUMP cuckoo:chain | RESTORE new 0 <dump:cuckoo> REPLACE
  DEL new; CMS.INITBYDIM new 100 5 | DEL new; CMS.INITBYPROB new 0.1 0.01 | CMS.INCRBY cms a 1 | CMS.QUERY cms <members> | CMS.QUERY cms <bytes>
  CMS.MERGE cms 1 cms | CMS.MERGE cms 2 cms cms WEIGHTS 5000001 -5000000 | CMS.INFO cms | DUMP cms | RESTORE new 0 <dump:cms> REPLACE
  DEL new; TOPK.RESERVE new 10 | TOPK.ADD topk <members> | TOPK.INCRBY topk a 1000 | TOPK.QUERY topk <members> | TOPK.COUNT topk <members>
  TOPK.LIST topk WITHCOUNT | TOPK.INFO topk | DUMP topk | RESTORE new 0 <dump:topk> REPLACE
  DEL new; TDIGEST.CREATE new | TDIGEST.RESET digest | TDIGEST.ADD digest 1.5 | TDIGEST.MERGE new 2 digest digest OVERRIDE | TDIGEST.INFO digest
  TDIGEST.ADD digest 1; TDIGEST.QUANTILE digest 0.5 | TDIGEST.ADD digest 1; TDIGEST.CDF digest 5 | TDIGEST.ADD digest 1; TDIGEST.TRIMMED_MEAN digest 0 1
  TDIGEST.ADD digest 1; TDIGEST.RANK digest 5 | TDIGEST.ADD digest 1; TDIGEST.REVRANK digest 5 | TDIGEST.MIN digest | TDIGEST.MAX digest
  TDIGEST.ADD digest 1; TDIGEST.BYRANK digest 5 | TDIGEST.ADD digest 1; TDIGEST.BYREVRANK digest 5 | RESTORE new 0 <dump:digest> REPLACE
`;

const suggestions = `
  FT.SUGADD suggestions member:77 1 INCR | FT.SUGADD new a 1 PAYLOAD <bytes> | FT.SUGADD suggestions other 1; FT.SUGDEL suggestions other | FT.SUGLEN suggestions
  FT.SUGGET suggestions m | FT.SUGGET suggestions member:12 FUZZY | FT.SUGGET suggestions m MAX <all> WITHSCORES
  DUMP suggestions | RESTORE new 0 <dump:suggestions> REPLACE
`;

const others = `
  ! LPUSH short value | ! SET new value <bytes> | ! <bytes> | ! GET | ! FT.SEARCH index * | ! FT.AGGREGATE index * | ! FT.HYBRID index SEARCH a VSIM @v $v PARAMS 2 v x | PING | ECHO <bytes> | TIME
  [one pattern] GET short | [many patterns] GET short | [many patterns] ! GET none | [many patterns] ACL_CHECK_CMD GET short | ACL_CHECK_CMD GET <bytes>
`;

export const cases = [
  strings,
  hashes,
  sets,
  sortedSets,
  lists,
  streams,
  documents,
  filters,
  suggestions,
  keys,
  others,
]
  .flatMap((text) => text.split(/[|\n]/))
  .map((line) => line.trim())
  .filter((line) => line !== "");
