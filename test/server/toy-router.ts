// A router over a state machine of its own: data commands are answered at the end of the turn, as from a node that
// commits at once, or when a test says so.

import { type GivenArguments, stringsOf } from "../../src/base/argument-views.ts";
import type { Clock } from "../../src/base/clock.ts";
import { allCommands } from "../../src/commands/all-commands.ts";
import { CommandTable } from "../../src/engine/table.ts";
import type { Definitions } from "../../src/keyspace/definitions.ts";
import { Request } from "../../src/engine/requests/request.ts";
import { StateMachine } from "../../src/state-machine/state-machine.ts";
import type { Client } from "../../src/server/client/client.ts";
import type { Dispatcher } from "../../src/server/client/client-host.ts";
import { mayStart, type Outcome } from "../../src/server/client/start-rule.ts";

export class ToyRouter implements Dispatcher {
  readonly commands = new CommandTable(allCommands);
  /** While true nothing is answered. */
  holds = false;
  /** While true data commands are not taken. */
  stalls = false;
  /** How many commands were taken from clients. */
  taken = 0;
  readonly pending: Request[] = [];
  readonly #clock: Clock;
  readonly #applied: (definitions: Definitions) => void;
  readonly #state: StateMachine;
  #index = 0;
  #scheduled = false;

  /** `applied` is told when commands have been executed. */
  constructor(clock: Clock, applied: (definitions: Definitions) => void) {
    this.#clock = clock;
    this.#applied = applied;
    this.#state = new StateMachine(this.commands);
  }

  dispatch(client: Client, sent: GivenArguments): Outcome {
    const args = stringsOf(sent);
    const found = this.commands.lookup(args);
    if (!mayStart(client, found, false)) return "waits";
    client.lastCommand = found.fullName;
    const refusal = found.kind === "error" ? found.text : client.access.refusalOf(found, args, true);
    if (found.kind === "error" || refusal !== null) {
      client.refuse(args, refusal ?? "");
      return "started";
    }
    if (found.command.scope === "local") {
      if (!client.queue.isEmpty) return "waits";
      client.runLocal(found.command, args);
      return "started";
    }
    if (this.stalls) return "waits";
    const request = new Request(client, found.command, args, client.dbIndex, found.isWrite);
    this.taken++;
    client.open.put(request, "batch");
    this.pending.push(request);
    client.place(request);
    client.began(request);
    this.#schedule();
    return "started";
  }

  /** Answers everything that waits. */
  answerAll(): void {
    this.#index++;
    this.#state.beginEntry({ index: this.#index, stampMs: this.#clock.wallMs(), term: 1 });
    for (const request of this.pending.splice(0)) {
      this.#state.run(request, request.requester.reply);
      request.requester.open.remove(request);
      request.requester.answered(request);
    }
    this.#applied(this.#state.keyspace.definitions);
  }

  /** Gives everything that waits back, as a node does that has lost leadership. */
  takeAllBack(): void {
    for (const request of this.pending.splice(0)) {
      request.requester.open.remove(request);
      request.requester.takeBack(request);
    }
  }

  #schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    this.#clock.endOfTurn(() => {
      this.#scheduled = false;
      if (!this.holds) this.answerAll();
    });
  }
}
