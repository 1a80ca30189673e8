// Runs that are under way at the leader, while nothing happens to them but that their replies arrive in order: from the leader, or from this
// node, if it applies a write before the leader's reply is here. On any other event the runs
// of the client are split into single requests, to which the rules of proxy-origin.ts apply. A client has either runs or requests under way.

import type { ByteRange } from "../../base/byte-range.ts";
import type { Term } from "../../raft/types.ts";
import { proxiedBegan, proxiedEnded } from "../requests/pending-work.ts";
import type { Request, Requester } from "../requests/request.ts";
import { clearRequest, requestsOf, reusableRequest, type Run } from "../requests/run.ts";
import type { OriginClient, OriginClients } from "./origin-clients.ts";

/** A run whose requester takes the leader's replies where they lie in a frame. */
export type ForwardableRun = Run<Requester & { answeredByLeader(request: Request, reply: ByteRange): void }>;

/** The ids of its commands count up to `endId`, exclusive. */
export interface SentRun {
  readonly run: ForwardableRun;
  readonly client: OriginClient;
  readonly endId: number;
  readonly sentAtMs: number;
  readonly term: Term;
}

export class ForwardedRuns {
  readonly #clients: OriginClients;
  /** In the order of sending, which is that of their ids. */
  readonly #all: SentRun[] = [];
  readonly #answered = reusableRequest();

  constructor(clients: OriginClients) {
    this.#clients = clients;
  }

  get commandCount(): number {
    return this.#all.reduce((count, { run }) => count + run.count, 0);
  }

  get oldest(): SentRun | undefined {
    return this.#all[0];
  }

  add(sent: SentRun): void {
    this.#all.push(sent);
    sent.client.runs.push(sent);
    proxiedBegan(sent.run.requester, sent.run.count);
  }

  /** The run of that request, if its client expects that reply next. */
  expecting(requestId: number): SentRun | null {
    const sent = this.#runOf(requestId);
    return sent !== null && requestId === sent.endId - sent.run.count && sent.client.runs[0] === sent
      ? sent
      : null;
  }

  has(requestId: number): boolean {
    return this.#runOf(requestId) !== null;
  }

  /** Passes on the reply that `sent` is `expecting`. */
  answer({ client, endId, run }: SentRun, reply: ByteRange): void {
    const request = this.#answered;
    run.from = run.read(run.from, request);
    if (--run.count === 0) {
      this.#all.splice(this.#placeOf(endId - 1), 1);
      client.runs.shift();
    }
    proxiedEnded(run.requester);
    run.requester.answeredByLeader(request, reply);
    if (run.count === 0) clearRequest(request);
  }

  /** If the request is in a run, splits the runs of its client. */
  splitAt(requestId: number): void {
    const sent = this.#runOf(requestId);
    if (sent !== null) this.split(sent.client);
  }

  split(client: OriginClient): void {
    if (client.runs.length > 0) for (const sent of this.take(client)) this.#addRequests(sent);
  }

  splitAll(): void {
    for (const { client } of [...this.#all]) this.split(client);
  }

  /** Takes out the client's runs. */
  take(client: OriginClient): readonly SentRun[] {
    const runs = client.runs.splice(0);
    for (const { endId, run } of runs) {
      this.#all.splice(this.#placeOf(endId - 1), 1);
      proxiedEnded(run.requester, run.count);
    }
    return runs;
  }

  #addRequests({ client, endId, run, sentAtMs, term }: SentRun): void {
    for (const [at, request] of requestsOf([run]).entries()) {
      const requestId = endId - run.count + at;
      const state = { index: 0, reply: null, returned: false, waiterId: 0 };
      this.#clients.add(client, { requestId, request, sentAtMs, term, ...state });
    }
  }

  #runOf(requestId: number): SentRun | null {
    const place = this.#placeOf(requestId);
    const sent = place < this.#all.length ? this.#all[place]! : null;
    return sent !== null && requestId >= sent.endId - sent.run.count ? sent : null;
  }

  /** Of the first run that ends after `requestId`. */
  #placeOf(requestId: number): number {
    let low = 0;
    let high = this.#all.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#all[middle]!.endId <= requestId) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
