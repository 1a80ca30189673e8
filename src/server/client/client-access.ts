// Who a connection is and what it may do: whom its certificate names, else `default` until it logs in, and nothing at all while that needs
// a password.

import type { Denial } from "../../commands/acl/permission.ts";
import { defaultUserName } from "../../commands/acl/user.ts";
import type { ReportedDenial } from "../../commands/call-report.ts";
import type { ClientAccessPort, ClientPort, Login } from "../../commands/context.ts";
import type { FoundCommand } from "../../commands/table.ts";
import { errorFor, errors } from "../../resp/errors.ts";
import type { AccessControl, ClientIdentity } from "./access-control.ts";

const newcomer: ClientIdentity = { user: defaultUserName, isUser: true, isNode: false };

/** What one connection may do; the server tells it when users have changed. */
export class ClientAccess implements ClientAccessPort {
  /** Its commands are all allowed, whatever they are: nobody need look at them. */
  isUnrestricted = false;
  readonly #client: ClientPort;
  readonly #access: AccessControl;
  #identity = newcomer;
  /** It has given a password, or none was needed when it came. */
  #hasLoggedIn = false;

  constructor(client: ClientPort, access: AccessControl) {
    this.#client = client;
    this.#access = access;
    this.reset();
  }

  get user(): string {
    return this.#identity.user;
  }

  get isLoggedIn(): boolean {
    return this.#hasLoggedIn || !this.#access.passwordRequired;
  }

  logIn(login: Login): boolean {
    const identity = this.#access.identify(login);
    if (identity === null) {
      this.#access.noteDenial(this.#client, { kind: "auth", object: login.command, user: login.user });
      return false;
    }
    this.#identity = identity;
    this.#hasLoggedIn = true;
    this.#update();
    return true;
  }

  /** As when it came. */
  reset(): void {
    const user = this.#access.userAmong(this.#client.encryption?.userNames ?? []);
    this.#identity = user === undefined ? newcomer : { user, isUser: true, isNode: false };
    this.#hasLoggedIn = user !== undefined || !this.#access.passwordRequired;
    this.#update();
  }

  /** Why this command is not allowed, as an error reply, or null. When the client `isTold` so, it is noted for ACL LOG. */
  refusalOf(found: FoundCommand, args: readonly string[], isTold: boolean): string | null {
    if (!this.isLoggedIn) return found.command.flags.includes("no_auth") ? null : errors.noAuth;
    if (found.isForNodes) return errorFor.unknownCommand(args);
    const denial = this.#access.denialFor(this.#identity, found, args);
    if (denial !== null && isTold) this.#note(denial, found, args);
    return denial?.text ?? null;
  }

  /** As `refusalOf`, for a command that was allowed when it was queued for EXEC. */
  refusalAtExec(found: FoundCommand, args: readonly string[]): string | null {
    const denial = this.#access.denialFor(this.#identity, found, args);
    if (denial === null) return null;
    this.#note(denial, found, args, "multi");
    return errorFor.permissionLost(denial.reason);
  }

  /** Notes for ACL LOG what was denied where a command of this client ran. */
  noteReported(denials: readonly ReportedDenial[]): void {
    for (const denial of denials) this.#access.noteDenial(this.#client, { ...denial, user: this.user });
  }

  #note({ reason, position }: Denial, found: FoundCommand, args: readonly string[], context?: "multi"): void {
    if (reason === "pattern") return;
    const object = reason === "command" ? found.fullName : (args[position] as string);
    this.#access.noteDenial(this.#client, { kind: reason, object, user: this.user, context });
  }

  /** Users have changed: goes by that from now on. False when its own is gone or disabled, and the connection with it. */
  follow(): boolean {
    const { user, isUser } = this.#identity;
    const isGone = this.#hasLoggedIn && isUser && this.#access.user(user)?.isEnabled !== true;
    if (isGone) this.#identity = { user, isUser: false, isNode: false };
    this.#update();
    return !isGone;
  }

  #update(): void {
    const { user, isUser } = this.#identity;
    this.isUnrestricted = this.isLoggedIn && isUser && this.#access.user(user)?.isUnrestricted === true;
  }
}
