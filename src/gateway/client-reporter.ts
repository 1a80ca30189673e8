// Tells the nodes what this gateway's clients do, so that it is enough to monitor the nodes. All goes to one node at a time, normally the
// home's leader. A report has what was added since the last one, and none is sent while nothing is. It is sent at most once, so a link that
// breaks can lose the last ones. That node may also ask for a sample of the busiest keys and clients.

import { commandText, listedMax, type SlowEntry, slowestFirst, textBytesMax } from "../base/activity.ts";
import { shortened } from "../base/byte-strings.ts";
import type { Clock } from "../base/clock.ts";
import type { ClientFigure } from "../server/metrics/gateway-totals.ts";
import { replyBoundsMicros } from "../server/metrics/reply-times.ts";
import type { Statistics } from "../server/metrics/statistics.ts";
import type { ClusterLinks } from "./cluster-links.ts";

export interface ClientReporterOptions {
  readonly clock: Clock;
  readonly statistics: Statistics;
  /** They are replaced when the gateway starts over. */
  readonly links: () => ClusterLinks;
}

/** The link on which the gateway reports. */
interface Recipient {
  readonly links: ClusterLinks;
  readonly link: number;
  readonly stopListening: () => void;
}

type Total = readonly [figure: ClientFigure, name: string, total: number];

const reportEveryMs = 1000;

/** One for each process. */
export class ClientReporter {
  readonly #options: ClientReporterOptions;
  #recipient: Recipient | null = null;
  /** By `figure name`: how much of each total the nodes know. */
  readonly #known = new Map<string, number>();
  #resetCount = 0;
  #reportedMs: number;

  constructor(options: ClientReporterOptions) {
    this.#options = options;
    this.#reportedMs = options.clock.monotonicMs();
  }

  /** To be called periodically, and when links may have changed. */
  update(): void {
    this.#chooseRecipient();
    if (this.#options.clock.monotonicMs() - this.#reportedMs >= reportEveryMs) this.report();
  }

  /** A node has counted these `{ figure name sum }` in its own statistics, so they are left out of the reports. */
  countedByNode(texts: readonly string[]): void {
    this.#followResets();
    for (let at = 0; at + 2 < texts.length; at += 3) {
      const id = `${texts[at] === "raised" ? "errors" : texts[at]} ${texts[at + 1]}`;
      // Scripts choose their error codes.
      if (id.startsWith("errors ") && this.#known.size >= knownMax && !this.#known.has(id)) continue;
      this.#known.set(id, (this.#known.get(id) ?? 0) + Number(texts[at + 2]));
    }
  }

  /** Sends what is new, if there is a link. O(commands). */
  report(): void {
    if (this.#recipient === null) return;
    const { clock, statistics } = this.#options;
    const { link, links } = this.#recipient;
    const intervalMs = Math.round(clock.monotonicMs() - this.#reportedMs);
    this.#reportedMs = clock.monotonicMs();
    this.#followResets();
    const texts: string[] = [];
    for (const [figure, name, total] of totalsOf(statistics)) {
      const id = `${figure} ${name}`;
      const known = this.#known.get(id) ?? 0;
      const added = Math.floor(total - known);
      if (added <= 0) continue;
      this.#known.set(id, known + added);
      texts.push(figure, name, String(added));
    }
    if (texts.length > 0) links.requests.tell(link, ["figures", String(intervalMs), ...texts]);
  }

  #followResets(): void {
    const { resetCount } = this.#options.statistics;
    if (resetCount !== this.#resetCount) this.#known.clear();
    this.#resetCount = resetCount;
  }

  /** Without a leader the clients get errors, which is when reports matter most. So any other node will do. */
  #chooseRecipient(): void {
    const links = this.#options.links();
    const old = this.#recipient?.links === links ? this.#recipient : null;
    const homeLink = links.homeLink();
    if (old !== null && old.link === homeLink) return;
    const open = links.isAgreed
      ? links.openLinks.filter((link) => links.rulesOf(link).takesClientReports)
      : [];
    const link = [homeLink, old?.link ?? 0].find((each) => open.includes(each)) ?? open[0];
    if (old !== null && old.link === link) return;
    this.#recipient?.stopListening();
    this.#recipient = null;
    if (old !== null) links.requests.tell(old.link, ["report", "0"]);
    if (link === undefined) return;
    const stopListening = links.requests.listen(link, ["report", "1"], (texts) => {
      if (texts === null) this.#recipient = null;
      else if (texts[0] === "sample") this.#sample(links, link);
    });
    this.#recipient = { links, link, stopListening };
  }

  #sample(links: ClusterLinks, link: number): void {
    const { clock, statistics } = this.#options;
    statistics.traffic.activity.sample((activity) => {
      const slowCommands = slowestFirst(slowEntriesOf(statistics), clock.wallMs());
      const json = JSON.stringify({
        ...activity,
        slowCommands: slowCommands.slice(0, listedMax.slowCommands),
      });
      if (links === this.#options.links()) links.requests.tell(link, ["sampled", json]);
    });
  }
}

/** Far above the figures of all commands and error codes. */
const knownMax = 10_000;
/** Of each log. */
const slowEntriesMax = 1000;

function* totalsOf(statistics: Statistics): Generator<Total, void, undefined> {
  const { commands, connectionsReceived, connectionsRejected, replyTimes } = statistics;
  for (const { calls, micros, name } of commands.used()) {
    yield ["calls", name, calls];
    yield ["micros", name, micros];
  }
  for (const [code, count] of commands.errorCounts()) yield ["errors", code, count];
  yield ["failures", "", commands.totalErrors];
  yield ["connections", "received", connectionsReceived];
  yield ["connections", "rejected", connectionsRejected];
  for (const [at, bound] of replyBoundsMicros.entries())
    yield ["replies", String(bound), replyTimes.counts[at]!];
  yield ["waited", "", replyTimes.micros];
}

function slowEntriesOf({ slowCommands: { log, transactions } }: Statistics): readonly SlowEntry[] {
  return [...log.newest(slowEntriesMax), ...transactions.newest(slowEntriesMax)].map(
    ({ address, args, atSeconds, micros, name }) => ({
      atSeconds,
      micros,
      command: commandText(args),
      address,
      name: shortened(name, textBytesMax),
    }),
  );
}
