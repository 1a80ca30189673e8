// Clients of a gateway notice only a pause, whichever server is killed, frozen or restarted.

import { Cluster } from "../../support/cluster.ts";
import { startGateway } from "../../support/gateway-process.ts";
import { longest, long } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { StandaloneShards } from "../../support/standalone-shards.ts";
import { faults, inTurn } from "./faults.ts";
import { PlainClients } from "./plain-clients.ts";

async function oneShard(place) {
  const cluster = await Cluster.form(place, 3);
  const gateway = await startGateway(place, cluster.nodes);
  return {
    shards: [cluster],
    clients: await PlainClients.start(gateway, (name) => [`${name}:a`, `${name}:b`]),
  };
}

/** The gateway is told of the first shard only. */
async function twoShards(place) {
  const formed = await StandaloneShards.form(place, [3, 3]);
  const gateway = await startGateway(place, formed.shards[0].nodes);
  const keysOf = (name) => [formed.keyOn(0, name), formed.keyOn(1, name)];
  return { shards: formed.shards, clients: await PlainClients.start(gateway, keysOf) };
}

function surviving(setUp, fault, count) {
  return async (place) => {
    const { clients, shards } = await setUp(place);
    await clients.proceed();
    for (const shard of shards) await inTurn(shard, fault, { count, proceed: () => clients.proceed() });
    await clients.finish();
  };
}

scenario("clients keep working when the leader is killed", surviving(oneShard, faults.killed, 1));

for (const [how, fault] of Object.entries(faults)) {
  long(scenario)(`clients keep working while each server of one shard is ${how}`, surviving(oneShard, fault));
  longest(scenario)(
    `clients keep working while each server of two shards is ${how}`,
    surviving(twoShards, fault),
  );
}
