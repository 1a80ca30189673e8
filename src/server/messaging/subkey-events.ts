// The channels and messages of subkey notifications (Redis 8.8), which name the fields of a hash that an event concerns. Names may contain
// the separators, so those in a message are preceded by their lengths.

export interface SubkeyEvent {
  readonly dbIndex: number;
  readonly key: string;
  readonly event: string;
  readonly fields: readonly string[];
}

/** The letters of notify-keyspace-events that select these channels. */
export const subkeyChannels: readonly string[] = ["S", "T", "I", "V"];

/** Publishes the event on the channels that `classes` select, in Redis' order. */
export function publishSubkeyEvent(
  { dbIndex, event, fields, key }: SubkeyEvent,
  classes: ReadonlySet<string>,
  publish: (channel: string, message: string) => void,
): void {
  const list = fields.map(withLength).join(",");
  if (classes.has("S")) publish(`__subkeyspace@${dbIndex}__:${key}`, `${event}|${list}`);
  if (classes.has("T")) publish(`__subkeyevent@${dbIndex}__:${event}`, `${withLength(key)}|${list}`);
  // The first newline of the channel ends the key.
  if (classes.has("I") && !key.includes("\n"))
    for (const field of fields) publish(`__subkeyspaceitem@${dbIndex}__:${key}\n${field}`, event);
  if (classes.has("V")) publish(`__subkeyspaceevent@${dbIndex}__:${event}|${key}`, list);
}

function withLength(name: string): string {
  return `${name.length}:${name}`;
}
