// Gathers a client's next single-key commands into a run, and hands it to the node. The stages, each of which may end the run:
//
//   the client    has no state that concerns single commands            once for a run
//   the node      serves or forwards, and holds or refuses nothing      once for a run
//   the command   lies whole in the chunk, is a single-key command, and its key is this shard's
//
// A command at which a run cannot begin goes through router.ts, which has a stage for each special case.

import { ArgumentViews } from "../base/argument-views.ts";
import type { CommandTable } from "../engine/table.ts";
import { pendingCount } from "../node/requests/pending-work.ts";
import { Run, type RunFormat, type RunScope } from "../node/requests/run.ts";
import type { RunAdmission } from "../node/run-admission.ts";
import { RequestScanner } from "../resp/request-scanner.ts";
import type { Client } from "./client/client.ts";
import type { RunInput } from "./client/run-input.ts";

export interface RunRouterOptions {
  readonly commands: CommandTable;
  /** Null while the node is no member, and for a client that is redirected or has commands on other shards. */
  readonly admissionFor: (client: Client) => RunAdmission | null;
  /** How many commands the client may have under way. */
  readonly pendingMax: () => number;
}

/** So that one run holds up no other client for long. */
const runBytesMax = 1024 * 1024;

export class RunRouter {
  readonly #options: RunRouterOptions;
  readonly #views = new ArgumentViews();
  readonly #format: RunFormat;

  constructor(options: RunRouterOptions) {
    this.#options = options;
    const scanner = new RequestScanner();
    this.#format = {
      commands: options.commands,
      read(bytes, offset, request) {
        request.origin = null;
        request.forwardedId = -1;
        return scanner.scan(bytes, offset, request.views!, Infinity);
      },
    };
  }

  /** Takes the commands at the input's position. False if the first one cannot begin a run. */
  take(client: Client, input: RunInput): boolean {
    const admission = hasPlainSession(client) ? this.#options.admissionFor(client) : null;
    const scope = admission?.scopeFor(client) ?? "none";
    if (admission === null || scope === "none") return false;
    const run = this.#gather(client, input, admission, scope);
    if (run === null) return false;
    const isLocalRead = admission.isLocalRead(run);
    if (!isLocalRead && !admission.submit(run)) return false;
    input.taken(run);
    client.pipelined.began(run);
    if (isLocalRead) admission.submitReads(run, pendingCount(client) === 0 && client.connection.hasSentAll);
    return true;
  }

  #gather(client: Client, input: RunInput, admission: RunAdmission, scope: RunScope): Run<Client> | null {
    const { commands, pendingMax } = this.#options;
    const views = this.#views;
    const { bytes, position } = input;
    const countMax = Math.min(input.countMax, pendingMax() - pendingCount(client));
    input.mustWait = countMax <= 0;
    let run: Run<Client> | null = null;
    for (let at = position, count = 0; count < countMax && at - position < runBytesMax; count++) {
      const end = input.scan(at, views);
      const found = end === 0 ? null : commands.match(views.all);
      if (found === null || !found.isSingleKey) break;
      if (found.isWrite && run?.isWrite !== true) {
        // A write may have to wait for the earlier reads, and the reads before it need not.
        if (scope === "reads" || (run !== null && client.pendingReads > 0)) break;
      }
      if (!admission.admits(found.command, client.dbIndex, views.all[1]!)) break;
      run ??= new Run(client, client.dbIndex, bytes, this.#format);
      run.add(at, end, found.isWrite);
      client.lastCommand = found.fullName;
      at = end;
    }
    return run;
  }
}

/** The client may run every command, and is in no transaction, subscription or wait. */
function hasPlainSession({ access, inbox, isHeldUp, transaction, connection }: Client): boolean {
  return (
    access.isUnrestricted &&
    !transaction.isOpen &&
    !isHeldUp &&
    !inbox.isRestricted &&
    !inbox.awaitsReport &&
    inbox.tracking === null &&
    !connection.followsFailure
  );
}
