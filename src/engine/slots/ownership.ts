// Whether a shard serves a call, by the slots of its keys. The client's own node decides whether the client may use several slots
// in one call. The check runs when a write is applied or a read is answered, so its result holds for that index of the log.

import { ArgumentViews, argumentsOf, givenIn, type GivenArguments } from "../../base/argument-views.ts";
import { keySlot } from "../../base/key-slot.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { errorFor } from "../../resp/errors.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { addressFor, announcedIn, type ClientLink } from "../../shard-state/client-address.ts";
import { isPinned, noPins, type Pins, slotOfKey } from "../../shard-state/pins.ts";
import { addressParts } from "../../shard-state/remote-shard.ts";
import { isOnlyShard } from "../../shard-state/sharded-cluster.ts";
import { isReplaced } from "../../shard-state/takeover.ts";
import type { Invocation } from "../call-refusal.ts";
import type { DataCommand } from "../command.ts";
import { transactionOf, unwatchedCallsIn } from "../transactions/codec.ts";
import { foundCalls, namedKeysOf, routingKeysOf } from "./named-keys.ts";
import type { NamedKey } from "./text-lists.ts";
import { keysOf } from "../keys-of.ts";
import type { CommandTable } from "../table.ts";

/** The slot of all keys of a call; `none` without keys, `several` when they are in more than one. */
export type CallSlot = number | "none" | "several";

/** A command with its arguments and its database. */
export interface SlottedCall extends Invocation {
  readonly dbIndex: number;
  /** The cached result of `slotOfCall`; null until it is computed. Without this property nothing is cached. */
  slot?: CallSlot | null;
  /** The cached result of `slotsOfCall` when there are several slots. */
  slots?: readonly number[] | null;
  /** The pins for which `slot` and `slots` were computed. */
  slotPins?: Pins;
}

/** The slot of a call's keys, including a transaction's commands and watched keys. */
export function slotOfCall(commands: CommandTable, call: SlottedCall, pins: Pins): CallSlot {
  if (call.slot != null && call.slotPins === pins) return call.slot;
  const slot = findSlot(commands, call, pins);
  if (call.slot !== undefined) {
    call.slot = slot;
    call.slots = null;
    call.slotPins = pins;
  }
  return slot;
}

/** All slots of those keys, each once. */
export function slotsOfCall(commands: CommandTable, call: SlottedCall, pins: Pins): readonly number[] {
  const slot = slotOfCall(commands, call, pins);
  if (slot !== "several") return slot === "none" ? [] : [slot];
  if (call.slots != null) return call.slots;
  const slots = [...new Set(slotsOfKeys(commands, call, pins))];
  if (call.slot !== undefined) call.slots = slots;
  return slots;
}

/** True if the slots of the keys in its arguments are all that decides where the command runs. */
export function usesNamedKeysOnly({
  group,
  internal,
  needsOneShard: needs,
  usesAllKeys,
}: DataCommand): boolean {
  return internal !== true && usesAllKeys === undefined && needs === undefined && group !== "scripting";
}

/** False if the names of the call's keys alone decide their slots. */
function mayUsePins({ command, dbIndex }: SlottedCall, pins: Pins): boolean {
  if (pins.prefixes.length > 0) return true;
  if (pins.mask === 0) return false;
  return isPinned(pins, dbIndex) || command.internal === true || command.keysInDatabases !== undefined;
}

function slotsOfKeys(commands: CommandTable, call: SlottedCall, pins: Pins): number[] {
  return mayUsePins(call, pins)
    ? slotsWithPins(commands, call, pins)
    : Array.from(keysTouched(commands, call.command, call.args), keySlot);
}

/** The slot of each of `keysTouched` in its database. */
function slotsWithPins(commands: CommandTable, call: SlottedCall, pins: Pins): number[] {
  const { command, args, dbIndex } = call;
  if (command.ignoresSlots === true) return [];
  const slotOf = (named: NamedKey): number => slotOfKey(pins, named.dbIndex, named.key);
  const slots = routingKeysOf(call, pins).map(slotOf);
  const routing = command.routedBy?.(args);
  if (routing !== undefined) slots.push(keySlot(routing));
  if (command.internal !== true) return slots;
  const transaction = innerTransactionOf(command, args);
  for (const key of command.usedKeys?.(args).keys ?? transaction?.watched ?? []) slots.push(slotOf(key));
  const calls =
    command.innerCall === undefined ? transaction?.calls : [{ dbIndex, args: command.innerCall(args) }];
  for (const inner of foundCalls(commands, calls ?? []))
    for (const slot of slotsWithPins(commands, inner, pins)) slots.push(slot);
  return slots;
}

function findSlot(commands: CommandTable, call: SlottedCall, pins: Pins): CallSlot {
  const slot = slotFromBytes(commands, call, call.dbIndex, pins);
  return slot ?? slotsOfKeys(commands, call, pins).reduce<CallSlot>(joinSlots, "none");
}

/** The slot of a call, without making strings of its arguments; null if that takes strings. */
function slotFromBytes(
  commands: CommandTable,
  call: Invocation,
  dbIndex: number,
  pins: Pins,
): CallSlot | null {
  return call.command.isTransaction === true
    ? slotOfTransaction(commands, givenIn(call), pins)
    : slotOfSpecifiedKeys(call.command, givenIn(call), dbIndex, pins);
}

function joinSlots(one: CallSlot, other: CallSlot): CallSlot {
  if (one === "none" || other === "none") return one === "none" ? other : one;
  return one === other ? one : "several";
}

/** Whether the command's key specifications name all that `keysTouched` gives. That holds for most commands. */
export function specifiesAllKeys({ group, internal, keysInDatabases, routedBy }: DataCommand): boolean {
  return internal !== true && group !== "pubsub" && routedBy === undefined && keysInDatabases === undefined;
}

/** Null if more than the key specifications may decide the slot. */
function slotOfSpecifiedKeys(
  command: DataCommand,
  args: GivenArguments,
  dbIndex: number,
  pins: Pins,
): CallSlot | null {
  if (!specifiesAllKeys(command)) return null;
  const places = keysOf(command, args);
  // A script without keys belongs to its pinned database.
  if (places.length === 0 && isPinned(pins, dbIndex)) return null;
  let slot: CallSlot = "none";
  for (let at = 0; at < places.length && slot !== "several"; at++)
    slot = joinSlots(slot, slotOfKey(pins, dbIndex, argumentsOf(args)[places[at]!]!));
  return slot;
}

const innerViews = new ArgumentViews();

/** As `slotOfSpecifiedKeys`, for a transaction. Null also if it watches keys. */
function slotOfTransaction(commands: CommandTable, args: GivenArguments, pins: Pins): CallSlot | null {
  const all = argumentsOf(args);
  const calls = unwatchedCallsIn(all);
  let slot: CallSlot | null = "none";
  while (slot !== null && calls?.next() === true) {
    if (slot === "several") continue;
    const command = commands.match(innerViews.partOf(all, calls.from, calls.to - calls.from).all)?.command;
    const next =
      command?.scope === "data" ? slotOfSpecifiedKeys(command, innerViews, calls.dbIndex, pins) : null;
    slot = next === null ? null : joinSlots(slot, next);
  }
  innerViews.clear();
  return calls?.isAtEnd === true ? slot : null;
}

/** Whether a call that an unsharded cluster has executed would be refused by a sharded one, wherever its keys are. */
export function needsOneShard(commands: CommandTable, call: Invocation): boolean {
  const { command } = call;
  if (command.swapsDatabases === true || command.needsOneShard?.(call.args) === true) return true;
  const slot = slotFromBytes(commands, call, 0, noPins);
  if (slot !== null) return slot === "several";
  return new Set(Array.from(keysTouched(commands, command, call.args), keySlot)).size > 1;
}

/** Whether commands have to assume that some keys are on other shards. */
export function hasOtherShards({ rules, shard }: Keyspace): boolean {
  return shard !== null && !(rules.liftsShardLimits && isOnlyShard(shard));
}

/** The state that tells who owns a slot, and where clients reach it. */
export type SlotOwners = Pick<Keyspace, "pins" | "settings" | "shard">;

/** How the addresses of other nodes are shown to a client. */
export interface ClientView extends ClientLink {
  /** Redirects leave out the host, so the client uses the host that it is connected to. */
  readonly hidesHost?: boolean;
}

/** The error reply if this shard does not currently serve the call; otherwise null. */
export function refusalByShard(
  keyspace: SlotOwners & Pick<Keyspace, "level" | "rules">,
  commands: CommandTable,
  call: SlottedCall,
  view: ClientView,
): string | null {
  const slot = keyspace.shard === null ? "none" : slotOfCall(commands, call, keyspace.pins);
  if (typeof slot === "number") return refusalOfSlot(keyspace, slot, view);
  return slot === "none" ? null : refusalOfSlots(keyspace, commands, call, view);
}

function refusalOfSlots(
  keyspace: SlotOwners & Pick<Keyspace, "level" | "rules">,
  commands: CommandTable,
  call: SlottedCall,
  view: ClientView,
): string | null {
  if (!keyspace.rules.spansSlots && call.command.usedKeys === undefined) return shardErrors.crossSlot;
  for (const each of slotsOfCall(commands, call, keyspace.pins)) {
    const refusal = refusalOfSlot(keyspace, each, view);
    if (refusal !== null) return refusal;
  }
  return null;
}

/** The same for a call with keys of one slot. */
export function refusalOfSlot(keyspace: SlotOwners, slot: number, view: ClientView): string | null {
  const standing = keyspace.shard?.standingOf(slot) ?? "served";
  if (standing === "served") return null;
  return standing === "fenced" ? shardErrors.slotMigrating(slot) : redirectionTo(keyspace, slot, view);
}

/** Sends a client to the owner of a slot that is another shard's. */
export function redirectionTo({ shard, settings }: SlotOwners, slot: number, view: ClientView): string {
  const node = shard?.nodeFor(slot);
  if (shard !== null && isReplaced(shard)) return shardErrors.shardReplaced;
  if (shard === null || node === undefined) return shardErrors.slotNotServed;
  const announced = announcedIn(settings, shard.table.ownerOf(slot), node.id);
  const { host, port } = addressFor(
    view,
    { ...addressParts(node.address), tlsPort: node.tlsPort },
    announced,
  );
  return errorFor.moved(slot, view.hidesHost === true ? "" : host, port);
}

/** The first key of an inner command that this shard does not serve; undefined if there is none. */
export function foreignKeyOf({ pins, shard }: Keyspace, call: SlottedCall): NamedKey | undefined {
  const { command, args, dbIndex } = call;
  if (shard === null) return undefined;
  if (mayUsePins(call, pins))
    return namedKeysOf(call).find(
      (named) => shard.standingOf(slotOfKey(pins, named.dbIndex, named.key)) !== "served",
    );
  for (const at of keysOf(command, args)) {
    const key = args[at] ?? "";
    if (shard.standingOf(keySlot(key)) !== "served") return { dbIndex, key };
  }
  return undefined;
}

/** The names of a call's keys, including a transaction's commands and watched keys. */
export function* keysTouched(
  commands: CommandTable,
  command: DataCommand,
  args: readonly string[],
): Generator<string, void, undefined> {
  if (command.ignoresSlots === true) return;
  for (const at of keysOf(command, args)) yield args[at] ?? "";
  // A shard channel belongs to the slot of a key with the same name.
  if (command.group === "pubsub" && command.keySpecs.length > 0) yield args[1] ?? "";
  const routing = command.routedBy?.(args);
  if (routing !== undefined) yield routing;
  if (command.internal !== true) return;
  for (const { key } of command.usedKeys?.(args).keys ?? []) yield key;
  const transaction = innerTransactionOf(command, args);
  for (const { key } of transaction?.watched ?? []) yield key;
  const calls = transaction?.calls.map((call) => call.args) ?? [];
  if (command.innerCall !== undefined) calls.push(command.innerCall(args));
  for (const call of calls) {
    const found = call.length > 0 ? commands.lookup(call) : null;
    if (found?.kind === "command" && found.command.scope === "data")
      yield* keysTouched(commands, found.command, call);
  }
}

function innerTransactionOf(command: DataCommand, args: readonly string[]): ReturnType<typeof transactionOf> {
  return command.runsOthers === true && command.usedKeys === undefined && command.carriesClock !== true
    ? transactionOf(args)
    : null;
}
