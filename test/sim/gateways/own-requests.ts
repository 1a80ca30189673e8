// Requests that a gateway sends although none of its clients has made them.

import { byteStringOf } from "../../../src/base/byte-strings.ts";
import { OwnCall } from "../../../src/engine/requests/own-call.ts";
import { Request } from "../../../src/engine/requests/request.ts";

/** Each function returns the encoded reply of the home's leader. */
export function ownRequestsOf(whole, machine) {
  const { commands, gateway } = machine.serving;
  const awaited = (send) => {
    const replies = [];
    machine.run(() => send((reply) => replies.push(reply)));
    whole.runUntil("the reply", () => replies.length > 0);
    return replies[0];
  };
  /** A data command in the name of `user`. */
  const send = (user, ...args) =>
    awaited(function attempt(done) {
      const call = new OwnCall((encoded) => done(byteStringOf(encoded)));
      const { command, isWrite } = commands.lookup(args);
      call.userId = user;
      if (!gateway.submitProxied(new Request(call, command, args, 0, isWrite)))
        whole.time.after(20, () => machine.run(() => attempt(done)));
    });
  /** One of the gateway's own requests. */
  const ask = (user, ...args) =>
    awaited((done) =>
      gateway.links.requests.askLeader(
        { link: gateway.links.homeLink, args, waitMs: 500, client: { user, dbIndex: 0, protocol: 2 } },
        ({ reply }) => done(reply),
      ),
    );
  /** One without a reply, on all links. */
  const tell = (...args) =>
    machine.run(() => {
      for (const link of gateway.links.openLinks) gateway.links.requests.tell(link, args);
    });
  return { ask, send, tell };
}
