// The commands that give the key `k` a value of about 10 MB, for each type: more than a tier moves as a whole. A name is that of the type, and may have a variant after a space.

type Commands = () => Iterable<readonly (number | string)[]>;

const range = (count: number): number[] => Array.from({ length: count }, (_, at) => at);
const textOf = (at: number): string => `${at}:`.padEnd(1300, "x");

/** `count` commands that begin with `head`, each with the arguments for a hundred numbers. */
function* batches(
  head: string,
  count: number,
  argsOf: (at: number) => (number | string)[],
): ReturnType<Commands> {
  for (const batch of range(count))
    yield [...head.split(" "), ...range(100).flatMap((at) => argsOf(100 * batch + at))];
}

const lines = (...all: readonly string[]): string[][] => all.map((line) => line.split(" "));

export const largeValues: Readonly<Record<string, Commands>> = {
  string: () => range(80).map((at) => ["APPEND", "k", textOf(at).repeat(100)]),
  list: () => batches("RPUSH k", 80, (at) => [textOf(at)]),
  set: () => batches("SADD k", 80, (at) => [textOf(at)]),
  hash: () => batches("HSET k", 80, (at) => [at, textOf(at)]),
  "hash with TTLs": () => batches("HSETEX k EX 1000 FIELDS 100", 80, (at) => [at, textOf(at)]),
  "hash with one TTL": () => [
    ...batches("HSET k", 300, (at) => [at, "x".repeat(330)]),
    ...lines("HEXPIRE k 1000 FIELDS 1 7"),
  ],
  zset: () => batches("ZADD k", 80, (at) => [at, textOf(at)]),
  stream: () => range(2000).map((at) => ["XADD", "k", `${at + 1}-1`, "f", textOf(at).repeat(4)]),
  "stream with pending entries": () => [
    ...range(70_000).map((at) => ["XADD", "k", `${at + 1}-1`, "f", "v"]),
    ...lines("XGROUP CREATE k g 0", "XREADGROUP GROUP g c STREAMS k >"),
  ],
  "rejson-rl": () => [["JSON.SET", "k", "$", JSON.stringify(range(8000).map(textOf))]],
  trietype0: () => range(8000).map((at) => ["FT.SUGADD", "k", at, 1, "PAYLOAD", textOf(at)]),
  "mbbloom--": () => [...lines("BF.RESERVE k 0.01 8000000"), ...batches("BF.MADD k", 6, (at) => [at])],
  mbbloomcf: () => [...lines("CF.RESERVE k 8000001"), ...batches("CF.INSERT k ITEMS", 40, (at) => [at])],
  "cmsk-type": () => [...lines("CMS.INITBYDIM k 2500000 1"), ...batches("CMS.INCRBY k", 40, (at) => [at, 1])],
  "topk-type": () => [
    ...lines("TOPK.RESERVE k 10 1300000 1 0.9"),
    ...batches("TOPK.ADD k", 40, (at) => [at]),
  ],
  "tdis-type": () => [
    ...lines("TDIGEST.CREATE k COMPRESSION 100000"),
    ...batches("TDIGEST.ADD k", 5000, (at) => [at]),
  ],
  "tsdb-type": () => [
    ...lines("TS.CREATE k ENCODING UNCOMPRESSED"),
    ...batches("TS.MADD", 10_000, (at) => ["k", at + 1, Math.sqrt(at)]),
  ],
};
