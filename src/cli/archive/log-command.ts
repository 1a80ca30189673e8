// `vlot log`: lists the commands in an archive or in a stopped node's log, so that an operator can find an accident.

import type { Chain } from "../../archive/catalog.ts";
import type { ArchivedEntry } from "../../archive/log-objects.ts";
import { promiseOf } from "../../archive/task-promises.ts";
import { utf8Of } from "../../base/byte-strings.ts";
import type { Environment } from "../../base/environment.ts";
import { allCommands } from "../../commands/all-commands.ts";
import { damagedExitStatus, usageError } from "../../config/config-error.ts";
import { CommandTable } from "../../engine/table.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { bodyOf } from "../../storage/log/record.ts";
import { withDirectoryFailuresTold } from "../failures.ts";
import { indexFlag, printUsage, subcommandFlags } from "../flags.ts";
import { printable } from "../terminal.ts";
import { forEachEntry, type History, isMissing, missingError } from "./history.ts";
import { archiveUsage, historiesIn, selectionFlags } from "./history-source.ts";
import { commandsIn, escapedBytes, isMatch, type LoggedCommand } from "./logged-commands.ts";
import { parseMoment } from "./moment.ts";
import { archiveFlags, installedSource, namedSource } from "./named-source.ts";
import { chainText, newestState, timeText } from "./restore-plan.ts";

const usage = `Usage: vlot log [URL|DIRECTORY] [--since TIME] [--until TIME] [--from-index N] [--key PATTERN] [--command NAME] [--json]

Lists the logged commands in an archive, or in the directory of a stopped node, oldest first: index, time, database, user and
arguments. Commands that failed are listed too. Passwords are never shown. vlot restore --before takes an index or a time.
The default is the archive of the installed node, or else its directory.

  --since, --until        a time such as 2026-03-01T14:00:00Z or "10 minutes ago"
  --from-index N          only entries from this log index on
  --key PATTERN           only commands with a key that matches, as for KEYS; and FLUSHALL, FLUSHDB, SWAPDB and FT.DROPINDEX DD
  --command NAME,NAME     only these commands
  --json                  one JSON object per line, with whole arguments
${archiveUsage}`;

/** The text form shortens longer arguments, and commands with more. */
const argumentBytesMax = 128;
const argumentsMax = 32;
const outputBytes = 64 * 1024;

interface Period {
  readonly sinceMs: number;
  readonly untilMs: number;
  readonly fromIndex: number;
}

/** The exit status is one of the table in docs/reference/cli.md#exit-statuses. */
export async function log(args: readonly string[], env: Environment): Promise<number> {
  const known = [
    "since",
    "until",
    "from-index",
    "key",
    "command",
    "json",
    ...selectionFlags,
    ...archiveFlags,
    "help",
  ];
  const { words, flags } = subcommandFlags("log", args, known, 1);
  if (flags.has("help")) return printUsage(usage);
  const misuse = "vlot log takes the URL of an archive, or the directory of a stopped node";
  const source = words[0] ?? installedSource(env, misuse, "archive or directory");
  const commands = new CommandTable(allCommands);
  const period = {
    sinceMs: timeFlag("since", flags) ?? 0,
    untilMs: timeFlag("until", flags) ?? Infinity,
    fromIndex: indexFlag("from-index", flags) ?? 0,
  };
  if (flags.has("since") && period.sinceMs > period.untilMs) {
    const text = `--since ${timeText(period.sinceMs)} is later than --until ${timeText(period.untilMs)}`;
    throw usageError(text);
  }
  const keyPattern = flags.has("key") ? utf8Of(flags.get("key") ?? "") : null;
  const names = commandNames(flags.get("command"), commands);
  return withDirectoryFailuresTold("log", source, async () => {
    const histories = await historiesIn(namedSource(source, flags, env), flags, {
      ...newestState,
      atMs: period.untilMs,
    });
    const readers = histories.map((history) => new EntryReader(history, period));
    let output = "";
    try {
      for (let next = await earliest(readers); next !== null; next = await earliest(readers)) {
        const entry = next.take();
        const shardId = flags.has("json") || readers.length > 1 ? next.history.shardId : null;
        for (const command of commandsIn(bodyOf(entry.record), commands)) {
          if (!isMatch(command, keyPattern, names)) continue;
          output += `${(flags.has("json") ? jsonOf : textOf)(entry, command, shardId)}\n`;
          next.listed(entry);
        }
        if (output.length < outputBytes) continue;
        await print(output);
        output = "";
      }
    } finally {
      await print(output);
    }
    for (const reader of readers) reader.warnOfUnrestorable();
    return readers.some(({ hasMissed }) => hasMissed) ? damagedExitStatus : 0;
  });
}

function timeFlag(flag: string, flags: ReadonlyMap<string, string>): number | null {
  const text = flags.get(flag);
  if (text === undefined) return null;
  const { atMs, echo } = parseMoment(flag, text, systemClock.wallMs());
  if (echo !== null) console.error(`${echo}.`);
  return atMs;
}

/** Throws ConfigError for a name that no command has, which would silently match nothing. */
function commandNames(text: string | undefined, commands: CommandTable): readonly string[] | null {
  const names =
    text
      ?.toLowerCase()
      .split(",")
      .map((name) => name.trim().replace(" ", "|")) ?? null;
  const unknown = names?.find(
    (name) => !commands.commands.some((command) => command.name === name.split("|")[0]),
  );
  if (unknown === undefined) return names;
  throw usageError(printable(`--command: there is no command '${unknown}'`), "BAD_VALUE");
}

/** The reader with the oldest next entry; null when all have ended. */
async function earliest(readers: readonly EntryReader[]): Promise<EntryReader | null> {
  let best: EntryReader | null = null;
  for (const reader of readers) {
    if (reader.nextMs === Infinity) await reader.fill();
    if (reader.nextMs < (best?.nextMs ?? Infinity)) best = reader;
  }
  return best;
}

/** The `command` entries of one shard within a period, one log object at a time. */
class EntryReader {
  readonly history: History;
  /** A log object in the period is missing. */
  hasMissed = false;
  readonly #period: Period;
  readonly #chains: readonly Chain[];
  /** The last listed entry before which no state can be restored; 0 for none. */
  #unrestorableIndex = 0;
  #lastListedIndex = 0;
  /** The next entry is the last. */
  #entries: ArchivedEntry[] = [];
  /** The last entry that has been read; null after the end. */
  #index: number | null;

  constructor(history: History, period: Period) {
    const { catalog } = history;
    const { logs } = catalog;
    const at = logs.findIndex(
      (object) => catalog.timeOf(object) >= period.sinceMs && object.last >= period.fromIndex,
    );
    this.history = history;
    this.#period = period;
    this.#chains = catalog.chains;
    this.#index = at === -1 ? (logs.at(-1)?.last ?? 0) : (logs[at - 1]?.last ?? logs[at]!.first - 1);
  }

  /** Infinity if `fill` must be called first, or has found no more. */
  get nextMs(): number {
    return this.#entries.at(-1)?.stampMs ?? Infinity;
  }

  take(): ArchivedEntry {
    return this.#entries.pop()!;
  }

  /** A command of this entry has been printed. */
  listed({ index }: ArchivedEntry): void {
    this.#lastListedIndex = index;
    if (!this.#chains.some(({ start, end }) => start.last < index && index <= end.last + 1))
      this.#unrestorableIndex = index;
  }

  warnOfUnrestorable(): void {
    if (this.#unrestorableIndex === 0) return;
    const states = this.#chains.map(chainText).join(", and ") || "of no time";
    const text = `the state before index ${this.#unrestorableIndex} cannot be restored: shard ${this.history.shardId} has only the states ${states}`;
    const hasLater = this.#lastListedIndex > this.#unrestorableIndex;
    const later = hasLater ? ". This does not affect the shard's later commands in the list." : "";
    console.error(printable(`vlot log: ${text}${later}`));
  }

  async fill(): Promise<void> {
    const { history } = this;
    while (this.#entries.length === 0 && this.#index !== null) {
      const next = history.catalog.logs[history.catalog.positionAfter(this.#index)];
      if (next === undefined) return this.#end(this.#index);
      if (next.first > this.#index + 1) this.#skip(this.#index + 1, next.first - 1);
      const from = { index: Math.max(this.#index, next.first - 1), crc: null };
      await promiseOf(forEachEntry(history, from, (entry) => this.#add(entry) && entry.index < next.last));
      this.#entries.reverse();
    }
  }

  /** False at the end of the period. */
  #add(logged: ArchivedEntry): boolean {
    const { sinceMs, untilMs, fromIndex } = this.#period;
    const stampMs = this.history.catalog.timeOf({ last: logged.index, stampMs: logged.stampMs });
    const entry = stampMs === logged.stampMs ? logged : { ...logged, stampMs };
    const isOldest = entry.index > 1 && entry.index === this.history.catalog.logs[0]?.first;
    if (isOldest && entry.stampMs > (sinceMs || untilMs)) this.#warnOfStart(`at ${timeText(entry.stampMs)}`);
    this.#index = entry.stampMs > untilMs ? null : entry.index;
    if (this.#index !== null && entry.kind === "command" && stampMs >= sinceMs && entry.index >= fromIndex)
      this.#entries.push(entry);
    return this.#index !== null;
  }

  #end(lastIndex: number): void {
    const { gaps, logs, snapshots } = this.history.catalog;
    this.#index = null;
    // Retention deletes all log objects of a shard that has been idle since its newest snapshot.
    const snapshotMs = snapshots.at(-1)?.stampMs ?? -Infinity;
    if (logs.length === 0 && snapshotMs >= this.#period.sinceMs)
      this.#warnOfStart(`after ${timeText(snapshotMs)}`);
    for (const { first, last } of gaps) if (last > lastIndex) this.#skip(first, last);
  }

  #warnOfStart(when: string): void {
    console.error(printable(`vlot log: the log of shard ${this.history.shardId} begins only ${when}`));
  }

  #skip(first: number, last: number): void {
    const { history } = this;
    const isLost = isMissing(history, { first, last });
    const text = isLost
      ? missingError(history, { first, last }).message
      : `entries ${first} to ${last} of shard ${history.shardId} were never archived`;
    console.error(printable(`vlot log: ${text}`));
    this.hasMissed ||= isLost;
  }
}

function textOf({ index, stampMs }: ArchivedEntry, command: LoggedCommand, shardId: string | null): string {
  const { args, dbIndex, user, isInTransaction } = command;
  const words = args.slice(0, argumentsMax).map(wordOf);
  if (args.length > argumentsMax) words.push(`(${args.length - argumentsMax} more arguments)`);
  const place = shardId === null ? `${index}` : `${shardId.slice(0, 8)} ${index}`;
  const origin = `db${dbIndex} ${user === null ? "-" : wordOf(user)}${isInTransaction ? " (MULTI)" : ""}`;
  return `${place} ${timeText(stampMs)} ${origin} ${words.join(" ")}`;
}

/** Quoted as redis-cli would read it, where that is needed. */
function wordOf(bytes: string): string {
  const text = escapedBytes(bytes.slice(0, argumentBytesMax)).replaceAll('"', '\\"');
  if (bytes.length > argumentBytesMax) return `"${text}"...(${bytes.length} bytes)`;
  return /^[^\s\\']+$/.test(text) ? text : `"${text}"`;
}

function jsonOf({ index, stampMs }: ArchivedEntry, command: LoggedCommand, shardId: string | null): string {
  const { args, dbIndex, user, position, isInTransaction } = command;
  return JSON.stringify({
    shard: shardId,
    index,
    position,
    time: timeText(stampMs),
    db: dbIndex,
    user: user === null ? null : escapedBytes(user),
    transaction: isInTransaction,
    args: args.map(escapedBytes),
  });
}

/** Waits for a slow reader, so that the output does not pile up in memory. */
function print(text: string): Promise<void> {
  return new Promise((resolve) => {
    process.stdout.write(text, () => resolve());
  });
}
