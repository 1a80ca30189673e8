// What the keyspace tells whoever derives effects (commands/effects/recorder.ts). Each call comes right after the change, on every
// replica alike. The expiry and eviction of keys that an incoming slot migration has staged are left out.

import type { KeyChange } from "./keyspace-observer.ts";

export interface ChangeRecorder {
  keyChanged(change: KeyChange, dbIndex: number, key: string): void;
  /** In the place of `keyChanged`, also if the hash has ended with the field. */
  fieldExpired(dbIndex: number, key: string, field: string): void;
  /** A database was flushed or swapped. */
  databaseChanged(): void;
}
