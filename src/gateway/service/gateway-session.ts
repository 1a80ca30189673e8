// A node's end of the link of one gateway. Clients' commands go to the same stand-ins as those of other nodes, once their user is proven.
// The gateway's own requests (gateway/protocol.ts) are answered here.

import { stringsOf } from "../../base/argument-views.ts";
import { bytesOf, flatCopyOf } from "../../base/byte-strings.ts";
import { parseSafeInteger } from "../../base/numbers/parse-integer.ts";
import { subscribersCommand } from "../../commands/pubsub/reporting.ts";
import type { Config } from "../../config/config.ts";
import { formatAddress } from "../../config/parse-value.ts";
import type { DeniedAttempt } from "../../engine/permissions/denial-log.ts";
import { passwordHash } from "../../engine/permissions/password.ts";
import { denialFor } from "../../engine/permissions/permission.ts";
import { errorReply } from "../../engine/slots/encoded-replies.ts";
import type { FoundCall } from "../../engine/slots/named-keys.ts";
import type { CommandTable, FoundCommand } from "../../engine/table.ts";
import { databaseCount } from "../../keyspace/database-count.ts";
import { gatewayIdMin, subscriptionKinds } from "../../keyspace/subscriber-counts.ts";
import type { ClusterMember } from "../../node/member/cluster-member.ts";
import type { ClusterNode } from "../../node/cluster-node.ts";
import type { TargetSession } from "../../forwarding/proxy-target-options.ts";
import { outcomesWord } from "../../forwarding/kept-replies.ts";
import { answerAtOnce, headroomWord, noWritesWord } from "../../node/requests/leader-questions.ts";
import type { Connection } from "../../peer/connection.ts";
import { pushesId } from "../../peer/flow/part-sender.ts";
import type { Hello } from "../../peer/hello.ts";
import type { Link } from "../../peer/link.ts";
import type { FrameItems, ProxyRequest, ProxyRequestItem } from "../../peer/proxy-codec.ts";
import type { ProxySender, Recipient } from "../../peer/proxy-sender.ts";
import { RemoteShardSession } from "../../peer/remote-shard-links.ts";
import type { LinkEnvironment } from "../../peer/transport-options.ts";
import { errors } from "../../resp/errors.ts";
import { gatewayErrors } from "../../resp/gateway-errors.ts";
import { plainAddress } from "../../server/client/admission.ts";
import type { Server } from "../../server/server.ts";
import { argsOfGatewayCall, refusalOfGatewayCall } from "../../shard-entries/gateway-rights.ts";
import { isRefusedOnGateway } from "../commands.ts";
import { encodedTexts, echoWord, leadsWord, type MemberView, positionId, viewId } from "../protocol.ts";
import { ClientReports } from "./client-reports.ts";
import { optionOfOneNodeIn, withoutSecrets } from "./configuration-calls.ts";
import { GatewaySubscriptions } from "./gateway-subscriptions.ts";
import type { GatewayUsers } from "./gateway-users.ts";
import { answerLeads } from "./leader-confirmations.ts";
import { LocalCalls } from "./local-calls.ts";
import { askOutcomes } from "./lost-outcomes.ts";
import { hasHistory, positionOf, type MemberViews } from "./member-view.ts";
import type { MessageBacklog } from "./message-backlog.ts";
import { ProvenUsers } from "./proven-users.ts";
import { PushedChanges, type PushedChangesOptions } from "./pushed-changes.ts";
import { isCheapRead } from "./read-cost.ts";
import type { Tickets } from "./tickets.ts";
import { confirmMsMax } from "../../server/messaging/subscriber-reports.ts";

export interface SessionEnvironment extends Pick<
  LinkEnvironment,
  "clock" | "heartbeats" | "logger" | "memoryBudget" | "options"
> {
  readonly config: Config;
  readonly commands: CommandTable;
  readonly node: ClusterNode;
  readonly member: ClusterMember;
  readonly server: Server;
  readonly views: MemberViews;
  readonly tickets: Tickets;
  readonly users: GatewayUsers;
  readonly backlog: MessageBacklog;
  readonly keys: PushedChangesOptions["keys"];
  /** Closes the other links of the session's gateway. */
  readonly closeOthers: (session: GatewaySession) => void;
  readonly closed: (session: GatewaySession) => void;
}

/** Of `response-timeout`; a gateway shows life twice in each. */
const missedLifeShare = 0.75;
/** Far above the clients that one process can serve. */
const standInCountMax = 250_000;
const yes = ["1"];
const no = ["0"];

/** One for each link. */
export class GatewaySession implements TargetSession {
  /** The same on all nodes. Only the holder of the gateway's secret can have it. */
  readonly from: number;
  readonly hello: Hello;
  readonly link: Link;
  readonly users: ProvenUsers;
  readonly changes: PushedChanges;
  readonly reports: ClientReports;
  readonly openedMs: number;
  /** What the gateway has said of itself. */
  status = { clientCount: 0, version: "" };
  readonly gateway = this;
  readonly isOfOtherShard = true;
  readonly #environment: SessionEnvironment;
  readonly #frames: RemoteShardSession;
  readonly #subscriptions: GatewaySubscriptions;
  readonly #calls: LocalCalls;
  /** Of the last position that was pushed. */
  #toldIndex = 0;
  /** The revision of the view that was pushed last. */
  #pushedRevision = -1;
  /** Changes whenever the gateway may have ignored earlier views, and so needs all its users again. */
  #usersEpoch = "";
  #isFlushScheduled = false;
  /** Set while changed keys are pushed. `lossRevision` is that of the users who were found to be allowed to know them. */
  #tracking: { lossRevision: number; readonly answer: (texts: readonly string[]) => void } | null = null;

  constructor(connection: Connection, hello: Hello, environment: SessionEnvironment) {
    const { clock, config, server, tickets } = environment;
    this.#environment = environment;
    this.hello = hello;
    this.from = gatewayIdMin + Number.parseInt(passwordHash(hello.process ?? "").slice(0, 10), 16);
    this.openedMs = clock.monotonicMs();
    this.#frames = new RemoteShardSession(connection, { ...hello, from: this.from }, environment, {
      requests: (items) => this.#receive(items),
      closed: () => this.#closed(),
    });
    this.link = this.#frames.link;
    this.users = new ProvenUsers({
      ...{ access: environment.users, clock, tickets },
      catchUp: (done) => {
        if (environment.member.disposition === "serve") done(true);
        else if (!environment.node.catchUp(done)) done(false);
      },
      refused: (user) => this.#recordDenial({ kind: "auth", object: "AUTH", user }),
    });
    this.reports = new ClientReports(clock, server.statistics.gateways);
    this.#subscriptions = new GatewaySubscriptions(this.users);
    this.#calls = new LocalCalls(server, config, connection.remoteAddress);
    this.changes = new PushedChanges({
      ...environment,
      subscriptions: this.#subscriptions,
      takesRestrictions: (userId) =>
        this.sender.rules.pushesRestrictions && this.users.mayHaveClients(userId),
      innerCalls: server.innerCalls,
      queuedBytes: () => this.sender.queuedBytesOf(pushesId),
    });
  }

  get open(): boolean {
    return this.link.usable;
  }

  /** As INFO gateways shows it. */
  get id(): string {
    return this.from.toString(16).slice(-8);
  }

  /** `host:port` at which the gateway serves, with the host from which it connects. */
  get address(): string {
    const { address = "", from: via } = this.hello;
    return via === 0 ? gatewayAddressOf(address, this.link.remoteAddress) : address;
  }

  get sender(): ProxySender {
    return this.#frames.sender;
  }

  /** As in `TargetSession`. The stand-in checks a client's command against its user's permissions. */
  admit(item: ProxyRequest, found: FoundCommand): ProxyRequest | string {
    const name = item.user;
    const user = name === "" ? null : this.users.user(name);
    if (user !== null && !found.isForNodes) return item;
    if (user === null && name !== "" && !found.isForNodes) return errors.noAuth;
    const { clock, commands, member } = this.#environment;
    const context = {
      commands,
      keyspace: member.replica.stateMachine.keyspace,
      wallMs: clock.wallMs(),
      dbIndex: item.dbIndex,
    };
    const args = stringsOf(item.args);
    const refusal = refusalOfGatewayCall(context, user, found, args);
    if (refusal !== null) return refusal;
    // A gateway without a user has nothing to add to the log.
    if (found.isWrite && !this.users.hasRecentUser) return errors.noAuth;
    const admitted = argsOfGatewayCall(context, user, found, args);
    return admitted === args ? item : { ...item, args: admitted };
  }

  /** As in `TargetSession`. Otherwise this node confirms the read too, which the gateway need not know. */
  confirms({ assumedIndex = 0, assumedTerm }: Pick<ProxyRequest, "assumedIndex" | "assumedTerm">): boolean {
    return assumedTerm !== undefined && this.#environment.member.raft.leadsWith(assumedTerm, assumedIndex);
  }

  /** As in `TargetSession`. An older gateway does not wait for a read that it wants logged, so the cost does not count for it. */
  mayLog(read: FoundCall): boolean {
    const { clock, member } = this.#environment;
    if (!this.sender.rules.logsReadsByCost) return true;
    return !member.replica.refusesWrites && isCheapRead(member.replica, read, clock.wallMs());
  }

  breakLink(reason: string): void {
    this.link.breakSoon(reason);
  }

  dropIfSilent(): void {
    this.link.checkSilence(missedLifeShare * this.#environment.config.get("response-timeout"));
  }

  /** Pushes the view if it has changed, and then the messages. As `PushedChanges.pump`. */
  pump(tellsIndex: boolean): void {
    const { member, node, views } = this.#environment;
    if (
      this.#pushedRevision !== views.revision ||
      (this.users.hasChanges && member.disposition === "serve")
    ) {
      this.#pushedRevision = views.revision;
      this.#answer(viewId, [JSON.stringify(this.#withUsers(views.viewOf(member, node.clusterId)))]);
    }
    const { appliedIndex } = member.replica.stateMachine;
    if (tellsIndex && member.disposition === "serve" && appliedIndex !== this.#toldIndex) {
      this.#toldIndex = appliedIndex;
      this.#answer(positionId, positionOf(member));
    }
    this.changes.pump(appliedIndex, tellsIndex);
  }

  /** A gateway takes its users from the leader of its home, and gets another home only when a shard has gone. */
  #withUsers(view: MemberView): MemberView {
    if (view.state === undefined) return view;
    const epoch = `${view.term} ${view.state.sharding?.gone.length ?? 0}`;
    const users = this.users.takeViews(epoch !== this.#usersEpoch);
    this.#usersEpoch = epoch;
    return { ...view, users };
  }

  /** The gateway may have lost users, and with them the right to hear of changed keys. */
  checkTracking(): void {
    const tracking = this.#tracking;
    if (tracking === null || tracking.lossRevision === this.users.lossRevision) return;
    tracking.lossRevision = this.users.lossRevision;
    if (!this.#mayTrack) this.#track(false, tracking.answer);
  }

  #flush(tellsIndex: boolean = false): void {
    this.#environment.views.update(this.#environment.member);
    this.pump(tellsIndex);
  }

  #receive(items: FrameItems<ProxyRequestItem>): void {
    const { member } = this.#environment;
    member.wake();
    member.proxyTarget.receive(this, {
      forEach: (visit) =>
        items.forEach((item) => {
          if (!this.open) return;
          if (item.kind === "request" && item.clientId === 0)
            this.#take({ ...item, args: stringsOf(item.args) });
          else visit(item);
        }),
    });
    if (this.users.isOverLimit || this.#subscriptions.isOverLimit)
      this.#refuse("it has sent too many tickets or subscriptions that are not valid");
    else if (member.proxyTarget.clientCountOf(this) > standInCountMax)
      this.#refuse("it has too many clients");
  }

  #refuse(reason: string): void {
    if (this.open)
      this.#environment.logger.warning(`Closed the link of the gateway ${this.address}: ${reason}`);
    this.breakLink(reason);
  }

  #recordDenial(denial: Pick<DeniedAttempt, "kind" | "object" | "user">): void {
    const client = `addr=${this.address} gateway=${this.id} gateway-user=${this.hello.user ?? ""}`;
    this.#environment.server.access.recordDenial({ ...denial, context: "toplevel", client });
  }

  #take(request: ProxyRequest<readonly string[]>): void {
    const { member, node } = this.#environment;
    const [word, ...words] = request.args;
    const [first = "", second = "", third = ""] = words;
    const answer = (texts: readonly string[]): void =>
      this.#answer(request.requestId, texts, recipientOf(word));
    switch (word) {
      case "status":
        this.status = {
          clientCount: parseSafeInteger(first) ?? 0,
          version: second.replace(/[^\w.-]/g, "").slice(0, 40),
        };
        return;
      case "login":
        return this.#whenCurrent(request, () => {
          const ticket = this.users.logIn(flatCopyOf(first), second, third);
          return ticket === null ? [] : [ticket];
        });
      case "ticket":
        this.users.present(flatCopyOf(first), flatCopyOf(second));
        return this.#flushSoon();
      case "logout":
        this.users.logOut(first);
        return this.checkTracking();
      case "sync":
        return this.#whenCurrent(request, () => yes);
      case echoWord:
        return answer([first]);
      case "history":
        return hasHistory(member, words)
          ? answer(yes)
          : this.#whenCurrent(request, () => (hasHistory(member, words) ? yes : no));
      case "follow": {
        const index = parseSafeInteger(first) ?? -1;
        const kinds = second === "all" ? "all" : "local";
        const isNewShard = index === 0 && kinds === "local";
        const start = index < 0 ? member.replica.stateMachine.appliedIndex : index;
        this.changes.follow(isNewShard ? this.#environment.backlog.aloneIndex : start, kinds, answer);
        return this.#flushSoon();
      }
      case "unfollow":
        return this.changes.unfollow();
      case "subscribe":
        return this.#subscribe(words, (isCounted) => answer(isCounted ? yes : no));
      case "track":
        return this.#track(first === "1" && this.#mayTrack, answer, second === "marked");
      case "call":
        return this.#call({ ...request, args: words });
      case "cancel":
        return this.#calls.cancel(Number(first));
      case "push-users":
        if (!this.users.hasRecentUser) return answer(no);
        return node.pushUsers(words, (isEverywhere) => answer(isEverywhere ? yes : no))
          ? undefined
          : answer(yes);
      case outcomesWord: {
        const closeOtherLinks = (): void => this.#environment.closeOthers(this);
        return askOutcomes(
          { member, link: this, gatewayId: this.from, users: this.users, closeOtherLinks },
          words,
          answer,
        );
      }
      default:
        return this.#takeForReplies(request, answer);
    }
  }

  /** The requests by which a gateway gives its clients the replies of a leader, and reports on these clients. */
  #takeForReplies(
    request: ProxyRequest<readonly string[]>,
    answer: (texts: readonly string[]) => void,
  ): void {
    const { commands, member, node } = this.#environment;
    const [word, first] = request.args;
    if (word === "time") answer([String(Math.floor(node.nowMs()))]);
    else if (word === leadsWord)
      answerLeads(member, request.args.slice(1), (isLeading) => answer(isLeading ? yes : no));
    else if (word === "count") this.changes.count(this.from, first === "1", answer);
    else if (word === "report") this.reports.switchTo(first === "1" ? answer : null);
    else if (word === "figures") this.reports.add(request.args.slice(1));
    else if (word === "sampled") this.reports.sampled(first ?? "");
    else if (word === headroomWord || word === noWritesWord)
      this.sender.response(answerAtOnce(member, commands, request));
    else this.#fail(request.requestId, errors.syntax);
  }

  #flushSoon(): void {
    if (this.#isFlushScheduled) return;
    this.#isFlushScheduled = true;
    this.#environment.clock.endOfTurn(() => {
      this.#isFlushScheduled = false;
      if (!this.open) return;
      this.users.poll();
      this.#flush();
    });
  }

  /**
   * Answers once this node has confirmed that it leads, or the gateway does so, after the pushes that are due. Otherwise the request is
   * returned.
   */
  #whenCurrent(request: ProxyRequest<readonly string[]>, textsOf: () => readonly string[]): void {
    const { clock, member, node } = this.#environment;
    const { args, requestId } = request;
    const answer = (hasCaughtUp: boolean): void => {
      if (!this.open) return;
      if (!hasCaughtUp || member.disposition !== "serve")
        return void this.sender.response({ kind: "notExecuted", requestId });
      const texts = textsOf();
      this.#flush();
      this.#answer(requestId, texts, recipientOf(args[0]));
    };
    const confirm = (): void => void (node.catchUp(answer) || answer(member.raft.leaseEndMs === Infinity));
    const begin = (): void => {
      if (!this.confirms(request)) return confirm();
      const { commitIndex } = member.raft;
      // What was committed in this turn is applied at its end.
      clock.endOfTurn(() => {
        if (member.replica.stateMachine.appliedIndex >= commitIndex) answer(true);
        else if (this.open) confirm();
      });
    };
    // A client's next command has to see the eviction that its write has caused, too.
    if (!node.afterEviction(begin)) begin();
  }

  #track(isOn: boolean, answer: (texts: readonly string[]) => void, isMarked = false): void {
    this.#tracking = isOn ? { lossRevision: this.users.lossRevision, answer } : null;
    if (isOn) return this.changes.track(answer, isMarked ? this.from : null);
    this.changes.stopTracking();
    answer(["refused"]);
  }

  /** As in Redis, that permission shows the names of all keys that change. */
  get #mayTrack(): boolean {
    const args = ["client", "tracking", "on"];
    const found = this.#environment.commands.lookup(args);
    return found.kind === "command" && this.users.some((user) => denialFor(user, found, args, 0) === null);
  }

  /** The leader writes the counts to the log, as a node does for its own subscribers. */
  #subscribe([all, kinds, ...words]: readonly string[], answer: (isCounted: boolean) => void): void {
    const { clock, member, node } = this.#environment;
    // The messages of earlier entries are not for the new subscribers, also if the gateway resumes them on another node.
    this.#flush(true);
    const { keyspace } = member.replica.stateMachine;
    const changes = this.#subscriptions.update(
      words,
      all === "1",
      kinds === "all" ? subscriptionKinds : ["shard"],
      (kind, name) => keyspace.subscribers.ofNode(this.from, kind)?.has(name) === true,
    );
    if (member.disposition !== "serve") return answer(false);
    const head = [subscribersCommand.name, String(this.from)];
    if (all === "1" && keyspace.subscribers.ofNode(this.from, "channel") !== undefined)
      node.calls.write(head, () => undefined);
    if (changes.length === 0) return answer(true);
    let isOpen = true;
    const done = (isCounted: boolean): void => {
      timer.cancel();
      if (isOpen) answer(isCounted);
      isOpen = false;
    };
    const timer = clock.after(confirmMsMax, () => done(false));
    node.calls.write(head.concat(changes), (error) => {
      const { shard } = keyspace;
      const hasOthers = error === null && shard !== null && shard.remoteShards.size > 0 && !member.isStopped;
      if (!hasOthers || !node.afterRelay(shard.id, null, () => done(true))) done(error === null);
    });
  }

  #call(request: ProxyRequest<readonly string[]>): void {
    const { commands, member } = this.#environment;
    const { args, dbIndex, requestId, user } = request;
    if (member.disposition !== "serve") return void this.sender.response({ kind: "notExecuted", requestId });
    const found = commands.lookup(args.length === 0 ? [""] : args);
    if (found.kind === "error") return this.#fail(requestId, found.text);
    if (this.users.user(user) === null) return this.#fail(requestId, errors.noAuth);
    const { command, fullName } = found;
    if (
      command.scope !== "local" ||
      command.needsConnection !== undefined ||
      isRefusedOnGateway(command) ||
      dbIndex >= databaseCount
    )
      return this.#fail(requestId, gatewayErrors.onlyOnNodes(fullName));
    const ofOneNode = fullName === "config|set" ? optionOfOneNodeIn(args) : undefined;
    if (ofOneNode !== undefined) return this.#fail(requestId, gatewayErrors.nodeOption(ofOneNode));
    const readsOptions = fullName === "config|get";
    this.#calls.begin(requestId, readsOptions ? { ...request, protocol: 2 } : request, (encoded) => {
      const bytes = readsOptions ? withoutSecrets(encoded) : encoded;
      this.changes.pushCounts();
      this.#flush();
      this.sender.response({ kind: "reply", requestId, bytes }, { clientId: requestId, followsPushes: true });
    });
  }

  #answer(requestId: number, texts: readonly string[], to?: Recipient): void {
    if (this.open) this.sender.response({ kind: "reply", requestId, bytes: encodedTexts(texts) }, to);
  }

  #fail(requestId: number, error: string): void {
    this.sender.response({ kind: "reply", requestId, bytes: bytesOf(errorReply(error)) });
  }

  #closed(): void {
    const { closed, member } = this.#environment;
    this.changes.stop();
    this.#calls.cancelAll();
    if (!member.isStopped) member.proxyTarget.sessionClosed(this);
    closed(this);
  }
}

/** Pushes keep their order with the replies that say which of them have been sent. All other replies pass them. */
function recipientOf(word: string | undefined): Recipient | undefined {
  return ["follow", "subscribe", "sync", "track"].includes(word ?? "")
    ? { clientId: pushesId, followsPushes: false }
    : undefined;
}

/** The address of a gateway that has said `said`, which is its port, and connects from `host`. */
export function gatewayAddressOf(said: string, host: string): string {
  return formatAddress({ host: plainAddress(host), port: parseSafeInteger(said) ?? 0 });
}
