// Tickets, by which a gateway proves to every node that one of its clients has logged in. A gateway gets no password hashes, so a ticket
// has a MAC for each credential that its clients have given: of the user's name, its creation and that credential, under each of the
// node's secrets. So nodes take each other's tickets while a token is introduced or replaced. A ticket is valid as long as a login with one of its credentials would succeed.
//
// Builds below feature level 18 know only unbound tickets, which name no credential and are valid until their user is deleted. Those are
// issued while any shard may have such a node.

import { bytesOf } from "../../base/byte-strings.ts";
import type { Clock } from "../../base/clock.ts";
import { rulesAt } from "../../base/level-rules.ts";
import type { Config } from "../../config/config.ts";
import { clusterTokensIn, derived } from "../../config/tokens.ts";
import { includesHash, isPasswordHash, passwordHash } from "../../engine/permissions/password.ts";
import type { User } from "../../engine/permissions/user.ts";
import type { ClusterMember } from "../../node/member/cluster-member.ts";
import { levelOfShard } from "../../shard-state/remote-levels.ts";

/** The hash of a password, or `nopass`. */
export type Credential = string;

const noPassword: Credential = "nopass";
const macLength = 32;
/** A ticket has the newest of its user's credentials. */
const credentialsMax = 4;
/** Two tokens and the password. */
const keysMax = 3;
export const ticketLengthMax = macLength * credentialsMax * keysMax;
/** Unbound tickets are still exchanged for so long after the level has risen: a gateway may have had no link at that moment. */
const exchangeMs = 60_000;

/** The credentials with which the user can log in now, the oldest first. */
export function credentialsOf({ isEnabled, needsNoPassword, passwords }: User): readonly Credential[] {
  if (!isEnabled) return [];
  return needsNoPassword ? [noPassword] : [...passwords];
}

/** The credential of a password that the user takes. */
export function credentialOf(user: User, password: string): Credential {
  return user.needsNoPassword ? noPassword : passwordHash(password);
}

/** One for each node. */
export class Tickets {
  /** Rises when the same credentials get another ticket. */
  revision = 0;
  /** Whether tickets name their credentials. */
  areBound = true;
  /** The cluster-password first. A node without any secret has the one key "". */
  #keys: readonly string[];
  readonly #clock: Clock;
  /** On the monotonic clock. */
  #exchangesUntilMs = -Infinity;

  constructor(config: Config, clock: Clock) {
    this.#keys = keysOf(config);
    this.#clock = clock;
    for (const name of ["cluster-password", "cluster-token"] as const)
      config.onChange(name, () => {
        this.#keys = keysOf(config);
        this.revision++;
      });
  }

  /** Follows the feature levels. O(shards). */
  follow(member: ClusterMember): void {
    const areBound = knowsBoundTickets(member) ?? this.areBound;
    if (areBound === this.areBound) return;
    this.areBound = areBound;
    this.#exchangesUntilMs = this.#clock.monotonicMs() + exchangeMs;
    this.revision++;
  }

  issue(user: User, credentials: readonly Credential[]): string {
    if (!this.areBound) return unboundTicketOf(user, this.#keys[0]!);
    return credentials
      .slice(-credentialsMax)
      .flatMap((credential) => this.#macsOf(user, credential))
      .join("");
  }

  /** The user's current credentials that the ticket proves. O(the user's passwords). */
  credentialsIn(user: User, ticket: string): readonly Credential[] {
    const macs = ticket.match(macPattern) ?? [];
    if (macs.length === 0) return [];
    return credentialsOf(user).filter((credential) =>
      this.#macsOf(user, credential).some((mac) => includesHash(macs, mac)),
    );
  }

  /** Whether the ticket is the user's unbound one, and such tickets still count. */
  takesUnbound(user: User, ticket: string): boolean {
    if (this.areBound && this.#clock.monotonicMs() >= this.#exchangesUntilMs) return false;
    if (!isPasswordHash(ticket)) return false;
    const hasSecret = this.#keys[0] !== "" || user.passwords.size > 0;
    return hasSecret
      ? includesHash(
          this.#keys.map((key) => unboundTicketOf(user, key)),
          ticket,
        )
      : user.isEnabled && user.needsNoPassword;
  }

  /** With the key "", the credential is the only secret that all nodes have. */
  #macsOf({ creation, name }: User, credential: Credential): readonly string[] {
    return this.#keys.map((key) => macOf(key, `${name} ${creation} ${credential}`).slice(0, macLength));
  }
}

function keysOf(config: Config): readonly string[] {
  const ofTokens = clusterTokensIn(config.get("cluster-token")).map((token) =>
    derived(token, "tickets", 32).toString("hex"),
  );
  const password = config.get("cluster-password");
  return password === "" && ofTokens.length > 0 ? ofTokens : [password, ...ofTokens];
}

function unboundTicketOf({ creation, name, passwords }: User, key: string): string {
  return macOf(key || [...passwords].join(), `${name} ${creation}`);
}

const macPattern = new RegExp(`[0-9a-f]{${macLength}}`, "g");

function macOf(key: string, text: string): string {
  return new Bun.CryptoHasher("sha256", bytesOf(`ticket ${key}`)).update(text, "latin1").digest("hex");
}

/**
 * Whether all shards do; null if the member cannot tell yet. Levels of the past do not count: those from before it has joined, and those in
 * the entries that it applies after a start.
 */
function knowsBoundTickets(member: ClusterMember): boolean | null {
  if (!member.rules.bindsTickets) return member.memberOf(member.id) === undefined ? null : false;
  if (!member.hasCurrentLeader) return null;
  const { keyspace } = member.replica.stateMachine;
  for (const id of keyspace.shard?.remoteShards.keys() ?? []) {
    const level = levelOfShard(keyspace, id);
    if (level > 0 && !rulesAt(level).bindsTickets) return false;
  }
  return true;
}
