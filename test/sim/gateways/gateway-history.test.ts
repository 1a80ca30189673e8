// A few histories with gateways; proofs.ts runs more.

import { expect, test } from "bun:test";
import { runGatewaySeed } from "./gateway-history.ts";
import { runGatewayReadSeed } from "./read-history.ts";
import { long, sized } from "../../support/long-tests.ts";

long(test.each(sized({ quick: [6], long: [6, 12, 15, 4] })))(
  "the clients of gateways notice no fault of a server, seed %d",
  (seed) => {
    const { failure, faults, workload } = runGatewaySeed(seed);
    expect(failure).toBeNull();
    expect(workload.undecided).toBe(0);
    for (const name of ["message", "revocation"]) expect(faults[name], name).toBeGreaterThan(0);
  },
);

test.each([4, 6])("gateways return no old value from a deposed leader, seed %d", (seed) => {
  const { failure, faults, workload } = runGatewayReadSeed(seed);
  expect(failure).toBeNull();
  expect(Math.min(faults["depose"], workload.acknowledged)).toBeGreaterThan(0);
});
