// Settings of Redis, Valkey, KeyDB and RedisRaft that configurations out there carry and that have no place here, so that a file
// written for any of them still loads, and says what of it has no effect and why. The settings are in `inapplicable-settings.ts`.
//   ignored  tunes something that vlot does otherwise: any value is accepted, and has no effect
//   kept     asks for no more than vlot always does: any value is accepted, and what counts goes on being the value given here
//   fixed    promises something; vlot behaves as the value given here, and another value is warned of at the start
//            (and refused by CONFIG SET, which may not answer OK to something that did not happen; for the options
//            of modules, which 0.14 accepted with any value, only with `strict-redis-modules`)
//   refused  guards something: to start without it would open a door, so another value than the one here is an error

import { lazily } from "../base/lazily.ts";
import { inapplicableGroups, type InapplicableKind } from "./inapplicable-settings.ts";
import { raftPrefix } from "./options.ts";
import { parseMemory } from "./parse-value.ts";

/** One such setting; `value` is what CONFIG GET answers until it is set. */
export interface Inapplicable {
  readonly name: string;
  readonly kind: InapplicableKind;
  readonly value: string;
  /** Values that servers have when nobody says anything: nothing needs to be said of them here. */
  readonly usual: readonly string[];
  readonly why: string;
}

const raftNames = new Set([
  "external-sharding",
  "ignored-commands",
  "log-filename",
  "log-max-cache-size",
  "raft-log-filename",
  "raft-log-max-cache-size",
  "scan-size",
  "shardgroup-update-interval",
  "trace",
]);

/** All of them, by name. */
export const inapplicable: () => ReadonlyMap<string, Inapplicable> = lazily(
  () =>
    new Map(
      inapplicableGroups.flatMap(({ kind, why, settings }) =>
        Object.entries(settings).map(([name, values]) => {
          const usual = typeof values === "string" ? ([values] as const) : values;
          return [name, { name, kind, value: usual[0], usual, why }] as const;
        }),
      ),
    ),
);

/** Every name that `findInapplicable` knows. */
export function inapplicableNames(): readonly string[] {
  return [...inapplicable().keys()].flatMap((name) =>
    raftNames.has(name) ? [name, raftPrefix + name] : name,
  );
}

/** What options of modules begin with that are part of Redis 8. */
const modulePrefixes = /^(?:search|ts|bf|cf)-/i;

/** The one that `name` means, with or without `raft.` where it was RedisRaft's. */
export function findInapplicable(name: string): Inapplicable | undefined {
  const lower = name.toLowerCase();
  const bare = lower.startsWith(raftPrefix) ? lower.slice(raftPrefix.length) : lower;
  if (bare !== lower && !raftNames.has(bare)) return undefined;
  return inapplicable().get(bare);
}

/** For any other option of a module. With `strict-redis-modules`, a configuration may have it at the start, but CONFIG SET does not know it. */
export function optionOfModule(name: string): Inapplicable | undefined {
  if (!modulePrefixes.test(name)) return undefined;
  return {
    name: name.toLowerCase(),
    kind: "ignored",
    value: "",
    usual: [""],
    why: "vlot has no such option, and loads no modules",
  };
}

/** Whether `text` is the value that counts here, in whatever notation. */
export function isInForce({ value }: Inapplicable, text: string): boolean {
  return isSame(value, text);
}

/** Whether nobody needs to be told that `text` has no effect. */
export function isUsual({ usual }: Inapplicable, text: string): boolean {
  return usual.some((known) => isSame(known, text));
}

// `64mb` is 67108864, and `No` is no.
function isSame(known: string, text: string): boolean {
  if (known.toLowerCase() === text.toLowerCase()) return true;
  const bytes = /^\d/.test(text) ? parseMemory(text) : null;
  return bytes !== null && bytes === parseMemory(known);
}
