import { expect, test } from "bun:test";
import { writeAs } from "../../src/engine/requests/own-call.ts";
import { commands } from "../node/recording-requester.ts";

const endings = {
  "is answered": (request) => request.requester.answeredByLeader(request, Buffer.from("+OK\r\n")),
  "comes back": (request) => request.requester.takeBack(request),
  "cannot be sent": null,
};

// A follower makes such a call for each change of its subscribers, and it and the leader keep state for each requester until it is forgotten.
test.each(Object.entries(endings))("a follower forgets its own call that %s", (_, end) => {
  const [sent, forgotten, outcomes] = [[], [], []];
  const follower = {
    disposition: "proxy",
    waitRefusal: () => "CLUSTERDOWN",
    submitProxied: (request) => sent.push(request) > 0 && end !== null,
    forget: (requester) => forgotten.push(requester),
  };
  writeAs(follower, commands, ["SET", "k", "v"], (error) => outcomes.push(error));
  expect(forgotten).toHaveLength(end === null ? 1 : 0);
  end?.(sent[0]);
  expect([forgotten, outcomes.length]).toEqual([[sent[0].requester], 1]);
});
