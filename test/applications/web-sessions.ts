// A web server with express-session and connect-redis, and browsers that visit it, log out and come again. What it
// promises: what a visitor was shown as saved is there on the next visit, and a session that has ended stays so.

import { expect } from "bun:test";
import { RedisStore } from "connect-redis";
import session, { type Session } from "express-session";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { type Application, Pulse, Shift } from "./application.ts";
import { Pace } from "../support/pace.ts";

const browsers = 4;
const visitsPerSession = 10;

type SessionRequest = IncomingMessage & { session?: Session };

export class WebSessions implements Application {
  readonly name = "express-session with connect-redis";
  readonly pulse = new Pulse();
  readonly shift = new Shift();
  readonly #store: RedisStore;
  readonly #server: Server;
  #failures = 0;
  #logouts = 0;

  private constructor(client: object, server: Server) {
    this.#store = new RedisStore({ client, prefix: "session:" });
    this.#server = server;
    const useSession = session({
      store: this.#store,
      secret: "of the test",
      resave: false,
      saveUninitialized: false,
      cookie: { maxAge: 600_000 },
    });
    server.on("request", (request: SessionRequest, response: ServerResponse) =>
      useSession(request, response, (error) => answer(request, response, error)),
    );
    this.shift.begin(browsers, () => this.#browse());
  }

  /** Of a client of node-redis, single or for a cluster: connect-redis takes no other. */
  static async start(client: object): Promise<WebSessions> {
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    return new WebSessions(client, server);
  }

  async finish(): Promise<string> {
    await this.shift.end();
    this.#server.close();
    return `${this.pulse.count} visits, ${this.#logouts} ended sessions, ${this.#failures} error pages`;
  }

  async #browse(): Promise<void> {
    let cookie = "";
    // What the page may say on the next visit.
    let least = 1;
    let most = 1;
    const pace = new Pace(100);
    while (!this.shift.isOver) {
      const isLogout = least > visitsPerSession;
      const response = await this.#fetch(isLogout ? "/logout" : "/", cookie);
      const text = await response.text();
      if (response.status !== 200) {
        this.#failures++;
        // Done or not: nobody knows.
        if (isLogout) least = 1;
        else most++;
        await Bun.sleep(50);
        continue;
      }
      this.pulse.beat();
      cookie = response.headers.getSetCookie()[0]?.split(";")[0] ?? cookie;
      if (isLogout) {
        this.#logouts++;
        least = most = 1;
        continue;
      }
      const visits = Number(text);
      expect({ visits, least, most, isRight: visits >= least && visits <= most }).toEqual({
        visits,
        least,
        most,
        isRight: true,
      });
      least = most = visits + 1;
      await pace.pause();
    }
  }

  #fetch(path: string, cookie: string): Promise<Response> {
    const { port } = this.#server.address() as AddressInfo;
    return fetch(`http://127.0.0.1:${port}${path}`, { headers: { cookie } });
  }
}

function answer(request: SessionRequest, response: ServerResponse, error: unknown): void {
  // The session's middleware tells of what failed after the page was sent in the same way.
  if (response.headersSent) return;
  const { session } = request;
  if (error !== undefined || session === undefined) {
    response.writeHead(500).end();
    return;
  }
  if (request.url === "/logout") {
    session.destroy((problem) => void response.writeHead(isProblem(problem) ? 500 : 200).end());
    return;
  }
  const visits = (session.visits ?? 0) + 1;
  session.visits = visits;
  session.save((problem) => void response.writeHead(isProblem(problem) ? 500 : 200).end(String(visits)));
}

function isProblem(error: unknown): boolean {
  return error !== undefined && error !== null;
}
