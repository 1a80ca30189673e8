// The position of a live import, as the replicated state has it (keyspace/live-import.ts). Each shard has its own position:
//
//   load <process> <number>       keys are being loaded; the next import cannot continue from this
//   scanned                       all keys were copied by SCAN: complete, but not at an offset that can be continued
//   <history> <offset> <db>       the data equal the source's at that offset, from which it may continue
//   <layout>|<place>|<place>…     the same for each master of a Redis Cluster whose slots are divided as `layout` names it

import type { StreamPlace } from "./replica-conversation.ts";

/** A position in a server's replication stream. The imported data equal that server's data at this position. */
export interface ImportPlace extends StreamPlace {
  /** The database that is selected at this position of the stream. */
  readonly dbIndex: number;
}

export const scannedPosition = "scanned";

/** The position as the replicated state stores it. `layoutName` is "" for a server that is not a cluster. */
export function positionText(layoutName: string, places: readonly ImportPlace[]): string {
  const texts = places.map(({ id, offset, dbIndex }) => `${id} ${offset} ${dbIndex}`);
  return (layoutName === "" ? texts : [layoutName, ...texts]).join("|");
}

/** The place in each server's stream; null when the data are not those of any moment of a source with that layout. */
export function placesIn(position: string, layoutName: string): ImportPlace[] | null {
  const texts = position.split("|");
  if ((texts.length === 1 ? "" : texts.shift()) !== layoutName) return null;
  const places = texts.flatMap((text) => placeIn(text) ?? []);
  return places.length === texts.length ? places : null;
}

/** Whether all keys had arrived. */
export function isComplete(position: string): boolean {
  return position === scannedPosition || placeIn(position.split("|").at(-1) ?? "") !== null;
}

function placeIn(text: string): ImportPlace | null {
  const [, id, offset, dbIndex] = /^([0-9a-f]{40}) (\d+) (\d+)$/.exec(text) ?? [];
  return id === undefined ? null : { id, offset: Number(offset), dbIndex: Number(dbIndex) };
}
