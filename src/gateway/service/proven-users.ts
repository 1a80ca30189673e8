// The users whose logins a gateway has proven on one link. A gateway gets no password hashes. For a correct password it gets a ticket, which
// it presents to every node: a MAC of the user's name and creation under the cluster's password. So a login survives failovers and changes of
// the user's password, as a connection to Redis does, and ends when the user is deleted.

import { bytesOf } from "../../base/byte-strings.ts";
import type { Config } from "../../config/config.ts";
import { includesHash, isPasswordHash } from "../../engine/permissions/password.ts";
import { defaultUserName, type User, userNameProblem } from "../../engine/permissions/user.ts";
import type { AccessControl } from "../../server/client/access-control.ts";
import type { UserView } from "../protocol.ts";

/** Above any number of users that the clients of one gateway have. */
const ticketsMax = 100_000;

interface Proof {
  readonly presented: string;
  /** `User.creation` when the ticket was found valid; null before that. */
  creation: string | null;
}

/** One for each link. */
export class ProvenUsers {
  /** Rises when `views` may have changed. */
  revision = 0;
  readonly #access: Pick<AccessControl, "passwordRequired" | "user">;
  readonly #config: Config;
  readonly #proofs = new Map<string, Proof>();
  /** The result of `user` for the last name, because the check runs for every command. */
  #last: { readonly name: string; readonly user: User | null } | null = null;

  constructor(access: Pick<AccessControl, "passwordRequired" | "user">, config: Config) {
    this.#access = access;
    this.#config = config;
  }

  /** The users of this node have changed. */
  changed(): void {
    this.#last = null;
    this.revision++;
  }

  /** Returns the ticket; null for a wrong password. */
  logIn(name: string, password: string): string | null {
    const user = this.#access.user(name);
    if (user?.takesPassword(password) !== true) return null;
    const presented = this.#ticketOf(user);
    this.#proofs.set(name, { presented, creation: user.creation });
    this.changed();
    return presented;
  }

  /** A ticket is checked when it is used, because this node may not know its user yet. */
  present(name: string, ticket: string): void {
    if (this.#proofs.size >= ticketsMax || userNameProblem(name) !== null || ticket.length > 128) return;
    const known = this.#proofs.get(name);
    if (known?.presented === ticket) return;
    // The gateway presents the tickets of the leader, which differ from this node's while cluster-password is being changed.
    this.#proofs.set(name, { presented: ticket, creation: known?.creation ?? null });
    this.changed();
  }

  /** Null unless the gateway may act as that user. */
  user(name: string): User | null {
    if (this.#last?.name !== name) this.#last = { name, user: this.#check(name) };
    return this.#last.user;
  }

  /** All users that the gateway may act as. */
  get all(): readonly User[] {
    return this.#names.flatMap((name) => this.#check(name) ?? []);
  }

  get views(): readonly UserView[] {
    return this.#names.map((name) => {
      const proven = this.#check(name);
      const shown = proven ?? (name === defaultUserName ? this.#access.user(name) : undefined);
      return {
        name,
        presented: this.#proofs.get(name)?.presented ?? "",
        ticket: proven === null ? "" : this.#ticketOf(proven),
        text: shown?.keptText.replace(/^[^\n]*/, (words) => words.replace(/ #\w+/g, "")) ?? "",
      };
    });
  }

  get #names(): readonly string[] {
    return [...new Set([defaultUserName, ...this.#proofs.keys()])];
  }

  #check(name: string): User | null {
    const user = this.#access.user(name);
    if (user === undefined) return null;
    const proof = this.#proofs.get(name);
    if (name === defaultUserName && !this.#access.passwordRequired) {
      // Connections that needed no password stay logged in when one is set.
      this.#proofs.set(name, { presented: proof?.presented ?? "", creation: user.creation });
      return user;
    }
    if (proof === undefined) return null;
    if (proof.creation !== user.creation && !this.#isValid(user, proof.presented)) return null;
    proof.creation = user.creation;
    return user;
  }

  #isValid(user: User, ticket: string): boolean {
    const hasSecret = this.#config.get("cluster-password") !== "" || user.passwords.size > 0;
    if (!hasSecret) return user.isEnabled && user.needsNoPassword;
    return isPasswordHash(ticket) && includesHash([this.#ticketOf(user)], ticket);
  }

  /** Without a cluster-password, the user's passwords are the only secret that all nodes have. */
  #ticketOf({ creation, name, passwords }: User): string {
    const key = this.#config.get("cluster-password") || [...passwords].join();
    return new Bun.CryptoHasher("sha256", bytesOf(`ticket ${key}`))
      .update(`${name} ${creation}`, "latin1")
      .digest("hex");
  }
}
