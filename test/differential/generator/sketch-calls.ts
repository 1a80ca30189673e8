// Random calls of the commands on cuckoo filters, count-min sketches, Top-K sketches and t-digests, to which RedisBloom's replies are
// deterministic and vlot's are meant to be equal (docs/reference/probabilistic.md). A word in lower case stands for one of its choices, `word...`
// for several, and `[...]` is optional.

const many = (count, make) => Array.from({ length: count }, (_, at) => make(at));

/** By group. The first call of each is the most frequent. */
const templates = {
  cf: `CF.INSERT key [CAPACITY capacity] [NOCREATE] ITEMS item... | CF.INSERTNX key [CAPACITY capacity] ITEMS item...
    CF.RESERVE key capacity [BUCKETSIZE small] [MAXITERATIONS small] [EXPANSION expansion] | CF.ADD key item | CF.ADDNX key item
    CF.DEL key item | CF.DEL key item | CF.DEL key item | CF.DEL key item | CF.COMPACT key | CF.EXISTS key item | CF.MEXISTS key item...
    CF.COUNT key item | CF.INFO key | CF.DEBUG key | CF.SCANDUMP key iterator`,
  cms: `CMS.INCRBY key item increment [item increment] | CMS.INITBYDIM key width 3 | CMS.INITBYPROB key share share | CMS.QUERY key item...
    CMS.MERGE key 1 key [WEIGHTS weight] | CMS.MERGE key 2 key key [WEIGHTS weight weight] | CMS.INFO key`,
  // With this decay, no choice is random.
  topk: `TOPK.ADD key item... | TOPK.RESERVE key small width small 1 | TOPK.INCRBY key item 2 [item 30] | TOPK.INCRBY key item small
    TOPK.QUERY key item... | TOPK.COUNT key item... | TOPK.LIST key [WITHCOUNT] | TOPK.INFO key`,
  // No digest has a single observation.
  tdigest: `TDIGEST.ADD key value value... | TDIGEST.ADD key value value... | TDIGEST.CREATE key [COMPRESSION compression] | TDIGEST.RESET key
    TDIGEST.MERGE key 1 key [COMPRESSION compression] [OVERRIDE] | TDIGEST.MERGE key 2 key key [OVERRIDE] | TDIGEST.INFO key
    TDIGEST.QUANTILE key share... | TDIGEST.CDF key value... | TDIGEST.RANK key value... | TDIGEST.REVRANK key value... | TDIGEST.MIN key
    TDIGEST.BYRANK key rank... | TDIGEST.BYREVRANK key rank... | TDIGEST.TRIMMED_MEAN key share share | TDIGEST.MAX key`,
};

const choices = {
  item: many(60, (at) => `item\xe9${at}`.padEnd(at % 23, "x")),
  capacity: ["4", "5", "16", "30", "100", "1000"],
  small: ["1", "2", "3", "5", "20"],
  expansion: ["0", "1", "1", "2"],
  iterator: ["0", "1", "2", "5", "9", "17", "33"],
  width: ["7", "7", "7", "3000"],
  increment: [...many(40, (at) => `${at}`), "4294967290", "9223372036854775807"],
  weight: ["0", "1", "1", "2", "-1", "3000000", "-3000000", "9223372036854775807"],
  share: ["0", "1", "0.5", ...many(50, (at) => `${(at + 1) / 51}`), "0.001", "0.999"],
  compression: ["1", "5", "20", "100", "300"],
  value: [...many(10, (at) => `${at}`), ...many(80, (at) => `${(at * at * at) / 7 - 900}`)],
  rank: many(40, (at) => `${at < 20 ? at : at * at}`),
};
const malformed = ["-1", "0", "1.5", "x", "", "inf", "nan"];

export const sketchGroups = Object.keys(templates);

/** One call, on a key whose name begins with `group` or on the key "string". */
export function sketchCall(group, random) {
  const pick = (all) => all[random.below(all.length)];
  const key = () => (random.below(60) === 0 ? "string" : `${group}${random.below(4)}`);
  if (random.below(40) === 0) return ["DEL", `${group}${random.below(4)}`];
  const all = templates[group].split(/\s*[|\n]\s*/);
  const template = random.below(3) === 0 ? all[0] : pick(all);
  const words = template.replaceAll(/ \[(.*?)\]/g, (_, part) => (random.below(2) === 0 ? ` ${part}` : ""));
  return words.split(" ").flatMap((word) => {
    const name = word.replace("...", "");
    if (name === "key") return [key()];
    if (!Object.hasOwn(choices, name)) return [word];
    const count = name === word ? 1 : 1 + random.below(pick([2, 8, name === "value" ? 200 : 20]));
    const args = many(count, () => pick(choices[name]));
    if (name !== "item" && random.below(25) === 0) args[0] = pick(malformed);
    return args;
  });
}
