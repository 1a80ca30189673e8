// A command names its user by an id, which tells the user from a deleted one of the same name. The client's node may not know yet that its
// user was deleted and created again, and the command may wait anywhere while that happens.
//
//   name \0 checksum     the CRC-32 of `User.creation` in base 36: it is short, because the log has it for each write
//   name                 whichever user has that name. For built-in users, the node itself, and below the rule `identifiesUsers`

import type { LevelRules } from "../../base/level-rules.ts";
import { isBuiltIn, type User } from "./user.ts";

/** No name contains it. */
const separator = "\0";

/** Most commands are of the same user as the one before, and need no new string. */
const last = { id: "", name: "" };
const ids = new WeakMap<User, string>();

/** The id that the commands of this user's connections have. */
export function userIdOf(user: User): string {
  return ids.getOrInsertComputed(user, newId);
}

function newId({ creation, name }: User): string {
  return isBuiltIn(name) ? name : name + separator + Bun.hash.crc32(creation).toString(36);
}

/** The name in an id. */
export function userNameOf(id: string): string {
  if (id === last.id) return last.name;
  const end = id.indexOf(separator);
  if (end === -1) return id;
  last.id = id;
  return (last.name = id.slice(0, end));
}

/** The id as a node or a log with these rules takes it. */
export function userIdUnder(rules: LevelRules, id: string): string {
  return rules.identifiesUsers ? id : userNameOf(id);
}

/** Undefined if the user has been deleted, even if `byName` has a later one of its name. */
export function findUser(id: string, byName: Pick<ReadonlyMap<string, User>, "get">): User | undefined {
  const user = byName.get(userNameOf(id));
  if (user === undefined || user.creation === "" || id === user.name) return user;
  return id === userIdOf(user) ? user : undefined;
}
