// INFO on a gateway, as that of one Redis: what concerns clients and commands is the gateway's own, and what concerns the data is the sum
// over the leaders of all shards. While a leader does not answer, the figures of the data are left out.

import { bytesOf } from "../base/byte-strings.ts";
import { humanBytes } from "../base/numbers/human-bytes.ts";
import type { LocalContext } from "../engine/context.ts";
import { isErrorReply, textIn } from "../engine/slots/encoded-replies.ts";
import { renderSections, type Section, selectSections } from "../server/metrics/info-section.ts";
import type { ShardId } from "../shard-state/slot-table.ts";
import type { CommandHost } from "./commands.ts";
import { callServer } from "./server-calls.ts";

/** By title, the fields of each section. */
type Sections = Map<string, Map<string, string>>;

/** INFO has to work during a failover. */
const timeoutMs = 500;
const dataSections = ["Memory", "Persistence", "Keyspace"];
/** The fields of the other sections that concern the data. */
const dataFields =
  /^(expired_keys|evicted_keys|keyspace_(hits|misses)|\w+_eviction_exceeded_time|search_\w+)$/;
/** All other fields of the data are those of the home. */
const summedFields =
  /^(used_memory(_rss|_peak|_dataset|_process|_overhead|_startup)?|maxmemory|rdb_changes_since_last_save|expired_keys|evicted_keys|keyspace_\w+)$/;

/** The gateway's own sections among those that `names` ask for. */
export function ownInfo(
  { fields, server }: Pick<CommandHost, "fields" | "server">,
  names: readonly string[],
): string {
  return textOfSections(ownSections({ fields, server }, names));
}

/** INFO. */
export function runInfo(host: CommandHost, context: LocalContext, args: readonly string[]): void {
  const { links } = host;
  const names = args.slice(1);
  const sections = ownSections(host, names);
  const asked = [...sections.keys()].filter(
    (title) => dataSections.includes(title) || title === "Stats" || title === "Modules",
  );
  // Before its reply, a leader sends the counts of the commands within scripts and transactions.
  const counted = ["Commandstats", "Errorstats", "Stats"].filter((title) => sections.has(title));
  if (asked.length === 0 && counted.length === 0)
    return context.reply.verbatim("txt", textOfSections(sections));
  const later = context.client.answerLater();
  const shardIds = shardIdsOf(links);
  const answers: (Sections | null)[] = [];
  let openCount = shardIds.length;
  for (const [at, shardId] of shardIds.entries()) {
    // The home counts the keys of all shards.
    const call = {
      args: ["info", ...asked.filter((title) => at === 0 || title !== "Keyspace"), "server"],
      shardId,
      protocol: 2,
      timeoutMs,
    } as const;
    callServer(links, context, call, (reply) => {
      answers[at] = isErrorReply(reply) ? null : sectionsIn(textIn(reply));
      if (--openCount > 0) return;
      if (counted.length > 0) updateCounts(host, context, sections, counted);
      if (answers.every((answer) => answer !== null)) addData(sections, answers);
      later.answer((out) => out.verbatim("txt", textOfSections(sections)));
    });
  }
}

/** Reads these sections again. The INFO that waits for them has been counted meanwhile, and must not show itself. */
function updateCounts(
  host: CommandHost,
  { commands }: LocalContext,
  sections: Sections,
  titles: readonly string[],
): void {
  const { statistics } = host.server;
  const own = statistics.commands.of(commands.find("info")!);
  const ownCount = Math.min(1, own.calls);
  own.calls -= ownCount;
  statistics.commandsProcessed -= ownCount;
  for (const [title, fields] of ownSections(host, titles)) sections.set(title, fields);
  own.calls += ownCount;
  statistics.commandsProcessed += ownCount;
}

/** CONFIG RESETSTAT. It resets the leaders too, whose counters are in INFO. The reply is an error if one has not answered. */
export function runResetStat(
  { links, server }: CommandHost,
  context: LocalContext,
  args: readonly string[],
): void {
  const { client } = context;
  const later = client.answerLater();
  const shardIds = shardIdsOf(links);
  const replies: string[] = [];
  for (const shardId of shardIds)
    callServer(links, context, { args, shardId }, (reply) => {
      if (replies.push(reply) < shardIds.length) return;
      // The counts of earlier inner commands have come with the replies. As in Redis, this command is the first that counts.
      server.resetStatistics();
      server.statistics.commands
        .of(context.commands.find("config|resetstat")!)
        .called(0, server.statistics.latencyTracked);
      later.answer(() => client.pass(bytesOf(replies.find(isErrorReply) ?? reply)));
    });
}

/** The home comes first. */
function shardIdsOf({ home, watches }: CommandHost["links"]): readonly ShardId[] {
  return [...new Set([home?.id ?? "", ...watches.keys()])];
}

function ownSections(
  { fields, server }: Pick<CommandHost, "fields" | "server">,
  names: readonly string[],
): Sections {
  const sections = sectionsIn(server.info(names));
  for (const [title, own] of sections) {
    if (/^raft/i.test(title)) sections.delete(title);
    // Clients read `loading` to find out whether the server is ready.
    for (const name of own.keys())
      if (name !== "loading" && (dataSections.includes(title) || dataFields.test(name))) own.delete(name);
  }
  const gateway: Section = { name: "gateway", title: "Gateway", level: "default", fields: () => fields };
  for (const [title, own] of sectionsIn(renderSections(selectSections([gateway], names))))
    sections.set(title, own);
  return sections;
}

function addData(sections: Sections, answers: readonly Sections[]): void {
  for (const [title, fields] of sections) {
    for (const [name, value] of answers[0]!.get(title) ?? []) {
      if (!dataSections.includes(title) && !dataFields.test(name)) continue;
      const base = name.replace(/_human$/, "");
      if (answers.length === 1 || !summedFields.test(base)) fields.set(name, value);
      else {
        const sum = answers.reduce((total, answer) => total + Number(answer.get(title)?.get(base) ?? 0), 0);
        fields.set(name, base === name ? String(sum) : humanBytes(sum));
      }
    }
  }
}

/** Fields that occur several times, as `module` does, keep their whole line as their name. */
function sectionsIn(text: string): Sections {
  const sections: Sections = new Map();
  let fields = new Map<string, string>();
  for (const line of text.split("\r\n")) {
    const colon = line.indexOf(":");
    if (line.startsWith("# ")) sections.set(line.slice(2), (fields = new Map()));
    else if (fields.has(line.slice(0, colon))) fields.set(line, "");
    else if (colon > 0) fields.set(line.slice(0, colon), line.slice(colon + 1));
  }
  return sections;
}

function textOfSections(sections: Sections): string {
  return Array.from(
    sections,
    ([title, fields]) => `# ${title}\r\n${Array.from(fields, lineOf).join("")}`,
  ).join("\r\n");
}

function lineOf([name, value]: readonly [string, string]): string {
  return name.includes(":") ? `${name}\r\n` : `${name}:${value}\r\n`;
}
