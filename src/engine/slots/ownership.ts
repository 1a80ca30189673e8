// Whether a shard serves a call, by the slots of its keys. The client's own node decides whether the client may use several slots
// in one call. The check runs when a write is applied or a read is answered, so its result holds for that index of the log.

import type { Arguments } from "../../base/argument-views.ts";
import type { ByteString } from "../../base/byte-range.ts";
import { keySlot } from "../../base/key-slot.ts";
import type { Keyspace } from "../../keyspace/keyspace.ts";
import { errorFor } from "../../resp/errors.ts";
import { shardErrors } from "../../resp/shard-errors.ts";
import { addressFor, announcedIn, type ClientLink } from "../../sharding/state/client-address.ts";
import { isPinned, type Pins, slotOfKey } from "../../sharding/state/pins.ts";
import { addressParts } from "../../sharding/state/remote-shard.ts";
import { isOnlyShard } from "../../sharding/state/sharded-cluster.ts";
import { isReplaced } from "../../sharding/state/takeover.ts";
import type { Invocation } from "../call-refusal.ts";
import type { Call } from "../call.ts";
import type { DataCommand } from "../command.ts";
import { transactionOf, unwatchedCallsIn } from "../transactions/codec.ts";
import { foundCalls, namedKeysOf, routingKeysOf } from "./named-keys.ts";
import type { NamedKey } from "./text-lists.ts";
import { keysOf } from "../keys-of.ts";
import type { CommandTable } from "../table.ts";

/** The slot of all keys of a call; `none` without keys, `several` when they are in more than one. */
export type CallSlot = number | "none" | "several";

/** With `views`, reading `args` makes strings. */
type ViewedInvocation = Invocation & Pick<Call, "views">;

/** A command with its arguments. */
export interface SlottedCall {
  readonly command: DataCommand;
  readonly args: readonly string[];
  readonly dbIndex: number;
  /** The key of a single-key command (single-key.ts) whose arguments are bytes. */
  readonly soleKey?: ByteString | null;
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
  let slot: CallSlot;
  if (call.soleKey != null) slot = slotOfKey(pins, call.dbIndex, call.soleKey);
  else slot = mayUsePins(call, pins) ? findSlotWithPins(commands, call, pins) : findSlot(commands, call);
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
  const each = mayUsePins(call, pins)
    ? slotsWithPins(commands, call, pins)
    : Array.from(keysTouched(commands, call.command, call.args), keySlot);
  const slots = [...new Set(each)];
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
  return internal !== true && usesAllKeys !== true && needs === undefined && group !== "scripting";
}

/** False if the names of the call's keys alone decide their slots. */
function mayUsePins({ command, dbIndex }: SlottedCall, pins: Pins): boolean {
  if (pins.prefixes.length > 0) return true;
  if (pins.mask === 0) return false;
  return isPinned(pins, dbIndex) || command.internal === true || command.keysInDatabases !== undefined;
}

function findSlotWithPins(commands: CommandTable, call: SlottedCall, pins: Pins): CallSlot {
  let slot: CallSlot = "none";
  for (const next of slotsWithPins(commands, call, pins)) {
    if (slot !== "none" && slot !== next) return "several";
    slot = next;
  }
  return slot;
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

function findSlot(commands: CommandTable, call: ViewedInvocation): CallSlot {
  const known =
    call.command.isTransaction === true ? slotOfSingleKeyCalls(commands, call.views?.all ?? call.args) : null;
  if (known !== null) return known;
  const { command, args } = call;
  // Most commands have no keys but those that they name.
  if (command.internal !== true && command.group !== "pubsub" && command.routedBy === undefined) {
    const places = keysOf(command, args);
    let slot: CallSlot = "none";
    for (let i = 0; i < places.length; i++) {
      const next = keySlot(args[places[i] as number] ?? "");
      if (slot !== "none" && slot !== next) return "several";
      slot = next;
    }
    return slot;
  }
  let slot: CallSlot = "none";
  for (const key of keysTouched(commands, command, args)) {
    const next = keySlot(key);
    if (slot !== "none" && slot !== next) return "several";
    slot = next;
  }
  return slot;
}

/** For a transaction of single-key commands that watches no key; null for any other. */
function slotOfSingleKeyCalls(commands: CommandTable, args: Arguments): CallSlot | null {
  const calls = unwatchedCallsIn(args);
  let slot: CallSlot = "none";
  while (calls?.next() === true) {
    if (!commands.isSingleKeyCall(args[calls.from]!, calls.to - calls.from)) return null;
    if (slot === "several") continue;
    const next = keySlot(args[calls.from + 1]!);
    slot = slot === "none" || slot === next ? next : "several";
  }
  return calls?.isAtEnd === true ? slot : null;
}

/** Whether a call that an unsharded cluster has executed would be refused by a sharded one, wherever its keys are. */
export function needsOneShard(commands: CommandTable, call: ViewedInvocation): boolean {
  const { command } = call;
  return (
    command.isForOneShard === true ||
    command.needsOneShard?.(call.args) === true ||
    findSlot(commands, call) === "several"
  );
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
