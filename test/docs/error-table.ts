// Generates the lists of docs/reference/errors.md from the catalogues in src/resp. A comment `// Manual: …` above a row of a catalogue
// is shown beside its text.

import { basename, join } from "node:path";
import { sourceFiles } from "../tidy/source-text.ts";
import { manualComment } from "./markdown.ts";
import { root } from "./pages.ts";

interface ListedError {
  /** An ellipsis stands for each variable part. */
  readonly text: string;
  readonly note: string;
  /** The `// ----` heading above the row, or else the name of its file. */
  readonly section: string;
}

/** What each code says. A code that is missing here stops the generator. */
const meanings: Readonly<Record<string, string>> = {
  CLUSTERDOWN: "The command was not executed, because the node cannot serve. Try again, or use another node.",
  CROSSSLOT: "The command was not executed, because its keys must be in one slot.",
  DENIED: "The node refuses the connection or the request.",
  IOERR: "`MIGRATE` has lost the connection to the other server.",
  LOADING: "The command was not executed. Try again.",
  MISCONF: "The write was not executed, because a disk is full.",
  MOVED:
    "The command was not executed. Send it to the address in the text, or use [standalone mode](clients.md#standalone-mode).",
  NOAUTH: "The client has to [log in](security.md#passwords).",
  NOCLUSTER: "The command was not executed, because the node belongs to no cluster.",
  NOFOLLOW: "A [live import](import.md#live-import) has ended.",
  NOMASTERLINK: "The node cannot serve a [Redis replica](redis-replicas.md) now. The Redis keeps trying.",
  NOPERM: "The [user](security.md#users) lacks a permission. `ACL LOG` has the details.",
  NOTEMPTY: "A [live import](import.md#live-import) has found keys.",
  OOM: "The command needs memory beyond a limit. Reads and deletions still work.",
  READONLY: "The command was not executed, because another server takes the writes.",
  THROTTLED:
    "The write was not executed, because the log has `max-uncommitted-size` of uncommitted entries. Try again.",
  TIMEOUT: "**The outcome is unknown:** a write may have been executed, or may be later.",
  TRYAGAIN: "The command was not executed, unless the text says otherwise. Try again.",
};

/** These codes have only Redis' meaning, and are left out. */
const redisCodes =
  /^(BUSYGROUP|BUSYKEY|EXECABORT|INVALIDOBJ|NOGOODSLAVE|NOGROUP|NOPROTO|NOQUORUM|NOSCRIPT|NOTBUSY|SEARCH_\w+|UNBLOCKED|WRONGPASS|WRONGTYPE)$/;

/** In these sections, `ERR` has Redis' texts about the arguments of a call. Only the rows that have a comment are listed. */
const redisSections: readonly string[] = [
  ...["arguments", "keys and databases", "strings, counters and bits", "bitmaps", "HyperLogLogs", "hashes"],
  ...["lists", "sets", "SORT", "sorted sets", "DUMP and RESTORE", "positions", "streams", "the server"],
  ...["connections and permissions", "clients that cache", "transactions and waiting", "replication"],
  ...["scripts and functions", "keys for other servers", "calls of Redis commands"],
  ...["the cluster, as clients of Redis Cluster know it", "the cluster, as clients of Sentinel know it"],
  ...["hot-keys-errors", "json-errors", "stream-errors", "valkey-errors", "value-errors"],
];

/** An argument that prints as an ellipsis, whatever a text takes from it. */
const variable: unknown = new Proxy(() => {}, {
  get: (_, key) => (key === Symbol.toPrimitive ? () => "…" : key === "length" ? 1 : variable),
  apply: () => variable,
});

const catalogues = sourceFiles("src/resp")
  .filter(({ path }) => path.endsWith("errors.ts"))
  .toSorted((left, right) => (left.path < right.path ? -1 : 1));
const listedErrors = (await Promise.all(catalogues.map(errorsIn))).flat();

async function errorsIn({ path, text }: { path: string; text: string }): Promise<readonly ListedError[]> {
  const exported = await import(join(root, path));
  const found: ListedError[] = [];
  let [section, note] = [basename(path, ".ts"), ""];
  let catalogue: Record<string, unknown> = {};
  for (const line of text.split("\n")) {
    const constant = /^(?:export )?const (\w+) = \{$/.exec(line)?.[1];
    if (constant !== undefined) catalogue = exported[constant] ?? {};
    section = /^ {2}\/\/ ---- (.+)$/.exec(line)?.[1] ?? section;
    note = manualComment.exec(line)?.[1] ?? note;
    const row = catalogue[/^ {2}(\w+)[:,]/.exec(line)?.[1] ?? ""];
    if (row === undefined) continue;
    found.push({ text: textOf(row), note, section });
    note = "";
  }
  return found;
}

function textOf(row: unknown): string {
  const text = String(typeof row === "function" ? row(variable, variable, variable) : row);
  const general = text.replace(/\bNaNB?\b|\bundefined\b|""/g, "…");
  // Redis' text about protected mode is a whole page.
  return general.length > 300 ? `${general.slice(0, general.indexOf(". "))} …` : general;
}

/** A heading and a list for each code, in Markdown. `ERR` comes last. */
export function errorTables(): string {
  const byCode = Map.groupBy(listedErrors, ({ text }) => /^[A-Z_]{3,}(?= )/.exec(text)?.[0] ?? "ERR");
  const codes = [...byCode.keys()].filter((code) => code !== "ERR" && !redisCodes.test(code)).sort();
  const parts = codes.map((code) => {
    if (meanings[code] === undefined) throw new Error(`say in error-table.ts what the code ${code} means`);
    return `## ${code}\n\n${meanings[code]}\n\n${listOf(byCode.get(code) ?? [])}`;
  });
  const others = (byCode.get("ERR") ?? []).filter(
    ({ note, section }) => note !== "" || !redisSections.includes(section),
  );
  return [...parts, `## ERR\n\nThe call is invalid, or exceeds a limit.\n\n${listOf(others)}`].join("\n");
}

function listOf(errors: readonly ListedError[]): string {
  const byText = Map.groupBy(errors, ({ text }) => text);
  const texts = [...byText.keys()].sort((left, right) => (left.toLowerCase() < right.toLowerCase() ? -1 : 1));
  const noteOf = (text: string): string =>
    (byText.get(text) ?? [])
      .map(({ note }) => note)
      .join(" ")
      .trim();
  return texts.map((text) => `- \`${text}\`${noteOf(text) === "" ? "" : `<br>${noteOf(text)}`}\n`).join("");
}
