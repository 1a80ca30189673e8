// Reads the encoded errors by which another shard sends a command back.

import { shardErrors } from "../../resp/shard-errors.ts";

const migratingMark = `-${shardErrors.slotMigrating(0).split("0")[0]}`;

/** Whether an encoded error says that the slot is being handed over: the command was not executed, and can soon be resent. */
export function isMigratingError(encoded: Uint8Array): boolean {
  return textOf(encoded).startsWith(migratingMark);
}

/** The beginning of an encoded reply. */
export function textOf(encoded: Uint8Array): string {
  return Buffer.from(encoded.buffer, encoded.byteOffset, Math.min(encoded.length, 400)).toString("latin1");
}

/** Where an encoded error sends its client; null when it does not. */
export function movedTo(encoded: Uint8Array): { readonly slot: number; readonly address: string } | null {
  const [, slot, address] = /^-MOVED (\d{1,5}) (\S+:\d+)\r\n/.exec(textOf(encoded)) ?? [];
  return address === undefined ? null : { slot: Number(slot), address };
}
