// The users of a gateway's clients. A server checks each password, and the gateway keeps the ticket that it gets for it
// (service/proven-users.ts). It knows only `default` and the users that have logged in through it. It keeps a stale ticket only for the
// clients that are logged in.

import type { Clock } from "../base/clock.ts";
import type { Config } from "../config/config.ts";
import { defaultUserName } from "../engine/permissions/user.ts";
import type { Login } from "../engine/ports/client-port.ts";
import { textsIn } from "../engine/slots/encoded-replies.ts";
import type { Confirm } from "../forwarding/confirmation.ts";
import { Definitions } from "../keyspace/definitions.ts";
import type { LogIndex } from "../raft/types.ts";
import type { ClusterLinks } from "./cluster-links.ts";
import type { MemberView, UserView } from "./protocol.ts";

export interface LoginsOptions {
  readonly clock: Clock;
  readonly config: Config;
  /** The error reply when no leader has answered in time. */
  readonly waitRefusal: () => string;
  /** The users of the clients that are logged in. */
  readonly usersInUse: () => Iterable<string>;
  readonly links: Pick<ClusterLinks, "confirm" | "homeLink" | "openLinks" | "requests">;
  /** The users have changed. The clients of `revoked` have lost their login. */
  readonly changed: (definitions: Definitions, revoked: readonly string[]) => void;
}

type Attempt = Pick<Login, "password" | "user">;

/** A stale ticket is dropped when two checks in a row find no client, so that the commands of a client that has just left can end. */
const staleCheckMs = 1000;

/** One for each gateway. */
export class Logins {
  readonly #options: LoginsOptions;
  readonly #definitions = new Definitions();
  /** By user. */
  readonly #tickets = new Map<string, string>();
  /** The users whose tickets are stale, and whether each had no client at the last check. */
  readonly #stale = new Map<string, boolean>();
  #checkAtMs = 0;
  /** The view that has arrived last, which a login's reply follows. */
  #view: MemberView | null = null;
  /** By user, the index of the view from which the gateway has it. */
  readonly #indexes = new Map<string, LogIndex>();
  /** Set while the command that has presented it runs. */
  #verified: Attempt | null = null;

  constructor(options: LoginsOptions) {
    this.#options = options;
  }

  /** As `AccessOptions.isVerified`. */
  readonly isVerified = ({ password, user }: Login): boolean =>
    this.#verified?.user === user && this.#verified.password === password;

  /** Has the home's leader check the password. `done` runs with `isVerified` set accordingly, or gets an error reply. */
  verify(attempt: Attempt, done: (error: string | null) => void): void {
    this.#ask(attempt, done, this.#options.links.confirm);
  }

  #ask(attempt: Attempt, done: (error: string | null) => void, confirm?: Confirm): void {
    const { config, links } = this.#options;
    const args = ["login", attempt.user, attempt.password, this.#tickets.get(attempt.user) ?? ""];
    let view = this.#view;
    let askedLink = 0;
    const link = (): number => (askedLink = links.homeLink());
    const arrived = (): void => void (view = this.#view);
    links.requests.askLeader(
      { link, args, waitMs: config.get("leader-wait-timeout"), confirm, arrived },
      ({ kind, reply }) => {
        if (kind !== "done") return done(this.#options.waitRefusal());
        // A view has passed the reply while that waited for its confirmation, so the user may be another one by now.
        // And the views of a former home are ignored, so the gateway may not know the user.
        if (view !== this.#view || askedLink !== links.homeLink()) return this.#ask(attempt, done);
        const [ticket] = textsIn(reply);
        if (ticket !== undefined && this.#tickets.get(attempt.user) !== ticket) {
          this.#present(attempt.user, ticket);
          if (view !== null) this.follow(view);
        }
        if (ticket !== undefined) this.#stale.delete(attempt.user);
        this.#verified = ticket === undefined ? null : attempt;
        done(null);
        this.#verified = null;
      },
    );
  }

  /** A link has opened. */
  presentAll(link: number): void {
    for (const [name, ticket] of this.#tickets)
      this.#options.links.requests.tell(link, ["ticket", name, ticket]);
  }

  /**
   * Takes the users in a view of the home's leader. A link tells each change only once, so a view counts even if a later one has arrived
   * on another link, except for the users that the later view has named.
   */
  follow(view: MemberView): void {
    const revoked: string[] = [];
    const { index } = view.state!;
    if (view.shardId !== this.#view?.shardId) this.#indexes.clear();
    this.#view = view;
    for (const { isStale = false, name, presented, text, ticket } of view.users ?? []) {
      if (index < (this.#indexes.get(name) ?? 0)) continue;
      const held = this.#tickets.get(name);
      // A view says nothing of a ticket that the link had not got yet. That of an open `default` needs no login.
      const isAboutHeld = presented === (held ?? "") || ticket === held;
      const isOffered = name === defaultUserName && (held === undefined || (ticket !== "" && !isStale));
      if (!isAboutHeld && !isOffered) continue;
      if (text !== "") this.#indexes.set(name, index);
      if (ticket === "" && this.#drop(name)) revoked.push(name);
      if (ticket !== "" && ticket !== held && (held !== undefined || !isStale)) this.#present(name, ticket);
      if (isStale && held !== undefined) this.#stale.set(name, this.#stale.get(name) ?? false);
      else this.#stale.delete(name);
      if (text === "") this.#definitions.delete("user", name);
      else if (text !== this.#definitions.get("user", name)) this.#definitions.set("user", name, text);
    }
    this.#options.changed(this.#definitions, revoked);
  }

  /** Takes the users in a view of another shard's leader. That may lack a user for a moment, but never takes a stale ticket later. */
  followOtherShard(views: readonly UserView[]): void {
    const isRefused = ({ name, presented, ticket }: UserView): boolean =>
      ticket === "" && this.#stale.has(name) && presented === this.#tickets.get(name);
    this.#revoke(views.filter(isRefused).map(({ name }) => name));
  }

  /** Drops the stale tickets that no client needs. To be called periodically. */
  poll(): void {
    const { clock, usersInUse } = this.#options;
    if (this.#stale.size === 0 || clock.monotonicMs() < this.#checkAtMs) return;
    this.#checkAtMs = clock.monotonicMs() + staleCheckMs;
    const used = new Set(usersInUse());
    const unused = [...this.#stale].filter(([name, wasUnused]) => wasUnused && !used.has(name));
    for (const name of this.#stale.keys()) this.#stale.set(name, !used.has(name));
    this.#revoke(unused.map(([name]) => name));
  }

  #revoke(names: readonly string[]): void {
    if (names.length === 0) return;
    for (const name of names) {
      this.#drop(name);
      if (name !== defaultUserName) this.#definitions.delete("user", name);
    }
    this.#options.changed(this.#definitions, names);
  }

  #present(name: string, ticket: string): void {
    this.#tickets.set(name, ticket);
    this.#stale.delete(name);
    this.#tellAll(["ticket", name, ticket]);
  }

  /** False if the gateway has no ticket of that user. */
  #drop(name: string): boolean {
    if (name !== defaultUserName) this.#indexes.delete(name);
    if (!this.#tickets.delete(name)) return false;
    this.#stale.delete(name);
    this.#tellAll(["logout", name]);
    return true;
  }

  #tellAll(args: readonly string[]): void {
    const { links } = this.#options;
    for (const link of links.openLinks) links.requests.tell(link, args);
  }
}
