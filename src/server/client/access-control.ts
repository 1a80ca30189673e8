// Who may do what on this node. Users are replicated (engine/permissions/users.ts); what a node adds of its own is
//
//   requirepass                     a password of the user `default`, until ACL SETUSER or CONFIG SET replaces its passwords
//   cluster-user, cluster-password  whoever knows both may do what nodes ask of each other, whatever the users are: a node that has
//                                   none yet, or old ones, must be reached to get the new ones. Nodes have these options in common.
//   cluster-token                   whoever proves it may do everything, whatever the users are
//
// and the log of what was refused here.

import type { GivenArguments } from "../../base/argument-views.ts";
import { rulesAt } from "../../base/level-rules.ts";
import type { Logger } from "../../base/logger.ts";
import { tokenIdsOf } from "../../config/link-security.ts";
import { type DeniedAttempt, DenialLog } from "../../engine/permissions/denial-log.ts";
import { passwordHash } from "../../engine/permissions/password.ts";
import { type Denial, denialFor } from "../../engine/permissions/permission.ts";
import { defaultUserName, tokenUserName, User } from "../../engine/permissions/user.ts";
import { usersOf } from "../../engine/permissions/users.ts";
import type { ClientPort, Login } from "../../engine/ports/client-port.ts";
import type { ClusterPort } from "../../engine/ports/cluster-port.ts";
import type { AccessPort } from "../../engine/ports/server-port.ts";
import type { CommandTable, FoundCommand } from "../../engine/table.ts";
import { requiresToken } from "../../config/link-security.ts";
import type { Config } from "../../config/config.ts";
import { databaseCount } from "../../keyspace/database-count.ts";
import { Definitions } from "../../keyspace/definitions.ts";
import { levelOfAllShards } from "../../shard-state/remote-levels.ts";
import type { Statistics } from "../metrics/statistics.ts";
import { RefusedGateways } from "../metrics/refused-gateways.ts";
import type { UsersSource } from "./login-confirmation.ts";

export interface AccessOptions {
  readonly config: Config;
  readonly commands: CommandTable;
  readonly cluster: UsersSource & Pick<ClusterPort, "clusterId" | "keyspace">;
  readonly wallMs: () => number;
  readonly logger: Logger;
  readonly statistics: Statistics;
  /** On a gateway, whose users have no passwords: whether a server has just accepted the login. */
  readonly isVerified?: ((login: Login) => boolean) | undefined;
  /** As in `ServerOptions`. */
  readonly fillRandom?: ((bytes: Uint8Array) => void) | undefined;
  /** Users, or what the node adds to them, have changed: connections may have other rights now, or none. */
  readonly changed: () => void;
}

/** As whom a connection has logged in. */
export interface ClientIdentity {
  readonly user: string;
  /** With the user's password; else the rights of a node are all that it has. */
  readonly isUser: boolean;
  /** With cluster-user and cluster-password: it may do what nodes ask of each other. */
  readonly isNode: boolean;
}

/** A connection that has proven the token. */
export const tokenHolder: ClientIdentity = { user: tokenUserName, isUser: false, isNode: true };

/** A node that keeps trying is logged so often. */
const missingTokenLogMs = 10_000;

interface NotedDenial extends Pick<DeniedAttempt, "kind" | "object" | "user"> {
  /** By the state of the client when left out. */
  readonly context?: DeniedAttempt["context"] | undefined;
  readonly count?: number;
}

export class AccessControl implements AccessPort {
  readonly denials: DenialLog;
  readonly refusedGateways: RefusedGateways;
  readonly #options: AccessOptions;
  /** Hash of requirepass; null without one. */
  #nodePassword: string | null;
  /** requirepass counts although `default` has `nopass`: it was given to this node alone, and nobody has removed it since. */
  #isPasswordOwn = true;
  /** `default` has had `nopass` in users that this node has loaded or caught up with. */
  #wasOpenBefore = false;
  /** The definitions that connections go by, and their state then. */
  #definitions = new Definitions();
  #revision = 0;
  /** The user `default` as it is on this node. */
  #default: User;
  /** Whether other nodes could log in when that was looked at last. */
  #letNodesIn: boolean;
  #wasPasswordIgnored = false;
  #missingTokenLoggedMs = -Infinity;

  constructor(options: AccessOptions) {
    const { config } = options;
    this.#options = options;
    this.denials = new DenialLog(config.watch("acllog-max-len"));
    this.refusedGateways = new RefusedGateways(options.logger, options.wallMs);
    this.#nodePassword = hashOf(config.get("requirepass"));
    this.#default = this.#findDefault();
    this.#letNodesIn = this.#letsNodesIn;
    config.onChange("cluster-password", () => this.#lookAfterNodes());
    config.onChange("cluster-token", () => {
      this.#lookAfterNodes();
      options.changed();
    });
    config.onChange("requirepass", (password) => {
      this.#nodePassword = hashOf(password);
      // A password from the node's file counts as it would after a restart.
      const isReloaded = config.origin("requirepass").kind !== "set";
      this.#isPasswordOwn = isReloaded || options.cluster.clusterId === "";
      this.#wasOpenBefore ||=
        isReloaded && usersOf(this.#definitions, options.commands).get(defaultUserName)!.needsNoPassword;
      this.#default = this.#findDefault();
      this.#lookAfterNodes();
      if (isReloaded) this.#warnOfIgnoredPassword();
      options.changed();
    });
  }

  /**
   * Goes by the users among `definitions`, those of the state that is applied here, from now on. `isNew`: they were changed while this
   * node was serving. Only then does `nopass` remove its requirepass.
   */
  follow(definitions: Definitions, isNew = true): void {
    const revision = definitions.revision("user");
    if (definitions === this.#definitions && revision === this.#revision) return;
    this.#definitions = definitions;
    this.#revision = revision;
    if (usersOf(definitions, this.#options.commands).get(defaultUserName)!.needsNoPassword) {
      this.#wasOpenBefore ||= !isNew;
      this.#isPasswordOwn &&= this.#wasOpenBefore;
    }
    this.#default = this.#findDefault();
    this.#lookAfterNodes();
    this.#warnOfIgnoredPassword();
    this.#options.changed();
  }

  /** Warns when `default` does not need the password in this node's requirepass. */
  #warnOfIgnoredPassword(): void {
    const isIgnored = this.#isPasswordOwn && this.isGivenPasswordIgnored;
    if (isIgnored && !this.#wasPasswordIgnored) {
      this.#options.logger.warning(
        "This node's requirepass is ignored: CONFIG SET or ACL SETUSER has given the user `default` another password on all nodes. To change that, use CONFIG SET requirepass",
      );
    }
    this.#wasPasswordIgnored = isIgnored;
  }

  /** A password that was copied from the cluster is outdated by design when the cluster replaces it. */
  get isGivenPasswordIgnored(): boolean {
    return this.isNodePasswordIgnored && this.#options.config.origin("requirepass").kind !== "copied";
  }

  get isNodePasswordIgnored(): boolean {
    const { isEnabled, passwords } = this.#default;
    return this.#nodePassword !== null && isEnabled && !passwords.has(this.#nodePassword);
  }

  /** Warns when other nodes cannot log in any more: links that are open stay, so that it would show much later. */
  #lookAfterNodes(): void {
    const letNodesIn = this.#letsNodesIn;
    if (this.#letNodesIn && !letNodesIn) {
      this.#options.logger.warning(
        "Other nodes can no longer connect to this node: without a cluster-password they connect as the user `default`, which now " +
          "needs a password or has fewer permissions. Set the same cluster-password on every node",
      );
    }
    this.#letNodesIn = letNodesIn;
  }

  /** Whether other nodes can log in, if their cluster-user and cluster-password are those of this one. */
  get #letsNodesIn(): boolean {
    const { config } = this.#options;
    if (
      config.get("cluster-password") !== "" ||
      config.get("cluster-token") !== "" ||
      config.get("role") === "gateway"
    )
      return true;
    const call = ["raft.peer"];
    const found = this.#options.commands.lookup([...call, "", "", "", "", ""]);
    return (
      !this.passwordRequired && found.kind === "command" && denialFor(this.#default, found, call, 0) === null
    );
  }

  get passwordRequired(): boolean {
    return !this.#default.isEnabled || !this.#default.needsNoPassword;
  }

  /** Whether `default` needs a password on every node, whatever its requirepass is. */
  get hasReplicatedPassword(): boolean {
    const user = usersOf(this.#definitions, this.#options.commands).get(defaultUserName)!;
    return user.passwords.size > 0 || !(user.needsNoPassword || user.hasNodePassword);
  }

  get cluster(): UsersSource {
    return this.#options.cluster;
  }

  user(name: string): User | undefined {
    return name === defaultUserName
      ? this.#default
      : usersOf(this.#definitions, this.#options.commands).get(name);
  }

  /** An older build does not know the token's user. Its commands then have no user, as those of a node. O(shards). */
  get tokenUser(): string {
    const { keyspace } = this.#options.cluster;
    return keyspace !== null && rulesAt(levelOfAllShards(keyspace)).hasTokenUser ? tokenUserName : "";
  }

  get requiresToken(): boolean {
    return requiresToken(this.#options.config);
  }

  /** False for the id of a token that this node does not have, or no longer. */
  takesToken(id: string | undefined): boolean {
    return id === undefined || tokenIdsOf(this.#options.config).includes(id);
  }

  noteMissingToken(address: string): void {
    const { logger, wallMs } = this.#options;
    if (Math.abs(wallMs() - this.#missingTokenLoggedMs) < missingTokenLogMs) return;
    this.#missingTokenLoggedMs = wallMs();
    logger.warning(`Refused a node or a gateway at ${address}: it has no token`);
  }

  isDefined(name: string): boolean {
    return this.#definitions.get("user", name) !== undefined;
  }

  /** The first of these who may log in. */
  userAmong(names: readonly string[]): string | undefined {
    return names.find((name) => this.user(name)?.isEnabled === true);
  }

  get users(): readonly User[] {
    const { all } = usersOf(this.#definitions, this.#options.commands);
    return all.map((user) => (user.name === defaultUserName ? this.#default : user));
  }

  /** Who logs in so; null when that is nobody. */
  identify(login: Login): ClientIdentity | null {
    const { user, password } = login;
    const isUser = this.#options.isVerified?.(login) ?? this.user(user)?.takesPassword(password) === true;
    const isNode = this.isClusterLogin(user, password);
    return isUser || isNode ? { user, isUser, isNode } : null;
  }

  randomDigits(count: number): string {
    const bytes = Buffer.alloc(Math.ceil(count / 2));
    if (this.#options.fillRandom === undefined) crypto.getRandomValues(bytes);
    else this.#options.fillRandom(bytes);
    return bytes.toString("hex").slice(0, count);
  }

  /** Why the client may not run this command, or null. */
  denialFor(
    identity: ClientIdentity,
    found: FoundCommand,
    args: GivenArguments,
    dbIndex: number,
  ): Denial | null {
    const { user, isUser, isNode } = identity;
    if (identity === tokenHolder) return null;
    if (isNode && this.#isForNodes(user, found)) return null;
    // One that is not there may do nothing.
    return denialFor((isUser ? this.user(user) : undefined) ?? new User(user), found, args, dbIndex);
  }

  /** Whether a user of this name may run the command. Nothing is noted: nobody has tried. */
  allows(name: string, args: readonly string[], dbIndex = 0): boolean {
    const user = this.user(name);
    const found = this.#options.commands.lookup(args);
    return (
      user?.isEnabled === true && found.kind === "command" && denialFor(user, found, args, dbIndex) === null
    );
  }

  /** As `allows`, whichever database is selected. */
  allowsInSomeDatabase(name: string, args: readonly string[]): boolean {
    return Array.from({ length: databaseCount }).some((_, dbIndex) => this.allows(name, args, dbIndex));
  }

  /** Besides what nodes need it is the way back in when nobody is left who may define users. */
  #isForNodes(user: string, { command, fullName }: FoundCommand): boolean {
    return (
      command.isAllowedForNodes === true || (fullName.startsWith("acl|") && this.user(user) === undefined)
    );
  }

  /** Notes for ACL LOG that a client was refused something. */
  noteDenial(client: ClientPort, { kind, object, user, context, count = 1 }: NotedDenial): void {
    context ??= client.transaction.isOpen ? "multi" : "toplevel";
    this.recordDenial({ kind, object, user, context, client: client.describe() }, count);
  }

  /** As `noteDenial`, also for a gateway, which is no client. */
  recordDenial(attempt: DeniedAttempt, count = 1): void {
    const { statistics, wallMs } = this.#options;
    statistics.denied[attempt.kind] += count;
    this.denials.add(attempt, wallMs(), count);
  }

  /** The hash of requirepass; null without one, or if the cluster has removed or replaced it. */
  get nodePassword(): string | null {
    const hash = this.#nodePassword;
    return hash !== null && this.#default.passwords.has(hash) ? hash : null;
  }

  /** The user `default` on a node whose requirepass stands for these hashes. They count even if the user has `nopass`. */
  defaultWith(hashes: readonly string[]): User {
    const user = usersOf(this.#definitions, this.#options.commands).draft(defaultUserName);
    user.hasNodePassword ||= user.needsNoPassword;
    user.settleNodePasswords(hashes);
    return user;
  }

  #findDefault(): User {
    const { needsNoPassword } = usersOf(this.#definitions, this.#options.commands).get(defaultUserName)!;
    const isRemoved = needsNoPassword && !this.#isPasswordOwn;
    return this.defaultWith(this.#nodePassword === null || isRemoved ? [] : [this.#nodePassword]);
  }

  isClusterLogin(user: string, password: string): boolean {
    const { config } = this.#options;
    const known = config.get("cluster-password");
    // Digests have equal lengths, so neither the length nor the content shows in the time that this takes.
    return (
      known !== "" &&
      user === config.get("cluster-user") &&
      crypto.timingSafeEqual(digestOf(password), digestOf(known))
    );
  }
}

function hashOf(password: string): string | null {
  return password === "" ? null : passwordHash(password);
}

function digestOf(password: string): Uint8Array {
  return new Bun.CryptoHasher("sha256").update(password, "latin1").digest();
}
