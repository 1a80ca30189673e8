// All commands, and the way from an argument vector to the one that it names. A family's file exports its commands; this
// file lists the families and checks what no single file can: that names are unique and facts fit together.
//
// Lookup is on the path of every request. Names come in lower or in upper case from nearly every client, so both spellings
// are keys of the map and a command costs one map access; only other spellings are lower-cased first.

import { assert } from "../base/assert.ts";
import { redis8Level } from "../base/version.ts";
import { errorFor } from "../resp/errors.ts";
import {
  type Command,
  type ContainerCommand,
  fitsArity,
  isForScripts,
  type RunnableCommand,
} from "./command.ts";
import { aclCommands } from "./acl/container.ts";
import { bitCombinationCommands } from "./bitmaps/combining.ts";
import { bitFieldCommands } from "./bitmaps/fields.ts";
import { bitSearchCommands } from "./bitmaps/searching.ts";
import { singleBitCommands } from "./bitmaps/single-bits.ts";
import { clientCommands } from "./client/container.ts";
import { clusterCommands } from "./cluster/container.ts";
import { clusterScanCommands } from "./cluster/scan.ts";
import { debugCommands } from "./debug/debug.ts";
import { commandLogCommands } from "./diagnosis/commandlog.ts";
import { latencyCommands } from "./diagnosis/latency.ts";
import { slowLogCommands } from "./diagnosis/slowlog.ts";
import { geoMemberCommands } from "./geo/members.ts";
import { geoRadiusCommands } from "./geo/radius.ts";
import { geoSearchCommands } from "./geo/searches.ts";
import { hashCounterCommands } from "./hashes/counters.ts";
import { fieldAccessCommands } from "./hashes/field-access.ts";
import { fieldExpiryCommands } from "./hashes/field-expiry.ts";
import { hashFieldCommands } from "./hashes/fields.ts";
import { hashListingCommands } from "./hashes/listing.ts";
import { listElementCommands } from "./lists/elements.ts";
import { listMoveCommands } from "./lists/move.ts";
import { listPopCommands } from "./lists/pop.ts";
import { listPushCommands } from "./lists/push.ts";
import { listSearchCommands } from "./lists/search.ts";
import { listWaitingPopCommands } from "./lists/waiting-pops.ts";
import { hyperLogLogDebugCommands } from "./hyperloglog/debugging.ts";
import { hyperLogLogCommands } from "./hyperloglog/elements.ts";
import { configCommands } from "./server/configuration.ts";
import { connectionCommands } from "./connection.ts";
import { introspectionCommands } from "./introspection/container.ts";
import { lolwutCommands } from "./server/lolwut.ts";
import { raftCommands } from "./raft/commands.ts";
import { memoryCommands } from "./server/memory.ts";
import { monitorCommands } from "./server/monitor.ts";
import { persistenceCommands } from "./server/persistence.ts";
import { subscriptionInspectionCommands } from "./pubsub/inspection.ts";
import { subscriberReportCommands } from "./pubsub/reporting.ts";
import { publishingCommands } from "./pubsub/publishing.ts";
import { subscribingCommands } from "./pubsub/subscribing.ts";
import { replicationCommands } from "./server/replication.ts";
import { roleCommands } from "./server/roles.ts";
import { serverAdminCommands } from "./server/server-admin.ts";
import { settingsCommands } from "./server/settings.ts";
import { limitsCommands } from "./server/limits.ts";
import { evictionCommands } from "./server/eviction.ts";
import { unavailableCommands } from "./server/unavailable.ts";
import { followingCommands } from "./raft/following.ts";
import { databaseCommands } from "./keys/databases.ts";
import { expiryCommands } from "./keys/expiry.ts";
import { iterationCommands } from "./keys/iteration.ts";
import { objectCommands } from "./keys/object.ts";
import { presenceCommands } from "./keys/presence.ts";
import { relocationCommands } from "./keys/relocation.ts";
import { handoverCommands } from "./keys/handover.ts";
import { migrationCommands } from "./keys/migration.ts";
import { serializationCommands } from "./keys/serialization.ts";
import { sortCommands } from "./keys/sort.ts";
import { timeToLiveCommands } from "./keys/time-to-live.ts";
import { transactionExecutionCommands } from "./transactions/execute.ts";
import { transactionCommands } from "./transactions/session.ts";
import { giveBackCommands } from "./waiting/give-back.ts";
import { unblockCommands } from "./waiting/unblock.ts";
import { waitCommands } from "./waiting/wait.ts";
import { moveEntryCommands } from "./shards/move-entries.ts";
import { spreadingCommands } from "./shards/spreading.ts";
import { introductionCommands } from "./shards/introduction.ts";
import { shardGroupCommands } from "./raft/shard-group.ts";
import { relayCommands } from "./shards/relay.ts";
import { definitionEntryCommands } from "./shards/definition-entries.ts";
import { shardEntryCommands } from "./shards/shard-entries.ts";
import { unionEntryCommands } from "./shards/union-entries.ts";
import { functionCallCommands } from "./scripting/calling.ts";
import { evaluationCommands } from "./scripting/evaluation.ts";
import { functionCommands } from "./scripting/functions.ts";
import { scriptCommands } from "./scripting/scripts.ts";
import { sortedSetCombinationCommands } from "./sorted-sets/combinations.ts";
import { sortedSetCountCommands } from "./sorted-sets/counts.ts";
import { sortedSetListingCommands } from "./sorted-sets/listing.ts";
import { sortedSetMemberCommands } from "./sorted-sets/members.ts";
import { sortedSetOlderRangeCommands } from "./sorted-sets/older-ranges.ts";
import { sortedSetPopCommands } from "./sorted-sets/pops.ts";
import { sortedSetRangeCommands } from "./sorted-sets/ranges.ts";
import { sortedSetRemovalCommands } from "./sorted-sets/removal.ts";
import { sortedSetWaitingPopCommands } from "./sorted-sets/waiting-pops.ts";
import { sentinelCommands } from "./sentinel/container.ts";
import { streamClaimingCommands } from "./streams/claiming.ts";
import { streamDeletionCommands } from "./streams/deletion.ts";
import { streamEntryCommands } from "./streams/entries.ts";
import { streamGroupCommands } from "./streams/group-admin.ts";
import { streamIdempotencyCommands } from "./streams/idempotency.ts";
import { streamInspectionCommands } from "./streams/inspection.ts";
import { streamPendingCommands } from "./streams/pending.ts";
import { streamRangeCommands } from "./streams/ranges.ts";
import { streamReadingCommands } from "./streams/reading.ts";
import { streamReleaseCommands } from "./streams/release.ts";
import { streamSettingsCommands } from "./streams/settings.ts";
import { counterCommands } from "./strings/counters.ts";
import { setCombinationCommands } from "./sets/combinations.ts";
import { setListingCommands } from "./sets/listing.ts";
import { setMemberCommands } from "./sets/members.ts";
import { randomMemberCommands } from "./sets/random.ts";
import { boundedCounterCommands } from "./strings/bounded-counter.ts";
import { comparedStringCommands } from "./strings/compared.ts";
import { getCommands } from "./strings/get.ts";
import { lcsCommands } from "./strings/lcs.ts";
import { multiKeyCommands } from "./strings/multi-key.ts";
import { rangeCommands } from "./strings/ranges.ts";
import { setCommands } from "./strings/set.ts";

/** Every family. */
export const allCommands: readonly Command[] = [
  ...setCommands,
  ...getCommands,
  ...counterCommands,
  ...boundedCounterCommands,
  ...comparedStringCommands,
  ...rangeCommands,
  ...multiKeyCommands,
  ...lcsCommands,
  ...singleBitCommands,
  ...bitSearchCommands,
  ...bitCombinationCommands,
  ...bitFieldCommands,
  ...hyperLogLogCommands,
  ...hyperLogLogDebugCommands,
  ...hashFieldCommands,
  ...hashCounterCommands,
  ...hashListingCommands,
  ...setMemberCommands,
  ...setListingCommands,
  ...randomMemberCommands,
  ...setCombinationCommands,
  ...sortedSetMemberCommands,
  ...sortedSetCountCommands,
  ...sortedSetRangeCommands,
  ...sortedSetOlderRangeCommands,
  ...sortedSetRemovalCommands,
  ...sortedSetPopCommands,
  ...sortedSetWaitingPopCommands,
  ...sortedSetCombinationCommands,
  ...sortedSetListingCommands,
  ...fieldExpiryCommands,
  ...fieldAccessCommands,
  ...listPushCommands,
  ...listPopCommands,
  ...listWaitingPopCommands,
  ...listElementCommands,
  ...listSearchCommands,
  ...listMoveCommands,
  ...geoMemberCommands,
  ...geoSearchCommands,
  ...geoRadiusCommands,
  ...streamEntryCommands,
  ...streamRangeCommands,
  ...streamReadingCommands,
  ...streamGroupCommands,
  ...streamPendingCommands,
  ...streamClaimingCommands,
  ...streamInspectionCommands,
  ...streamDeletionCommands,
  ...streamReleaseCommands,
  ...streamIdempotencyCommands,
  ...streamSettingsCommands,
  ...presenceCommands,
  ...expiryCommands,
  ...timeToLiveCommands,
  ...relocationCommands,
  ...iterationCommands,
  ...sortCommands,
  ...databaseCommands,
  ...objectCommands,
  ...serializationCommands,
  ...subscribingCommands,
  ...publishingCommands,
  ...subscriberReportCommands,
  ...subscriptionInspectionCommands,
  ...transactionCommands,
  ...transactionExecutionCommands,
  ...giveBackCommands,
  ...unblockCommands,
  ...waitCommands,
  ...evaluationCommands,
  ...scriptCommands,
  ...functionCallCommands,
  ...functionCommands,
  ...connectionCommands,
  ...clientCommands,
  ...aclCommands,
  ...introspectionCommands,
  ...configCommands,
  ...settingsCommands,
  ...evictionCommands,
  ...limitsCommands,
  ...followingCommands,
  ...moveEntryCommands,
  ...definitionEntryCommands,
  ...shardEntryCommands,
  ...unionEntryCommands,
  ...relayCommands,
  ...shardGroupCommands,
  ...spreadingCommands,
  ...introductionCommands,
  ...memoryCommands,
  ...monitorCommands,
  ...persistenceCommands,
  ...replicationCommands,
  ...roleCommands,
  ...unavailableCommands,
  ...lolwutCommands,
  ...debugCommands,
  ...slowLogCommands,
  ...commandLogCommands,
  ...latencyCommands,
  ...serverAdminCommands,
  ...migrationCommands,
  ...handoverCommands,
  ...clusterCommands,
  ...clusterScanCommands,
  ...sentinelCommands,
  ...raftCommands,
];

/** A command found, with what dispatch asks of it at every request. The table owns it; it never changes. */
export interface FoundCommand {
  readonly kind: "command";
  readonly command: RunnableCommand;
  /** `get`, `client|kill`. */
  readonly fullName: string;
  /** Goes through the log. */
  readonly isWrite: boolean;
  /** A data command that only nodes give, in the place of others that were looked at first. */
  readonly isForNodes: boolean;
  /** See `DataCommand.beforeLogging`; null for nearly all. */
  readonly beforeLogging: ((args: readonly string[]) => readonly string[]) | null;
}

export interface LookupError {
  readonly kind: "error";
  /** Of the command that was called with too few or too many arguments; "" when there is none. */
  readonly fullName: string;
  /** Ready for `Reply.error`. */
  readonly text: string;
}

interface FoundContainer {
  readonly kind: "container";
  readonly command: ContainerCommand;
  readonly fullName: string;
  readonly subcommands: ReadonlyMap<string, FoundCommand>;
  /** The word alone, if that does something. */
  readonly alone: FoundCommand | null;
}

/** How a command begins. */
export interface CommandHead {
  readonly name: string;
  /** The second argument; only asked of commands with subcommands. */
  readonly subname: string;
  readonly argumentCount: number;
}

/** Commands by name. Built once at start; building it throws if the facts contradict each other. */
export class CommandTable {
  readonly commands: readonly Command[];
  readonly #bySpelling = new Map<string, FoundCommand | FoundContainer>();

  constructor(commands: readonly Command[] = allCommands) {
    this.commands = commands;
    for (const command of commands) {
      const found = command.scope === "container" ? containerOf(command) : commandOf(command, command.name);
      addSpellings(this.#bySpelling, command.name, found);
    }
  }

  /** The command that `args` name and whose arity they fit, or what to answer. `args` is not empty. */
  lookup(args: readonly string[]): FoundCommand | LookupError {
    const found = this.#bySpelling.get(args[0] ?? "") ?? this.#bySpelling.get((args[0] ?? "").toLowerCase());
    if (found === undefined) return { kind: "error", fullName: "", text: errorFor.unknownCommand(args) };
    if (found.kind === "command") return checkedArity(found, args);
    const given = args[1];
    if (given === undefined) {
      return found.alone ?? wrongArity(found.fullName);
    }
    const subcommand = found.subcommands.get(given) ?? found.subcommands.get(given.toLowerCase());
    if (subcommand === undefined) {
      return { kind: "error", fullName: "", text: errorFor.unknownSubcommand(found.fullName, given) };
    }
    return checkedArity(subcommand, args);
  }

  /** As {@link lookup} for a call within a logged command: below feature level 10, the commands that it brought are unknown. */
  lookupAt(level: number, args: readonly string[]): FoundCommand | LookupError {
    if (level >= redis8Level) return this.lookup(args);
    const [name = "", subName = ""] = args;
    if (this.isLaterThan(level, name))
      return { kind: "error", fullName: "", text: errorFor.unknownCommand(args) };
    if (!this.isLaterThan(level, `${name}|${subName}`)) return this.lookup(args);
    return { kind: "error", fullName: "", text: errorFor.unknownSubcommand(name.toLowerCase(), subName) };
  }

  /** Whether the builds of that feature level do not know the command of this full name. */
  isLaterThan(level: number, fullName: string): boolean {
    // The commands of earlier levels were there before any command could run or name them.
    return (this.find(fullName)?.level ?? 1) > Math.max(level, redis8Level - 1);
  }

  /** Whether such a command goes through the log. Allocates nothing. */
  isWrite(head: CommandHead): boolean {
    const { name, argumentCount } = head;
    let found = this.#bySpelling.get(name) ?? this.#bySpelling.get(name.toLowerCase());
    if (found?.kind === "container") {
      const { subname } = head;
      found = found.subcommands.get(subname) ?? found.subcommands.get(subname.toLowerCase());
    }
    return found?.kind === "command" && found.isWrite && fitsArity(found.command, argumentCount);
  }

  /** The command of this name in any case, a subcommand as `client|kill`; undefined if there is none. */
  find(fullName: string): Command | undefined {
    const [name = "", subName, ...rest] = fullName.toLowerCase().split("|", 3);
    const found = this.#bySpelling.get(name);
    if (found === undefined || rest.length > 0) return undefined;
    if (subName === undefined) return found.command;
    return found.kind === "container" ? found.subcommands.get(subName)?.command : undefined;
  }
}

function wrongArity(fullName: string): LookupError {
  return { kind: "error", fullName, text: errorFor.wrongArity(fullName) };
}

function checkedArity(found: FoundCommand, args: readonly string[]): FoundCommand | LookupError {
  if (fitsArity(found.command, args.length)) return found;
  return wrongArity(found.fullName);
}

function commandOf(command: RunnableCommand, fullName: string): FoundCommand {
  const isWrite = command.scope === "data" && (command.flags.includes("write") || command.isLogged === true);
  assert(!(isWrite && command.flags.includes("readonly")), `${fullName} to be a write or a read, not both`);
  assert(command.arity !== 0, `${fullName} to have an arity`);
  assert(
    command.scope !== "data" || isForScripts(command) === (command.work !== undefined),
    `${fullName} to declare its work if scripts can call it, and only then`,
  );
  const beforeLogging = (command.scope === "data" && command.beforeLogging) || null;
  const isForNodes = command.scope === "data" && command.group === "raft" && command.internal === true;
  return { kind: "command", command, fullName, isWrite, isForNodes, beforeLogging };
}

function containerOf(command: ContainerCommand): FoundContainer {
  const subcommands = new Map<string, FoundCommand>();
  for (const subcommand of command.subcommands) {
    addSpellings(subcommands, subcommand.name, commandOf(subcommand, `${command.name}|${subcommand.name}`));
  }
  const { subcommands: _, runAlone, ...facts } = command;
  const alone = runAlone && commandOf({ ...facts, scope: "local", run: runAlone }, command.name);
  return { kind: "container", command, fullName: command.name, subcommands, alone: alone ?? null };
}

function addSpellings<Found>(bySpelling: Map<string, Found>, name: string, found: Found): void {
  assert(name === name.toLowerCase(), `the name ${name} in lower case`);
  assert(!bySpelling.has(name), `one command named ${name}`);
  bySpelling.set(name, found);
  bySpelling.set(name.toUpperCase(), found);
}
