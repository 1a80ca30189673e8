// The options that decide what commands do with streams. The leader writes its values to the log (RAFT.STREAMSETTINGS), and all
// replicas use those.

export interface StreamSettings {
  /** `stream-node-max-entries`; 0 for no limit. */
  readonly nodeEntriesMax: number;
  /** `stream-node-max-bytes`, from 1 to {@link nodeBytesCeiling}. */
  readonly nodeBytesMax: number;
  /** `stream-idmp-duration` and `stream-idmp-maxsize`, which a stream gets when it is created. */
  readonly idempotencySeconds: number;
  readonly idempotencyRecordsMax: number;
}

/** In force until the log sets others: changing a value here changes the result of stored entries. */
export const defaultStreamSettings: StreamSettings = {
  nodeEntriesMax: 100,
  nodeBytesMax: 4096,
  idempotencySeconds: 100,
  idempotencyRecordsMax: 100,
};

/** Finding an entry walks its node, so this bounds the time of a command for each ID that it names. */
export const nodeBytesCeiling = 64 * 1024;
export const idempotencySecondsCeiling = 86_400;
export const idempotencyRecordsCeiling = 10_000;

/** The values in the order in which log entries and snapshots have them. */
export function streamSettingValues(settings: StreamSettings): readonly number[] {
  const { nodeEntriesMax, nodeBytesMax, idempotencySeconds, idempotencyRecordsMax } = settings;
  return [nodeEntriesMax, nodeBytesMax, idempotencySeconds, idempotencyRecordsMax];
}

/** The reverse of {@link streamSettingValues}; null when a value is missing or out of range. */
export function streamSettingsOf(values: readonly number[]): StreamSettings | null {
  const [nodeEntriesMax = -1, nodeBytesMax = 0, idempotencySeconds = 0, idempotencyRecordsMax = 0] = values;
  if (nodeEntriesMax < 0 || nodeBytesMax < 1 || nodeBytesMax > nodeBytesCeiling) return null;
  if (!isIdempotencyWindow(idempotencySeconds, idempotencyRecordsMax)) return null;
  return { nodeEntriesMax, nodeBytesMax, idempotencySeconds, idempotencyRecordsMax };
}

/** Whether a stream may keep so many records of each producer for so long. */
export function isIdempotencyWindow(seconds: number, recordsMax: number): boolean {
  if (seconds < 1 || seconds > idempotencySecondsCeiling) return false;
  return recordsMax >= 1 && recordsMax <= idempotencyRecordsCeiling;
}

/** Whether all values are equal. */
export function areSameStreamSettings(a: StreamSettings, b: StreamSettings): boolean {
  return (
    a.nodeEntriesMax === b.nodeEntriesMax &&
    a.nodeBytesMax === b.nodeBytesMax &&
    a.idempotencySeconds === b.idempotencySeconds &&
    a.idempotencyRecordsMax === b.idempotencyRecordsMax
  );
}
