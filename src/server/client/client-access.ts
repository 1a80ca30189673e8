// The user of a connection and its permissions. The user is the one that its certificate names, or else `default` until it logs in. While
// `default` needs a password, a connection that has not logged in may do nothing.

import { gatewayCommand } from "../../commands/raft/gateway.ts";
import { type GivenArguments, stringsOf } from "../../base/argument-views.ts";
import { type Denial, deniedObjectOf } from "../../engine/permissions/permission.ts";
import { defaultUserName } from "../../engine/permissions/user.ts";
import { userIdOf } from "../../engine/permissions/user-id.ts";
import type { Call } from "../../engine/call.ts";
import type { ReportedDenial } from "../../engine/call-report.ts";
import type { ClientAccessPort, Login } from "../../engine/ports/client-port.ts";
import type { FoundCommand } from "../../engine/table.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import { linkErrors } from "../../resp/link-errors.ts";
import { type AccessControl, type ClientIdentity, tokenHolder } from "./access-control.ts";
import type { Client } from "./client.ts";
import { LoginConfirmation } from "./login-confirmation.ts";

const newcomer: ClientIdentity = { user: defaultUserName, isUser: true, isNode: false };

/** What one connection may do; the server tells it when users have changed. */
export class ClientAccess implements ClientAccessPort {
  /** All its commands are allowed, so they need no check. */
  isUnrestricted = false;
  /** For the commands in so many bytes of its input, the node has just caught up with the leader. -1 at other times. */
  newestUsersBytes = -1;
  readonly #client: Client;
  readonly #access: AccessControl;
  readonly #confirmation: LoginConfirmation;
  #identity = newcomer;
  /** Of the identity's user, when it logged in. */
  #userId = defaultUserName;
  /** It has given a password, or none was needed when it came. */
  #hasLoggedIn = false;
  /** Of the last login, if that has failed. */
  #failedUser: string | null = null;

  constructor(client: Client, access: AccessControl) {
    this.#client = client;
    this.#access = access;
    this.#confirmation = new LoginConfirmation(access.cluster, () => {
      if (client.isClosed) return;
      this.confirmLogin();
      if (client.connection.isStalled) client.connection.resume();
    });
    this.reset();
  }

  get user(): string {
    return this.#identity === tokenHolder ? this.#access.tokenUser : this.#identity.user;
  }

  get userId(): string {
    return this.#identity === tokenHolder ? this.#access.tokenUser : this.#userId;
  }

  get isNode(): boolean {
    return this.#identity.isNode;
  }

  /** It has logged in with cluster-user and cluster-password, and not as an ACL user. */
  get isOnlyNode(): boolean {
    return this.#identity.isNode && !this.#identity.isUser;
  }

  noteMissingToken(): void {
    // With a gateway-token, it is the login that has failed.
    if (this.#client.encryption?.tokenId === undefined) this.#access.noteMissingToken(this.#client.address);
  }

  /** Its user has been deleted, or its login was found to be invalid. */
  get isRevoked(): boolean {
    return !this.#identity.isNode && !this.#identity.isUser;
  }

  get isLoggedIn(): boolean {
    return this.#hasLoggedIn || !this.#access.passwordRequired;
  }

  /** A refusal is not final yet: the client is resumed when its login is confirmed, or the leader has not answered in time. */
  get awaitsConfirmation(): boolean {
    return this.#confirmation.isAwaited;
  }

  logIn(login: Login): boolean {
    const identity = this.#access.identify(login);
    this.#failedUser = identity === null ? login.user : null;
    if (identity === null) {
      this.#access.noteDenial(this.#client, { kind: "auth", object: login.command, user: login.user });
      return false;
    }
    this.#become(identity, true);
    return true;
  }

  /** Acts for a client whose login a gateway has proven. */
  assume(user: string): void {
    this.newestUsersBytes = Infinity;
    this.#become({ user, isUser: true, isNode: false }, true);
    this.newestUsersBytes = -1;
  }

  /** Returns to the state of a new connection. */
  reset(): void {
    const { encryption } = this.#client;
    if (encryption?.tokenId !== undefined && encryption.isCertified) return this.#become(tokenHolder, true);
    const user = this.#access.userAmong(encryption?.userNames ?? []);
    const identity = user === undefined ? newcomer : { user, isUser: true, isNode: false };
    this.#become(identity, user !== undefined || !this.#access.passwordRequired);
  }

  #become(identity: ClientIdentity, hasLoggedIn: boolean): void {
    this.#identity = identity;
    this.#hasLoggedIn = hasLoggedIn;
    const user = identity.isUser ? this.#access.user(identity.user) : undefined;
    this.#userId = user === undefined ? identity.user : userIdOf(user);
    const hasNewestUsers =
      this.newestUsersBytes >= 0 && this.#client.connection.usedBytes <= this.newestUsersBytes;
    this.#confirmation.begin(hasLoggedIn && identity.isUser && !hasNewestUsers);
    this.#update();
  }

  /** Asks the leader unless the login is confirmed. To be called when the node may have a new leader. */
  confirmLogin(): void {
    this.#confirmation.ask();
    this.#update();
  }

  /** The error reply if the command is not allowed, else null. With `isTold`, the denial is recorded for ACL LOG. */
  refusalOf(found: FoundCommand, args: GivenArguments, isTold: boolean): string | null {
    if (found.command === gatewayCommand && (isTold || this.#failedUser !== null))
      this.#recordGateway(found, args);
    if (this.isUnrestricted && !found.isForNodes) return null;
    if (!this.isLoggedIn) return found.command.flags.includes("no_auth") ? null : this.#loginRefusal(found);
    if (found.isForNodes) return errorFor.unknownCommand(stringsOf(args));
    const { dbIndex, transaction } = this.#client;
    const denial = this.#access.denialFor(this.#identity, found, args, transaction.nextDatabase(dbIndex));
    if (denial !== null && isTold) this.#note(denial, found, stringsOf(args));
    return denial?.text ?? (this.#mustWait(found) ? errors.noAuth : null);
  }

  #recordGateway(hello: FoundCommand, args: GivenArguments): void {
    const { refusedGateways } = this.#access;
    const isDenied = this.isLoggedIn && this.#access.denialFor(this.#identity, hello, args, 0) !== null;
    const user = this.#failedUser ?? (isDenied ? this.user : null);
    if (user !== null) refusedGateways.record(this.#client.address, user);
  }

  #loginRefusal({ command }: FoundCommand): string {
    const isOfNodes = command.group === "raft" && command.isAllowedForNodes === true;
    if (!isOfNodes || !this.#access.requiresToken) return errors.noAuth;
    this.noteMissingToken();
    return linkErrors.noAuthOrToken;
  }

  /** The leader does not know when the connection logged in, so nothing goes there before the login is confirmed. */
  #mustWait({ command }: FoundCommand): boolean {
    if (this.#confirmation.isConfirmed || command.group === "raft") return false;
    if (command.scope === "local" && command.forward === undefined) return false;
    if (this.#client.readOnly && command.flags.includes("readonly")) return false;
    this.confirmLogin();
    return this.awaitsConfirmation;
  }

  /** As `refusalOf`, for a data command that was allowed before it waited on this node. Only a final refusal is recorded in ACL LOG. */
  refusalAfterWait(
    { args, dbIndex }: Pick<Call, "args" | "dbIndex">,
    isFinal: boolean = true,
  ): string | null {
    if (this.isUnrestricted) return null;
    const found = this.#client.context.commands.lookup(args);
    if (found.kind === "error" || found.isForNodes) return null;
    const denial = this.#access.denialFor(this.#identity, found, args, dbIndex);
    if (denial !== null && isFinal) this.#note(denial, found, args);
    return denial?.text ?? null;
  }

  /** As `refusalOf`, for a command that was allowed when it was queued for EXEC. */
  refusalAtExec(found: FoundCommand, args: readonly string[]): string | null {
    const denial = this.#access.denialFor(this.#identity, found, args, this.#client.dbIndex);
    if (denial === null) return null;
    this.#note(denial, found, args, "multi");
    return errorFor.permissionLost(denial.reason);
  }

  /** Whether a subscription may stay. As in Redis, only the rules about channels count, in any selector. */
  allowsChannel(name: string, isPattern: boolean): boolean {
    const selectors = this.#access.user(this.#identity.user)?.selectors ?? [];
    return selectors.some((selector) => selector.allowsChannel(name, isPattern));
  }

  /** Records for ACL LOG the denials that the node which ran a command of this client has reported. */
  recordReported(denials: readonly ReportedDenial[]): void {
    for (const denial of denials) this.#access.noteDenial(this.#client, { ...denial, user: this.user });
  }

  #note(denial: Denial, found: FoundCommand, args: readonly string[], context?: "multi"): void {
    const { reason } = denial;
    if (reason === "pattern") return;
    const object = deniedObjectOf(denial, found.fullName, args);
    this.#access.noteDenial(this.#client, { kind: reason, object, user: this.user, context });
  }

  /** Applies a change of the users. False when the connection must be closed. */
  follow(): boolean {
    const { encryption } = this.#client;
    if (encryption?.isCertified === true && !this.#access.takesToken(encryption.tokenId)) return false;
    const { user, isUser } = this.#identity;
    const isGone = this.#hasLoggedIn && isUser && !this.#isLoginValid;
    // It has given no password yet, and its AUTH may be on the way.
    const isLoggedOut = isGone && this.#identity === newcomer && !this.#listens;
    if (isLoggedOut) this.#become(newcomer, false);
    else if (isGone) this.#identity = { user, isUser: false, isNode: false };
    this.#update();
    return !isGone || isLoggedOut;
  }

  /** It gets data without further commands. */
  get #listens(): boolean {
    const { inbox, type } = this.#client;
    return type !== "normal" || inbox.isMonitor || inbox.tracking !== null;
  }

  get #isLoginValid(): boolean {
    const user = this.#access.user(this.#identity.user);
    if (user === undefined || (user.creation !== "" && userIdOf(user) !== this.#userId)) return false;
    if (this.#confirmation.isConfirmed) return true;
    return user.isEnabled && !(this.#identity === newcomer && this.#access.hasReplicatedPassword);
  }

  #update(): void {
    const { user, isUser } = this.#identity;
    const isSettled = this.isLoggedIn && isUser && this.#confirmation.isConfirmed;
    this.isUnrestricted =
      this.#identity === tokenHolder || (isSettled && this.#access.user(user)?.isUnrestricted === true);
  }
}
