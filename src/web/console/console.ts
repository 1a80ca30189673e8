// The console: a page that shows a cluster to people and lets them change its members. What a browser may ask for is here, by path; who it
// is decides about each, as Redis' permissions have it.

import { textOf } from "../../base/byte-strings.ts";
import type { Clock } from "../../base/clock.ts";
import type { Address } from "../../config/option.ts";
import { parseAddress } from "../../config/parse-value.ts";
import type { Network } from "../../peer/connection.ts";
import type { Credentials } from "../../peer/hello.ts";
import type { AccessControl } from "../../server/client/access-control.ts";
import type { LargestKeys } from "../../server/metrics/largest-keys.ts";
import { dataPage, type Page, plain } from "../page.ts";
import type { Post, PostHandlers } from "../posts.ts";
import { act } from "./actions.ts";
import { Backups } from "./backups.ts";
import { ConsolePoller } from "./console-poller.ts";
import type { LargeKey, LargestKeys as ShownKeys, Outcome, Rights, Welcome } from "./console-view.ts";
import { NodeCalls, typedText } from "./node-calls.ts";
import { LoginPace, Sessions } from "./sessions.ts";

export interface ConsoleOptions {
  readonly clock: Clock;
  readonly access: Pick<
    AccessControl,
    "allows" | "allowsInSomeDatabase" | "identify" | "passwordRequired" | "randomDigits"
  >;
  /** The network for connections to the other nodes. */
  readonly network: Network;
  /** A network that connects to this node on behalf of a client at that address. */
  readonly within: (from: Address) => Network;
  /** Where the others reach this node. */
  readonly here: () => Address;
  readonly largestKeys: LargestKeys;
  /** Clients without a certificate are turned away, and a browser shows none: only a password lets it in. */
  readonly needsCertificate: () => boolean;
}

/** What a session holds: the user's login, and the calls and the poller that use it. */
interface Visitor {
  readonly credentials: Credentials;
  readonly calls: NodeCalls;
  readonly poller: ConsolePoller;
}

const tokenDigits = 48;
const keysMax = 10;
const keyBytesMax = 200;
const defaultLogin: Credentials = { user: "default", password: "" };

export class Console {
  /** What the page may ask for. */
  readonly posts: PostHandlers;
  readonly #options: ConsoleOptions;
  readonly #sessions: Sessions<Visitor>;
  readonly #pace: LoginPace;
  readonly #backups: Backups;

  constructor(options: ConsoleOptions) {
    this.#options = options;
    const { clock, access } = options;
    const makeToken = (): string => access.randomDigits(tokenDigits);
    this.#sessions = new Sessions(clock, makeToken);
    this.#backups = new Backups(clock, makeToken);
    this.#pace = new LoginPace(clock);
    this.posts = {
      "/console/login": (post) => this.#logIn(post),
      "/console/logout": async ({ token }) => {
        this.#sessions.end(token);
        return dataPage({});
      },
      "/console/look": (post) => this.#forVisitor(post, ({ poller }) => poller.poll(shardIn(post))),
      "/console/history": (post) => this.#forVisitor(post, ({ poller }) => poller.history(shardIn(post))),
      "/console/activity": (post) => this.#forVisitor(post, ({ poller }) => poller.activity()),
      "/console/keys": (post) => this.#forVisitor(post, async (visitor) => this.#keysFor(visitor)),
      "/console/act": (post) => this.#forVisitor(post, (visitor) => this.#act(visitor, post)),
      "/console/backup": (post) => this.#forVisitor(post, (visitor) => this.#backUp(visitor, post)),
    };
  }

  /** Whether access needs neither a password nor a certificate. */
  get isOpenToAll(): boolean {
    return !this.#options.access.passwordRequired && !this.#options.needsCertificate();
  }

  /** A file that a visitor may fetch. */
  fileAt(path: string): Response | null {
    return this.#backups.fetch(path);
  }

  // ── Sessions ────────────────────────────────────────────────────────────────────────────────────────────────────

  async #logIn({ body, from }: Post): Promise<Page> {
    const { user, password } = body;
    const { isOpenToAll } = this;
    if (typeof user !== "string" || typeof password !== "string")
      return dataPage(isOpenToAll ? this.#open(defaultLogin, from) : refused(""));
    if (!this.#pace.begin(from.host))
      return dataPage(refused("Too many login attempts. Wait two seconds before the next attempt."));
    const credentials = { user: typedText(user) || "default", password: typedText(password) };
    if (!this.#isRight(credentials)) {
      // Tried as a client, so that the failed login is recorded as in Redis.
      await this.#callsFor(credentials, from).ask(this.#options.here(), ["PING"]);
      return dataPage(refused("There is no such user, or the password is wrong."));
    }
    this.#pace.succeeded(from.host);
    return dataPage(this.#open(credentials, from));
  }

  /** A user without a password identifies no person, which is not enough where clients must authenticate. */
  #isRight(credentials: Credentials): boolean {
    const { access, needsCertificate } = this.#options;
    const isRight = (login: Credentials): boolean =>
      access.identify({ ...login, command: "auth" })?.isUser === true;
    return isRight(credentials) && !(needsCertificate() && isRight({ ...credentials, password: "" }));
  }

  #open(credentials: Credentials, from: Address): Welcome {
    const calls = this.#callsFor(credentials, from);
    const who = { user: textOf(credentials.user), isOpenToAll: credentials === defaultLogin };
    const rights = (): Rights => this.#rightsOf(credentials.user);
    const poller = new ConsolePoller({ clock: this.#options.clock, calls, who, rights });
    const token = this.#sessions.open({ credentials, calls, poller });
    return { token, problem: "" };
  }

  #callsFor(credentials: Credentials, from: Address): NodeCalls {
    const { clock, network, within, here } = this.#options;
    return new NodeCalls({ clock, network, within: within(from), here, credentials });
  }

  /** Answers with the result of `make` if the request has a session, unless the user is gone or has another password now. */
  async #forVisitor({ token }: Post, make: (visitor: Visitor) => Promise<object>): Promise<Page> {
    const visitor = this.#sessions.use(token);
    const isOpenToAll = visitor?.credentials === defaultLogin;
    if (visitor !== null && (isOpenToAll ? this.isOpenToAll : this.#isRight(visitor.credentials)))
      return dataPage(await make(visitor));
    this.#sessions.end(token);
    return { status: 401, type: plain, text: "log in\n" };
  }

  #rightsOf(user: string): Rights {
    const { access } = this.#options;
    const may = (...args: readonly string[]): boolean => access.allows(user, args);
    return {
      look: may("INFO"),
      addNodes: may("RAFT.CLUSTER", "JOIN", "h:1") && may("RAFT.NODE", "ADD", "0", "h:1"),
      removeNodes: may("RAFT.NODE", "REMOVE", "1"),
      handOver: may("RAFT.TRANSFER_LEADER", "1"),
      backup: may("RAFT.SNAPSHOT", "CREATE"),
      seeKeys: access.allowsInSomeDatabase(user, ["SCAN", "0"]),
    };
  }

  // ── What is asked for ───────────────────────────────────────────────────────────────────────────────────────────

  #keysFor({ credentials: { user } }: Visitor): ShownKeys {
    const { access, largestKeys } = this.#options;
    if (!this.#rightsOf(user).seeKeys) return { keys: [], seen: 1 };
    largestKeys.poll();
    const keys: LargeKey[] = [];
    for (const { key, dbIndex, type, bytes } of largestKeys.largest) {
      if (!access.allows(user, ["SCAN", "0"], dbIndex)) continue;
      if (!access.allows(user, ["MEMORY", "USAGE", key], dbIndex)) continue;
      const shown = textOf(key.length > keyBytesMax ? `${key.slice(0, keyBytesMax)}...` : key);
      if (keys.push({ key: shown, database: dbIndex, type, bytes }) === keysMax) break;
    }
    return { keys, seen: largestKeys.seen };
  }

  async #act({ calls, poller, credentials: { user } }: Visitor, post: Post): Promise<Outcome> {
    const { body } = post;
    const { addNodes, removeNodes, handOver } = this.#rightsOf(user);
    const rights: Readonly<Record<string, boolean>> = {
      add: addNodes,
      replace: addNodes && removeNodes,
      remove: removeNodes,
      lead: handOver,
    };
    // Joining nodes are contacted with other credentials, so this node must check the user's permission itself.
    if (typeof body["action"] !== "string" || rights[body["action"]] !== true)
      return { problem: "This user does not have permission for this action.", path: "" };
    const { nodes } = await poller.poll(shardIn(post));
    return { problem: await act({ calls, nodes, body }), path: "" };
  }

  async #backUp({ calls, poller }: Visitor, post: Post): Promise<Outcome> {
    const { nodes } = await poller.poll(shardIn(post));
    const leader = parseAddress(nodes.find(({ role }) => role === "leader")?.address ?? "", null);
    if (leader === null)
      return { problem: "There is no leader to write the backup. Try again when there is one.", path: "" };
    return this.#backups.make(calls, leader);
  }
}

/** The number of the shard that the page shows; 0 for this node's. */
function shardIn({ body: { shard } }: Post): number {
  return typeof shard === "number" && Number.isInteger(shard) ? shard : 0;
}

function refused(problem: string): Welcome {
  return { token: "", problem };
}
