// The id of a cross-shard transaction begins with the time at which it began, in milliseconds since 1970:
//
//   time-random           below feature level 16, and for the commands of pipelines
//   time-random-number    a round. It takes over the locks of the earlier rounds with the same random part, and aborts those.
//   time-random-r         a reservation of a key for a blocked command

export interface Round {
  /** The random part, in hexadecimal. */
  readonly series: string;
  /** From 0. */
  readonly number: number;
}

/** For an id of any kind. */
export function startMsOf(id: string): number {
  return Number.parseInt(id, 10) || 0;
}

/** Null for an id of another kind. */
export function roundOf(id: string): Round | null {
  const [, series, number] = /^\d+-([\da-f]+)-(\d+)$/.exec(id) ?? [];
  return series === undefined ? null : { series, number: Number(number) };
}

/** The inverse of `roundOf`. */
export function roundId(startMs: number, { series, number }: Round): string {
  return `${startMs}-${series}-${number}`;
}

/** `random` is in hexadecimal. */
export function reservationId(startMs: number, random: string): string {
  return `${startMs}-${random}-r`;
}

/** Whether the id is from `reservationId`. */
export function isReservation(id: string): boolean {
  return id.endsWith("-r");
}
