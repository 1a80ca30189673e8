// A JSON object. Most have few members, and a Map takes 300 bytes however few it has, so those are a flat list.

import type { Json } from "./json.ts";

/** An object with more members is a Map. Part of feature level 15, as the count of memory depends on it. */
export const listedMembersMax = 16;

/** Members keep the order in which they were added. */
export class JsonObject {
  /** Names and values in turn, or a Map. */
  #members: Json[] | Map<string, Json>;

  /** `members` are names and values in turn, and belong to the object from now on. Of equal names the first place and the last value count. */
  constructor(members: Json[] = []) {
    this.#members =
      members.length > 2 * listedMembersMax || hasEqualNames(members) ? merged(members) : members;
  }

  get size(): number {
    const members = this.#members;
    return Array.isArray(members) ? members.length >> 1 : members.size;
  }

  get(name: string): Json | undefined {
    const members = this.#members;
    if (!Array.isArray(members)) return members.get(name);
    const at = placeOf(members, name);
    return at < 0 ? undefined : members[at + 1];
  }

  set(name: string, value: Json): void {
    const members = this.#members;
    if (!Array.isArray(members)) return void members.set(name, value);
    const at = placeOf(members, name);
    if (at >= 0) members[at + 1] = value;
    else {
      // A new list has no spare capacity.
      const longer = members.toSpliced(members.length, 0, name, value);
      this.#members = longer.length > 2 * listedMembersMax ? merged(longer) : longer;
    }
  }

  delete(name: string): void {
    const members = this.#members;
    if (Array.isArray(members)) {
      const at = placeOf(members, name);
      if (at >= 0) this.#members = members.toSpliced(at, 2);
    } else if (members.delete(name) && members.size <= listedMembersMax) this.#members = listed(members);
  }

  /** The object must not change meanwhile. */
  forEach(visit: (value: Json, name: string) => void): void {
    const members = this.#members;
    if (!Array.isArray(members)) return members.forEach(visit);
    for (let at = 0; at < members.length; at += 2) visit(members[at + 1]!, members[at] as string);
  }

  /** Names and values in turn; valid until the object changes. O(1) for up to `listedMembersMax` members. */
  members(): readonly Json[] {
    const members = this.#members;
    return Array.isArray(members) ? members : listed(members);
  }
}

function placeOf(members: readonly Json[], name: string): number {
  for (let at = 0; at < members.length; at += 2) if (members[at] === name) return at;
  return -1;
}

function hasEqualNames(members: readonly Json[]): boolean {
  for (let at = 2; at < members.length; at += 2)
    if (placeOf(members, members[at] as string) < at) return true;
  return false;
}

function merged(members: readonly Json[]): Json[] | Map<string, Json> {
  const byName = new Map<string, Json>();
  for (let at = 0; at < members.length; at += 2) byName.set(members[at] as string, members[at + 1]!);
  return byName.size > listedMembersMax ? byName : listed(byName);
}

function listed(byName: ReadonlyMap<string, Json>): Json[] {
  const members: Json[] = [];
  byName.forEach((value, name) => members.push(name, value));
  return members.slice();
}
