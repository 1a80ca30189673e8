// The users whose logins a gateway has proven on one link, by a password or by a ticket (tickets.ts).
//
// As a connection to Redis does, a proven login outlasts the removal of its password and `off`. It is then *stale*: its ticket proves nothing
// on another link, and it ends on this one after `staleMsMax`, because a node cannot tell the gateway's old clients from new ones. Only a
// login that was valid while this node had the newest users can become stale, and every login ends with the deletion of its user.

import type { Clock } from "../../base/clock.ts";
import { defaultUserName, type User, userNameProblem } from "../../engine/permissions/user.ts";
import { findUser, userNameOf } from "../../engine/permissions/user-id.ts";
import type { AccessControl } from "../../server/client/access-control.ts";
import type { UserView } from "../protocol.ts";
import { type Credential, credentialOf, credentialsOf, ticketLengthMax, type Tickets } from "./tickets.ts";

export interface ProvenUsersOptions {
  readonly access: Pick<AccessControl, "user">;
  readonly clock: Clock;
  readonly tickets: Tickets;
  /** Calls `done`, perhaps at once, with whether this node has applied all that was acknowledged before. */
  readonly catchUp: (done: (hasCaughtUp: boolean) => void) => void;
  /** A password or a ticket was not valid for this user. */
  readonly refused: (name: string) => void;
}

/** How long a login lasts without a valid credential. A ticket that has proven nothing is kept for as long: its user may still arrive. */
const staleMsMax = 60 * 60_000;
/** For so long after its last user, a gateway may still clean up after that user's commands. */
const cleanUpMs = 60_000;
/** Of the tickets that prove nothing. */
const unprovenCountMax = 10_000;

class Proof {
  readonly name: string;
  presented = "";
  /** `presented` has not been valid yet, and may belong to a user that this node does not know yet. */
  isPending = false;
  /** The user at the last check. */
  checked: User | undefined = undefined;
  /** `User.creation` of the login; null without one. */
  creation: string | null = null;
  /** Those that were valid last. */
  credentials: readonly Credential[] = [];
  /** The login was valid by the newest users. */
  isConfirmed = false;

  constructor(name: string) {
    this.name = name;
  }
}

/** One for each link. */
export class ProvenUsers {
  /** Rises when `all` has changed. */
  revision = 0;
  /** Rises when one of `all` has gone or changed. */
  lossRevision = 0;
  readonly #options: ProvenUsersOptions;
  readonly #proofs = new Map<string, Proof>();
  /** Those that the gateway may act as. */
  readonly #users = new Map<string, User>();
  /** The proofs without a valid credential, and when they end on the monotonic clock, the earliest first. */
  readonly #ending = new Map<Proof, number>();
  /** What the gateway has yet to be told: the proofs that have changed, and the tickets of those that have ended, by user. */
  readonly #changed = new Set<Proof>();
  readonly #ended = new Map<string, string>();
  /** The users whose proven logins have ended, until the gateway has dropped their tickets. */
  readonly #unreleased = new Set<string>();
  #unconfirmed = new Set<Proof>();
  #isConfirming = false;
  #lastLossMs = -Infinity;

  constructor(options: ProvenUsersOptions) {
    this.#options = options;
    this.#check(this.#proofOf(defaultUserName));
  }

  /** Null unless the gateway may act as that user. */
  user(id: string): User | null {
    return findUser(id, this.#users) ?? null;
  }

  /** Whether the gateway may have clients of that user. It may not know yet that the user has been deleted. */
  mayHaveClients(id: string): boolean {
    if (this.user(id) !== null) return true;
    const name = userNameOf(id);
    const isDeleted = findUser(id, { get: () => this.#options.access.user(name) }) === undefined;
    return isDeleted && (this.#proofs.has(name) || this.#unreleased.has(name));
  }

  /** Whether the gateway may act as a user that `isWanted`. */
  some(isWanted: (user: User) => boolean): boolean {
    return this.#users.values().some(isWanted);
  }

  /** The gateway may act as some user, or could do so a moment ago. */
  get hasRecentUser(): boolean {
    return this.#users.size > 0 || this.#options.clock.monotonicMs() - this.#lastLossMs < cleanUpMs;
  }

  /** Logins that were proven and have ended do not count, because the gateway has not made them up. */
  get isOverLimit(): boolean {
    const endedCount = Math.max(0, this.#ended.size - this.#unreleased.size);
    return this.#proofs.size - this.#users.size + endedCount > unprovenCountMax;
  }

  /** Returns the ticket; null for a wrong password. This node must have the newest users. `held` is the gateway's ticket for that user. */
  logIn(name: string, password: string, held: string): string | null {
    const { access, refused, tickets } = this.#options;
    const user = access.user(name);
    if (user?.takesPassword(password) !== true) {
      refused(name);
      return null;
    }
    const proof = this.#proofOf(name);
    const credential = credentialOf(user, password);
    if (!proof.isConfirmed || this.#ending.has(proof) || !proof.credentials.includes(credential)) {
      proof.creation = user.creation;
      proof.credentials = [...proof.credentials, credential];
      proof.isConfirmed = true;
      this.#check(proof);
    }
    const ticket = tickets.issue(user, proof.credentials);
    if (ticket !== held) this.#changed.add(proof);
    return ticket;
  }

  /** `poll` is to follow. */
  present(name: string, ticket: string): void {
    if (userNameProblem(name) !== null || ticket === "" || ticket.length > ticketLengthMax) return;
    const proof = this.#proofOf(name);
    if (proof.presented === ticket) return;
    proof.presented = ticket;
    proof.isPending = true;
    this.#check(proof);
    if (!proof.isConfirmed) this.#unconfirmed.add(proof);
  }

  /** The gateway has dropped its ticket. */
  logOut(name: string): void {
    const proof = this.#proofs.get(name);
    if (proof !== undefined) this.#end(proof, "");
    this.#ended.delete(name);
    this.#unreleased.delete(name);
  }

  /** The users of this node have changed. It compares one reference for each unchanged user. */
  followUsers(): void {
    for (const proof of this.#proofs.values()) {
      const { checked, name } = proof;
      const user = this.#options.access.user(name);
      proof.checked = user;
      // A node builds its `default` again at every change.
      if (user !== checked && user?.keptText !== checked?.keptText) this.#check(proof);
    }
  }

  /** `Tickets.revision` has risen. */
  followTickets(): void {
    for (const proof of this.#proofs.values()) this.#check(proof);
  }

  /** Ends stale logins and confirms new ones. To be called periodically. */
  poll(): void {
    const { catchUp, clock } = this.#options;
    for (const [proof, endsMs] of this.#ending) {
      if (endsMs > clock.monotonicMs()) break;
      this.#end(proof, proof.presented);
    }
    if (this.#isConfirming || this.#unconfirmed.size === 0) return;
    const proofs = this.#unconfirmed;
    this.#unconfirmed = new Set();
    this.#isConfirming = true;
    catchUp((hasCaughtUp) => {
      this.#isConfirming = false;
      for (const proof of proofs) {
        if (this.#proofs.get(proof.name) !== proof) continue;
        if (!hasCaughtUp) this.#unconfirmed.add(proof);
        else if (this.#users.has(proof.name)) proof.isConfirmed = true;
        else this.#options.refused(proof.name);
      }
    });
  }

  /** `takeViews` has something to tell. */
  get hasChanges(): boolean {
    return this.#changed.size + this.#ended.size > 0;
  }

  /** The users that have changed since the last call, or all. */
  takeViews(wantsAll: boolean): readonly UserView[] {
    const ended = Array.from(this.#ended, ([name, presented]) => ({ name, presented, ticket: "", text: "" }));
    const others = Array.from(wantsAll ? this.#proofs.values() : this.#changed, (proof) =>
      this.#viewOf(proof),
    );
    this.#ended.clear();
    this.#changed.clear();
    return [...ended, ...others];
  }

  #viewOf(proof: Proof): UserView {
    const { checked, credentials, name, presented } = proof;
    const proven = this.#users.get(name);
    const shown = name === defaultUserName ? checked : proven;
    return {
      name,
      presented,
      ticket: proven === undefined ? "" : this.#options.tickets.issue(proven, credentials),
      text: shown?.keptText.replace(/^[^\n]*/, (words) => words.replace(/ #\w+/g, "")) ?? "",
      ...(proven !== undefined && this.#ending.has(proof) && { isStale: true }),
    };
  }

  #proofOf(name: string): Proof {
    const proof = this.#proofs.get(name) ?? new Proof(name);
    this.#proofs.set(name, proof);
    this.#ended.delete(name);
    this.#unreleased.delete(name);
    return proof;
  }

  /** Decides by the current user whether the proof is valid, stale or worth nothing. */
  #check(proof: Proof): void {
    const { access, clock } = this.#options;
    const user = access.user(proof.name);
    if (proof.creation !== null && proof.creation !== user?.creation) {
      if (!proof.isPending) return this.#end(proof, proof.presented);
      proof.isConfirmed = false;
      proof.credentials = [];
    }
    const valid = user === undefined ? null : this.#validCredentials(proof, user);
    const proven = valid !== null || proof.isConfirmed ? user : undefined;
    proof.checked = user;
    proof.creation = proven?.creation ?? null;
    proof.credentials = valid ?? (proven === undefined ? [] : proof.credentials);
    if (valid !== null) this.#ending.delete(proof);
    else if (!this.#ending.has(proof) && (proof.isConfirmed || proof.presented !== ""))
      this.#ending.set(proof, clock.monotonicMs() + staleMsMax);
    if (valid !== null && !proof.isConfirmed && proof.presented !== "") this.#unconfirmed.add(proof);
    this.#changed.add(proof);
    this.#setUser(proof.name, proven);
  }

  /** Null if the gateway could not log in now with what it has proven. */
  #validCredentials(proof: Proof, user: User): readonly Credential[] | null {
    const { tickets } = this.#options;
    const current = credentialsOf(user);
    const shown = tickets.credentialsIn(user, proof.presented);
    const isUnbound = proof.isPending && shown.length === 0 && tickets.takesUnbound(user, proof.presented);
    if (shown.length > 0 || isUnbound) proof.isPending = false;
    const takesAny = user.needsNoPassword && (proof.isConfirmed || user.name === defaultUserName);
    const valid = current.filter(
      (each) => takesAny || shown.includes(each) || proof.credentials.includes(each),
    );
    if (valid.length > 0) return valid;
    // An unbound ticket counts as one for the oldest password, which is the first to be removed.
    const isLoggedIn = proof.creation === user.creation && proof.presented !== "";
    return isUnbound || (isLoggedIn && !tickets.areBound) ? current.slice(0, 1) : null;
  }

  /** The gateway is told that `presented` is not valid. */
  #end(proof: Proof, presented: string): void {
    const { name } = proof;
    for (const each of [this.#ending, this.#changed, this.#unconfirmed]) each.delete(proof);
    this.#proofs.delete(name);
    if (name === defaultUserName) return this.#check(Object.assign(this.#proofOf(name), { presented }));
    this.#ended.set(name, presented);
    if (this.#users.has(name)) this.#unreleased.add(name);
    this.#setUser(name, undefined);
  }

  #setUser(name: string, user: User | undefined): void {
    const before = this.#users.get(name);
    if (user === before) return;
    if (user === undefined) this.#users.delete(name);
    else this.#users.set(name, user);
    this.revision++;
    if (before === undefined) return;
    this.lossRevision++;
    this.#lastLossMs = this.#options.clock.monotonicMs();
  }
}
