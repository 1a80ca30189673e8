// Writes the effects of each step into the replication stream, while there is one.

import type { Effect, EffectConsumer } from "../engine/effects/effect.ts";
import type { Keyspace } from "../keyspace/keyspace.ts";

const multi = ["MULTI"];
const exec = ["EXEC"];

export class StreamConsumer implements EffectConsumer {
  readonly #keyspace: Keyspace;

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
  }

  get wantsEffects(): boolean {
    return this.#keyspace.replicationStream !== null;
  }

  stepEnded(effects: readonly Effect[]): void {
    const stream = this.#keyspace.replicationStream;
    if (stream === null) return;
    const isTransaction = effects.length > 1;
    if (isTransaction) stream.appendForAnyDatabase(multi);
    for (let at = 0; at < effects.length; at++) stream.append(effects[at]!.dbIndex, effects[at]!.args);
    if (isTransaction) stream.appendForAnyDatabase(exec);
  }

  stepDropped(): void {
    this.#keyspace.replicationStream = null;
  }
}
