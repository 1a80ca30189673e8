// Gathers a client's next single-key commands into a run, and hands it to the node. The stages, each of which may end the run:
//
//   the client    has no state that concerns single commands            once for a run
//   the node      serves or forwards, and holds or refuses nothing      once for a run
//   the command   lies whole in the chunk, is a single-key command, and its key is this shard's
//
// After MULTI, the same commands up to EXEC become a run of one transaction. A command at which a run cannot begin goes through
// router.ts, which has a stage for each special case.

import { ArgumentViews } from "../base/argument-views.ts";
import { exec } from "../commands/transactions/session.ts";
import type { CommandTable } from "../engine/table.ts";
import { pendingCount } from "../node/requests/pending-work.ts";
import { Run, type RunFormat, type RunScope } from "../node/requests/run.ts";
import type { RunAdmission } from "../node/run-admission.ts";
import { RequestScanner } from "../resp/request-scanner.ts";
import type { Client } from "./client/client.ts";
import { answerQueued } from "./client/pipelined-transactions.ts";
import type { RunInput } from "./client/run-input.ts";
import { SentTransaction } from "./client/sent-transaction.ts";

export interface RunRouterOptions {
  readonly commands: CommandTable;
  /** Null while the node is no member, and for a client that is redirected or has commands on other shards. */
  readonly admissionFor: (client: Client) => RunAdmission | null;
  /** How many commands the client may have under way. */
  readonly pendingMax: () => number;
  readonly seesOneServer: (client: Client) => boolean;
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
    if (client.transaction.isOpen) return scope === "all" && this.#takeTransaction(client, input, admission);
    const run = this.#gather(client, input, admission, scope);
    if (run === null) return false;
    const isLocalRead = admission.isLocalRead(run);
    if (!isLocalRead && !admission.submit(run)) return false;
    input.taken(run);
    client.pipelined.began(run);
    if (isLocalRead) admission.submitReads(run, pendingCount(client) === 0 && client.connection.hasSentAll);
    return true;
  }

  #takeTransaction(client: Client, input: RunInput, admission: RunAdmission): boolean {
    const pending = pendingCount(client);
    if (pending > 0 && (!client.pipelined.canDefer || pending >= this.#options.pendingMax())) return false;
    const sent = admission.admitsTransactions ? this.#gatherTransaction(client, input, admission) : null;
    if (sent === null) return false;
    const run = new Run(client, client.dbIndex, input.bytes, sent);
    run.add(input.position, sent.end, true);
    if (!admission.submitTransaction(run, this.#options.seesOneServer(client))) return false;
    input.taken(run);
    if (pending === 0) answerQueued(client.reply, sent.length);
    else client.pipelined.defer(sent);
    client.pipelined.began(run, sent);
    client.lastCommand = exec.name;
    return true;
  }

  /** Null unless single-key commands, of which at least one writes, are followed by EXEC. */
  #gatherTransaction(client: Client, input: RunInput, admission: RunAdmission): SentTransaction | null {
    const { commands } = this.#options;
    const views = this.#views;
    const sent = new SentTransaction(commands, input.bytes, client.dbIndex);
    for (let at = input.position, isWrite = false; at - input.position < runBytesMax;) {
      sent.end = at = input.scan(at, views);
      const found = at === 0 ? null : commands.match(views.all);
      if (found?.command === exec) return isWrite ? sent : null;
      if (found === null || !found.isSingleKey || !sent.add(views)) return null;
      if (!admission.admits(found.command, client.dbIndex, views.all[1]!)) return null;
      isWrite ||= found.isWrite;
    }
    return null;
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

/** The client may run every command, and is in no subscription or wait, and has queued nothing. */
function hasPlainSession({ access, inbox, isHeldUp, transaction, connection }: Client): boolean {
  return (
    access.isUnrestricted &&
    (!transaction.isOpen || transaction.isEmpty) &&
    !isHeldUp &&
    !inbox.isRestricted &&
    !inbox.awaitsReport &&
    inbox.tracking === null &&
    !connection.followsFailure
  );
}
