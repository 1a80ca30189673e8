// An ordinary client connection to the server whose data are imported.

import { allCommands } from "../../commands/all-commands.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { CommandTable } from "../../engine/table.ts";
import { infoFields, itemsOf } from "../../health/reply-values.ts";
import type { ReplyValue } from "../../resp/reply-parser.ts";
import { sourceNetwork } from "../encryption.ts";
import { NodeConnection } from "../node-connection.ts";
import { counted } from "../terminal.ts";
import { RedisSourceError, refusal } from "./import-errors.ts";
import type { RedisAddress } from "./redis-address.ts";
import { authCommand } from "./replica-conversation.ts";

type Args = readonly string[];

/** The keys of one database. */
export interface KeyCount {
  readonly keys: number;
  /** Those with a TTL. */
  readonly expires: number;
}

/** Long enough for the DUMP of a large value. */
const answerMsMax = 30_000;

/** Connects when it is used, and again after the connection was lost. All methods throw RedisSourceError, which names the server. */
export class SourceClient {
  readonly source: RedisAddress;
  #connection: NodeConnection | null = null;
  #dbIndex = 0;

  constructor(source: RedisAddress) {
    this.source = source;
  }

  /** The replies to a pipeline, error replies included. */
  async attempt(commands: readonly Args[]): Promise<readonly ReplyValue[]> {
    const { address, login } = this.source;
    const auth = this.#connection === null && login !== null ? [authCommand(login)] : [];
    const connection = (this.#connection ??= new NodeConnection(address, null, sourceNetwork));
    const answers = await Promise.all(
      [...auth, ...commands].map((args) => connection.ask(args, answerMsMax)),
    );
    const lost = answers.find((answer) => answer.kind === "lost");
    const denied = auth.length > 0 && answers[0]?.kind === "error" ? answers[0] : undefined;
    if (lost !== undefined || denied !== undefined) this.close();
    if (denied !== undefined) throw this.refusal("AUTH", denied.text);
    if (lost !== undefined)
      throw new RedisSourceError("UNREACHABLE", `${formatAddress(address)}: ${lost.reason}`);
    return answers.slice(auth.length).filter((answer) => answer.kind !== "lost");
  }

  /** As `attempt`, but throws for an error reply. */
  async askAll(commands: readonly Args[]): Promise<readonly ReplyValue[]> {
    const replies = await this.attempt(commands);
    for (const [at, reply] of replies.entries())
      if (reply.kind === "error") throw this.refusal(commands[at]![0]!, reply.text);
    return replies;
  }

  /** The fields of a section of INFO. */
  async info(section: string): Promise<ReadonlyMap<string, string>> {
    const [reply] = await this.askAll([["INFO", section]]);
    return infoFields(reply);
  }

  /** Selects a database, unless it is selected: a server that has only one may refuse SELECT. */
  async select(dbIndex: number): Promise<void> {
    if (dbIndex !== this.#dbIndex) await this.askAll([["SELECT", String(dbIndex)]]);
    this.#dbIndex = dbIndex;
  }

  /** One step of SCAN in the selected database. */
  async scan(cursor: string, count: number): Promise<{ cursor: string; keys: string[] }> {
    const [reply] = await this.askAll([["SCAN", cursor, "COUNT", String(count)]]);
    const [next, keys] = itemsOf(reply);
    if (next?.kind !== "bulk" || keys?.kind !== "array") throw this.refusal("SCAN", "unexpected reply");
    return { cursor: next.text, keys: keys.items.flatMap((key) => (key.kind === "bulk" ? [key.text] : [])) };
  }

  refusal(command: string, text: string): RedisSourceError {
    return refusal(command, text).at(this.source.address);
  }

  close(): void {
    this.#connection?.close();
    this.#connection = null;
    this.#dbIndex = 0;
  }
}

/** By the index of each database that has keys, from the fields of INFO keyspace. */
export function keyCountsIn(fields: ReadonlyMap<string, string>): ReadonlyMap<number, KeyCount> {
  const counts = new Map<number, KeyCount>();
  for (const [name, value] of fields) {
    const [, index, keys, expires] = /^db(\d+):keys=(\d+),expires=(\d+)/.exec(`${name}:${value}`) ?? [];
    if (index !== undefined) counts.set(Number(index), { keys: Number(keys), expires: Number(expires) });
  }
  return counts;
}

/** What servers and migration tools send each other, and no application needs. */
const ofServers = /^(cluster\|syncslots|client\|import-source|trimslots|host:|post)$/;

/**
 * A line that names the commands that clients of the source have called, by its INFO commandstats, and that vlot does not have; null when
 * there are none. Throws RedisSourceError.
 */
export async function missingCommands(servers: readonly SourceClient[]): Promise<string | null> {
  const table = new CommandTable(allCommands);
  const missing = new Map<string, number>();
  for (const server of servers)
    for (const [field, value] of await server.info("commandstats")) {
      const name = /^cmdstat_(.+)$/.exec(field)?.[1]?.toLowerCase();
      const calls = Number(/^calls=(\d+)/.exec(value)?.[1] ?? 0);
      if (name === undefined || calls === 0 || ofServers.test(name) || has(table, name)) continue;
      missing.set(name, (missing.get(name) ?? 0) + calls);
    }
  if (missing.size === 0) return null;
  const shown = [...missing]
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([name, calls]) => `${name.replace("|", " ").toUpperCase()} (${counted(calls, "call", "calls")})`);
  return `clients of the source use commands that vlot does not have: ${shown.join(", ")}`;
}

/** A command of vlot may take its subcommands as arguments. */
function has(table: CommandTable, name: string): boolean {
  const found = table.lookup(name.split("|"));
  return found.kind === "command" || !/^ERR unknown (sub)?command/.test(found.text);
}
