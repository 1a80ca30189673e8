// What a configuration says about users: `user` lines, the file that `aclfile` names, and `rename-command`, which takes a command
// from all of them. Users belong to the cluster, so all this applies only when a node bootstraps one. What a rule means is not known here.

import { isAbsolute, join } from "node:path";
import { messageOf } from "../base/message-of.ts";
import type { ConfigurationFiles } from "./configuration-file.ts";

/** The location of a directive, in the form with which error messages begin. */
type Place = string;

export interface DeclaredUser {
  readonly place: Place;
  readonly name: string;
  /** As ACL SETUSER takes them, behind `reset`. */
  readonly rules: readonly string[];
}

export interface RenamedCommand {
  readonly place: Place;
  readonly name: string;
  /** The new name; "" if the command is disabled. */
  readonly to: string;
}

/** All that a configuration declares about users, in the order of its directives. */
export interface DeclaredAccess {
  readonly users: readonly DeclaredUser[];
  readonly renamed: readonly RenamedCommand[];
  /** Whether `acl-pubsub-default allchannels` is set, so that each user starts with access to all channels. */
  readonly allChannels: boolean;
  /** The password of `default`, unless its own rules set one; "" for none. */
  readonly nodePassword: string;
  /** The highest feature level that the node allows. */
  readonly levelMax: number;
}

/** The users with which a node bootstraps a cluster. */
export interface FirstUsers {
  /** Names, and rules in the form in which replicas keep them. */
  readonly definitions: readonly (readonly [name: string, rules: string])[];
  /** The feature level that their rules need; 0 for any. */
  readonly level: number;
  /** Messages to log when the users take effect. */
  readonly notes: readonly string[];
  /** Whether nobody gets in without a password, as far as rules about `default` decide that. */
  readonly guardsDefault: boolean;
}

/** What is wrong with declared users: an error each, beginning with its place. */
export interface UserProblems {
  readonly problems: readonly string[];
}

export const noUsers: FirstUsers = { definitions: [], level: 0, notes: [], guardsDefault: false };

/** The configuration directives that concern users. */
export type UserDirective = "user" | "aclfile" | "rename-command";

/** Whether `name` is a directive that concerns users. */
export function isUserDirective(name: string): name is UserDirective {
  return name === "user" || name === "aclfile" || name === "rename-command";
}

interface Said {
  readonly place: Place;
  readonly args: readonly string[];
}

/** Collects the directives about users, in the order in which they apply. */
export class UserLines {
  readonly problems: string[] = [];
  /** Why the aclfile could not be read; undefined if it could. */
  readFailure: unknown;
  readonly #users: DeclaredUser[] = [];
  readonly #renamed: RenamedCommand[] = [];
  #file: { readonly place: Place; readonly path: string } | null = null;

  get isEmpty(): boolean {
    return this.#users.length === 0 && this.#renamed.length === 0 && this.#file === null;
  }

  /** The `aclfile`; "" without one. */
  get path(): string {
    return this.#file?.path ?? "";
  }

  add(name: UserDirective, { place, args }: Said): void {
    const [first = "", ...rest] = args;
    if (name === "user") {
      if (args.length === 0) this.problems.push(`${place}: 'user' needs a name and rules`);
      else this.#users.push({ place, name: first, rules: rest });
    } else if (name === "aclfile") {
      if (args.length !== 1) this.problems.push(`${place}: 'aclfile' takes one value, not ${args.length}`);
      else this.#file = first === "" ? null : { place, path: first };
    } else if (args.length === 2) {
      this.#renamed.push({ place, name: first.toLowerCase(), to: rest[0] ?? "" });
    } else {
      this.problems.push(`${place}: 'rename-command' takes a command and its new name`);
    }
  }

  /** Reads the `aclfile`, whose path is relative to `dir`, a native string; what is wrong with it is among `problems` then. */
  read(files: ConfigurationFiles, dir: string): Pick<DeclaredAccess, "users" | "renamed"> {
    const file = this.#file;
    const users = this.#users;
    if (file === null) return { users, renamed: this.#renamed };
    if (users.length > 0) {
      const [{ place }] = users as [DeclaredUser];
      this.problems.push(
        `${place}: define users either in this file or in the aclfile, not in both (as in Redis)`,
      );
    }
    return { users: this.#readFile(file, files, dir), renamed: this.#renamed };
  }

  #readFile(
    { place, path }: { place: Place; path: string },
    files: ConfigurationFiles,
    dir: string,
  ): DeclaredUser[] {
    const native = Buffer.from(path, "latin1").toString("utf8");
    const found = isAbsolute(native) ? native : join(dir, native);
    try {
      return this.#usersIn(found, files.read(found));
    } catch (cause) {
      this.readFailure = cause;
      this.problems.push(
        `${place}: cannot read the aclfile '${found}', so its users and permissions are unknown: ${messageOf(cause)}`,
      );
      return [];
    }
  }

  /** Redis reads these lines without regard to quotes, and knows no comments. */
  #usersIn(path: string, text: string): DeclaredUser[] {
    return text
      .replace(/^\xef\xbb\xbf/, "")
      .split("\n")
      .flatMap((line, index) => {
        const [word, name = "", ...rules] = line.replace(/^[ \t\r]+|[ \t\r]+$/g, "").split(" ");
        const place = `${path}, line ${index + 1}`;
        if (word === "") return [];
        if (word === "user" && name !== "") return [{ place, name, rules }];
        this.problems.push(`${place}: each line must begin with 'user' and a name`);
        return [];
      });
  }
}
