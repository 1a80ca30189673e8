// The users as the clients of gateways have them: `default` has the `requirepass` of most voters, whatever this node's own is.

import { defaultUserName, type User } from "../../engine/permissions/user.ts";
import { noPassword } from "../../node/agreement/voter-passwords.ts";
import type { ClusterMember } from "../../node/member/cluster-member.ts";
import type { AccessControl } from "../../server/client/access-control.ts";

/** One for each node. */
export class GatewayUsers {
  readonly #access: AccessControl;
  /** What `#default` was made of. */
  #own: User | undefined;
  #hashes: readonly string[] | null = null;
  #default: User | undefined;

  constructor(access: AccessControl) {
    this.#access = access;
  }

  /** `follow` must have been called since the users changed. */
  user(name: string): User | undefined {
    return name === defaultUserName ? this.#default : this.#access.user(name);
  }

  /** Tells the other members this node's password, and takes theirs. Returns whether any user may have changed: the node makes its `default` again then. Cheap. */
  follow(member: ClusterMember | null): boolean {
    const access = this.#access;
    member?.reports.tellPassword(access.nodePassword ?? noPassword);
    const own = access.user(defaultUserName);
    const hashes = member?.reports.passwords.among(member.members) ?? null;
    if (own === this.#own && hashes === this.#hashes) return false;
    this.#own = own;
    this.#hashes = hashes;
    this.#default = hashes === null ? own : access.defaultWith(hashes);
    return true;
  }
}
