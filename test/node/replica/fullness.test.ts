// Writes that a leader with a full log refuses are answered before all else, so none may be taken behind another request of its client.

import { expect, test } from "bun:test";
import { allCommands } from "../../../src/commands/all-commands.ts";
import { Request } from "../../../src/engine/requests/request.ts";
import { Fullness } from "../../../src/node/replica/fullness.ts";
import { Intake } from "../../../src/node/requests/intake.ts";
import { OpenRequests } from "../../../src/engine/requests/open-requests.ts";

const newRequester = () => ({ open: new OpenRequests() });

test("the writes of a pipeline are refused together", () => {
  const fullness = new Fullness({});
  const [one, other] = [newRequester(), newRequester()];
  const writes = [one, one, one, other, other].map((requester) => ({ requester, lane: null }));
  expect(writes.map((write) => fullness.refuse(write))).toEqual([true, true, true, true, true]);
  expect(fullness.takeRefused()).toEqual(writes);
});

test("a write does not overtake a read that has joined a batch behind a refused write", () => {
  const [fullness, intake] = [new Fullness({}), new Intake()];
  intake.addWrite(
    new Request(
      newRequester(),
      allCommands.find(({ name }) => name === "del"),
      ["DEL", "a"],
      0,
      true,
    ),
  );
  const requester = newRequester();
  expect(fullness.refuse({ requester, lane: null })).toBe(true);
  intake.addRead({ requester, lane: null });
  expect(intake.hasReads).toBe(false);
  expect(fullness.refuse({ requester, lane: null })).toBe(false);
});
