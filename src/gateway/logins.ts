// The users of a gateway's clients. A server checks each password, and the gateway keeps the ticket that it gets for it
// (service/proven-users.ts). It knows only `default` and the users that have logged in through it.

import type { Config } from "../config/config.ts";
import { defaultUserName } from "../engine/permissions/user.ts";
import type { Login } from "../engine/ports/client-port.ts";
import { textsIn } from "../engine/slots/encoded-replies.ts";
import { Definitions } from "../keyspace/definitions.ts";
import { errors } from "../resp/errors.ts";
import type { ClusterLinks } from "./cluster-links.ts";
import type { UserView } from "./protocol.ts";

export interface LoginsOptions {
  readonly config: Config;
  readonly links: Pick<ClusterLinks, "homeLink" | "openLinks" | "requests">;
  /** The users have changed. The clients of `revoked` have lost their login. */
  readonly changed: (definitions: Definitions, revoked: readonly string[]) => void;
}

type Attempt = Pick<Login, "password" | "user">;

/** One for each gateway. */
export class Logins {
  readonly #options: LoginsOptions;
  readonly #definitions = new Definitions();
  /** By user. */
  readonly #tickets = new Map<string, string>();
  /** The users of the newest view, which a login's reply follows. */
  #views: readonly UserView[] = [];
  /** Set while the command that has presented it runs. */
  #verified: Attempt | null = null;

  constructor(options: LoginsOptions) {
    this.#options = options;
  }

  /** As `AccessOptions.isVerified`. */
  readonly isVerified = ({ password, user }: Login): boolean =>
    this.#verified?.user === user && this.#verified.password === password;

  /** Has the home's leader check the password. `done` runs with `isVerified` set accordingly, or gets an error reply. */
  verify(attempt: Attempt, done: (error: string | null) => void): () => void {
    const { config, links } = this.#options;
    const args = ["login", attempt.user, attempt.password];
    return links.requests.askLeader(
      { link: links.homeLink, args, waitMs: config.get("leader-wait-timeout") },
      ({ kind, reply }) => {
        if (kind !== "done") return done(errors.clusterDown);
        const [ticket] = textsIn(reply);
        if (ticket !== undefined && this.#tickets.get(attempt.user) !== ticket) {
          this.#present(attempt.user, ticket);
          this.follow(this.#views);
        }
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

  /** Takes the users in a view of the home's leader. */
  follow(views: readonly UserView[]): void {
    const revoked: string[] = [];
    this.#views = views;
    for (const { name, presented, text, ticket } of views) {
      const held = this.#tickets.get(name);
      const isDefault = name === defaultUserName;
      // It says nothing of a ticket that the link had not got yet.
      const isAboutHeld = presented === (held ?? "") || ticket === held;
      if (!isAboutHeld && !(isDefault && (held === undefined || ticket !== ""))) continue;
      if (ticket === "" && this.#tickets.delete(name)) revoked.push(name);
      if (ticket !== "" && ticket !== held) this.#present(name, ticket);
      if (text === "") this.#definitions.delete("user", name);
      else if (text !== this.#definitions.get("user", name)) this.#definitions.set("user", name, text);
    }
    this.#options.changed(this.#definitions, revoked);
  }

  #present(name: string, ticket: string): void {
    const { links } = this.#options;
    this.#tickets.set(name, ticket);
    for (const link of links.openLinks) links.requests.tell(link, ["ticket", name, ticket]);
  }
}
