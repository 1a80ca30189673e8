// Which internal commands a gateway may send. A shard trusts a node with them completely. A gateway may only do what the user of its request
// could do, and almost nothing without a user. Each command declares its own rule (`ShardFacts.permitsGateway`), and this file answers the
// rule's questions about the user. A gateway can find out whether any key exists, and can lock it.

import { parseSafeInteger } from "../base/numbers/parse-integer.ts";
import { orNull } from "../base/or-null.ts";
import type { DataCommand } from "../engine/command.ts";
import { keyAccesses } from "../engine/key-access.ts";
import { categoriesOf } from "../engine/permissions/categories.ts";
import { databasesOfKey } from "../engine/permissions/databases.ts";
import { denialFor } from "../engine/permissions/permission.ts";
import type { KeyUse, Selector } from "../engine/permissions/selector.ts";
import type { User } from "../engine/permissions/user.ts";
import type { GatewayRights } from "../engine/shard-facts.ts";
import { usesNamedKeysOnly } from "../engine/slots/ownership.ts";
import type { NamedKey } from "../engine/slots/text-lists.ts";
import type { CommandTable, FoundCommand } from "../engine/table.ts";
import type { InnerCall } from "../engine/transactions/codec.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";
import { crossShardErrors } from "../resp/cross-shard-errors.ts";

/** What the leader knows when a gateway's request arrives. */
export interface GatewayCallContext {
  readonly commands: CommandTable;
  readonly keyspace: Keyspace;
  readonly wallMs: number;
  /** The database in which the request runs. */
  readonly dbIndex: number;
}

/** A shard's clock follows that of a request, so a later one could expire any key. */
const clockLeadMsMax = 60_000;

/** The error for a gateway's request, or null if it is admitted. `user` is null for a request of the gateway itself. Never throws. */
export function refusalOfGatewayCall(
  context: GatewayCallContext,
  user: User | null,
  { command, fullName }: FoundCommand,
  args: readonly string[],
): string | null {
  if (command.scope !== "data" || command.permitsGateway === undefined)
    return crossShardErrors.gatewayMayNotSend(fullName);
  const clockMsMax = clockMsMaxOf(context);
  const isAhead = command.carriesClock === true && (parseSafeInteger(args[1] ?? "") ?? Infinity) > clockMsMax;
  const isPermitted =
    !isAhead &&
    (user?.isUnrestricted === true ||
      permits(command, { args, dbIndex: context.dbIndex }, new Rights(context, user, clockMsMax)));
  if (isPermitted) return null;
  if (command.decidesTransaction === true) return crossShardErrors.gatewayMayNotDecide;
  return isAhead ? crossShardErrors.gatewayClockAhead : crossShardErrors.gatewayMayNotSend(fullName);
}

/** The arguments with which an admitted request runs. */
export function argsOfGatewayCall(
  context: GatewayCallContext,
  user: User | null,
  { command }: FoundCommand,
  args: readonly string[],
): readonly string[] {
  if (command.scope !== "data" || user?.isUnrestricted === true) return args;
  return command.restrictedForGateway?.(args, new Rights(context, user, clockMsMaxOf(context))) ?? args;
}

function clockMsMaxOf({ keyspace, wallMs }: GatewayCallContext): number {
  return Math.max(Math.ceil(keyspace.clockMs), wallMs + clockLeadMsMax);
}

/** A rule that cannot decode the arguments permits nothing. */
function permits(command: DataCommand, { args, dbIndex }: InnerCall, rights: GatewayRights): boolean {
  return orNull(() => command.permitsGateway?.(args, rights, dbIndex), Error) === true;
}

const naming: KeyUse = { reads: false, writes: false };
const reading: KeyUse = { reads: true, writes: false };
const writing: KeyUse = { reads: false, writes: true };

class Rights implements GatewayRights {
  readonly commands: CommandTable;
  readonly keyspace: Keyspace;
  readonly clockMsMax: number;
  readonly #user: User | null;

  constructor({ commands, keyspace }: GatewayCallContext, user: User | null, clockMsMax: number) {
    this.commands = commands;
    this.keyspace = keyspace;
    this.clockMsMax = clockMsMax;
    this.#user = user;
  }

  get hasUser(): boolean {
    return this.#user !== null;
  }

  get userName(): string {
    return this.#user?.name ?? "";
  }

  mayListNames(dbIndex: number): boolean {
    return this.#abilities.listers.some(({ databases }) => databases.allows(dbIndex));
  }

  mayName(key: NamedKey): boolean {
    return this.#allowsKey(this.#user?.selectors ?? [], key, naming);
  }

  mayRead(key: NamedKey): boolean {
    return this.#allowsKey(this.#abilities.readers, key, reading);
  }

  mayWrite(key: NamedKey): boolean {
    return this.#allowsKey(this.#abilities.writers, key, writing);
  }

  #allowsKey(selectors: readonly Selector[], named: NamedKey, use: KeyUse): boolean {
    const databases = databasesOfKey(named, this.keyspace.definitions);
    return selectors.some(
      (selector) => selector.databases.allows(databases) && selector.allowsKey(named.key, use),
    );
  }

  mayRun({ args, dbIndex }: InnerCall): boolean {
    const found = this.commands.match(args);
    return (
      found !== null &&
      !found.isForNodes &&
      this.#user !== null &&
      denialFor(this.#user, found, args, dbIndex) === null
    );
  }

  mayCarry(call: InnerCall): boolean {
    const found = this.commands.match(call.args);
    // A boundary between two transactions, or a call that gets only an error reply.
    if (found === null || found.command.scope !== "data") return this.hasUser;
    if (found.isForNodes)
      return canBeStep(found.command, found.isWrite) && permits(found.command, call, this);
    if (found.command.permitsGateway !== undefined && !permits(found.command, call, this)) return false;
    return this.mayRun(call) || this.#mayUseKeysOf(found.command, call);
  }

  /** A planner replaces a command by others: LMOVE by LINDEX, LLEN, LPOP and LPUSH. The user need not have those. */
  #mayUseKeysOf(command: DataCommand, { args, dbIndex }: InnerCall): boolean {
    const accesses =
      isPlain(command) && !categoriesOf(command).includes("dangerous") ? keyAccesses(command, args) : [];
    // XREADGROUP changes a key for which ACL asks only the permission to read.
    const writesAll = command.flags.includes("write") && !accesses.some(({ flags }) => useOf(flags).writes);
    const named = command.keysInDatabases?.(args, dbIndex) ?? [{ dbIndex }];
    const uses = accesses.flatMap(({ flags, key }) =>
      named.map((each) => ({ flags, key: { ...each, key } })),
    );
    return (
      uses.length > 0 &&
      uses.every(({ flags, key }) => {
        const { reads, writes } = useOf(flags);
        if (writesAll && !this.mayWrite(key)) return false;
        if (!reads && !writes) return this.mayRead(key) || this.mayWrite(key);
        return (!reads || this.mayRead(key)) && (!writes || this.mayWrite(key));
      })
    );
  }

  get #abilities(): Abilities {
    const user = this.#user;
    if (user === null) return noAbilities;
    const abilities = knownAbilities.get(user) ?? abilitiesOf(user, this.commands);
    knownAbilities.set(user, abilities);
    return abilities;
  }
}

/** Of the internal commands, a part has only MULTI, reads that carry nothing, and steps on all keys of the shard. */
function canBeStep({ isTransaction, runsOthers, usesAllKeys }: DataCommand, isWrite: boolean): boolean {
  return isTransaction === true || (!isWrite && (runsOthers !== true || usesAllKeys !== undefined));
}

/** What follows from the commands of a user's selectors. */
interface Abilities {
  /** The selectors with a command that reads keys, and those with one that writes keys. */
  readonly readers: readonly Selector[];
  readonly writers: readonly Selector[];
  /** Those with a command that lists the names of keys. */
  readonly listers: readonly Selector[];
}

const noAbilities: Abilities = { readers: [], writers: [], listers: [] };

/** A change of a user makes a new object. */
const knownAbilities = new WeakMap<User, Abilities>();

function abilitiesOf({ selectors }: User, table: CommandTable): Abilities {
  const all = table.commands
    .flatMap((command) => (command.scope === "container" ? command.subcommands : [command]))
    .filter((command) => command.scope === "data");
  const selectorsWith = (isWanted: (command: DataCommand) => boolean): readonly Selector[] => {
    const names = all
      .filter(isWanted)
      .map(({ container, name }) => (container === undefined ? name : `${container}|${name}`));
    return selectors.filter(({ commands }) => names.some((name) => commands.allowsPartOf(name)));
  };
  const selectorsFor = (use: keyof KeyUse): readonly Selector[] =>
    selectorsWith((command) => isPlain(command) && command.keySpecs.some(({ flags }) => useOf(flags)[use]));
  return {
    readers: selectorsFor("reads"),
    writers: selectorsFor("writes"),
    listers: selectorsWith(({ namePattern }) => namePattern !== undefined),
  };
}

/** All that it does is said by its keys. */
function isPlain(command: DataCommand): boolean {
  return usesNamedKeysOnly(command) && command.channels === undefined;
}

function useOf(flags: readonly string[]): KeyUse {
  const writes = flags.includes("insert") || flags.includes("delete") || flags.includes("update");
  return { reads: flags.includes("access"), writes };
}
