// Commands and categories of other servers that vlot has not: rules about them are right where they come from. Any other name that is
// not known is a mistake, and `-flushal` would leave open what it means to close.

/** By who has them. */
const names: readonly string[] = [
  // Redis 6.2 and KeyDB.
  "expdel expiremember expirememberat host: lfence pexpirememberat post rreplay stralgo",
  // Redis 8.
  "ardel ardelrange arget argetrange argrep arinfo arinsert arlastitems arlen armget armset arnext arop arring arscan arseek arset arcount hotkeys trimslots vadd vcard vdim vemb vgetattr vinfo vismember vlinks vrandmember vrange vrem vsetattr vsim cluster|syncslots",
  // Valkey.
  "client|import-source cluster|flushslot",
  // Categories.
  "@array @bloom @cms @cuckoo @json @search @tdigest @timeseries @topk",
];

const known: ReadonlySet<string> = new Set(names.flatMap((words) => words.split(" ")));

/** Whether another server has a command, subcommand (`cluster|flushslot`) or category (`@json`) of this name, in lower case. */
export function isOfOtherServers(name: string): boolean {
  // Commands of modules are named like `json.get`.
  return /^[a-z]+\.[a-z_.]+$/.test(name) || known.has(name) || known.has(name.split("|", 1)[0] ?? "");
}
