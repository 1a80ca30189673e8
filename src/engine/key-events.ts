// Keyspace notifications: what Redis calls each change of a key, in which class it counts, and on which channels it is
// published. A command's changes bear its own name, or the one that it declares as its `event`; where one command changes keys
// in several ways, the change itself carries the name (keyspace/database.ts).

import type { KeyChange } from "../keyspace/change-events.ts";
import type { ChangingCommand } from "../keyspace/keyspace-observer.ts";
import { typeRecords } from "../values/table.ts";

/** Publishes an event of a class (a letter of notify-keyspace-events) about a key. */
export type EventSink = (eventClass: string, event: string) => void;

/**
 * Tells `sink` the events that a change by `command` means, in Redis' order. `name` is given by the change itself; "" for none.
 */
export function eventsOf(
  change: KeyChange,
  name: string | undefined,
  command: ChangingCommand | null,
  sink: EventSink,
): void {
  switch (change) {
    case "created":
      sink("n", "new");
      return ownEvent(name, command, sink);
    case "changed":
      return ownEvent(name, command, sink);
    case "emptied":
      ownEvent(name, command, sink);
      return sink("g", "del");
    case "removed":
      if (name !== "") sink(classOf[name ?? ""] ?? "g", name ?? "del");
      return;
    case "expired":
      return sink("x", "expired");
    case "evicted":
      return sink("e", "evicted");
    case "deadlineSet":
      if (name !== "") sink("g", name ?? "expire");
      return;
    case "deadlineCleared":
      return sink("g", name ?? "persist");
  }
}

/** The same for a value that `command` has overwritten. The commands of Redis' modules report no overwrites. */
export function eventsOfOverwrite(
  hasOtherType: boolean,
  command: ChangingCommand | null,
  sink: EventSink,
): void {
  if (classOfGroup[command?.group ?? "generic"] === "d") return;
  sink("o", "overwritten");
  if (hasOtherType) sink("c", "type_changed");
}

function ownEvent(name: string | undefined, command: ChangingCommand | null, sink: EventSink): void {
  const event = name ?? command?.event ?? command?.name;
  if (event === undefined || event === "") return;
  sink(classOf[event] ?? classOfGroup[command?.group ?? "generic"] ?? "g", event);
}

/** Of events that belong elsewhere than their commands, or to none. */
const classOf: Readonly<Record<string, string>> = Object.fromEntries([
  ["new", "n"],
  ...typeRecords.flatMap(({ otherEvents = [], eventClass }) =>
    otherEvents.map((event) => [event, eventClass] as const),
  ),
]);

const classOfGroup: Readonly<Record<string, string>> = Object.fromEntries(
  typeRecords.flatMap(({ commandGroups, eventClass }) =>
    Object.keys(commandGroups).map((group) => [group, eventClass]),
  ),
);
