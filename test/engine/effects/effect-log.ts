// A consumer that keeps effects as text.

import type { Effect, EffectConsumer } from "../../../src/engine/effects/effect.ts";
import type { EffectRecorder } from "../../../src/engine/effects/recorder.ts";

export class EffectLog implements EffectConsumer {
  wantsEffects = true;
  readonly #steps: string[] = [];
  readonly #changes: string[] = [];

  constructor(recorder: EffectRecorder) {
    recorder.consumers.push(this);
  }

  changed(effects: readonly Effect[]): void {
    this.#changes.push(textOf(effects));
  }

  stepEnded(effects: readonly Effect[]): void {
    this.#steps.push(textOf(effects));
  }

  /** One text for each step since the last call. */
  takeSteps(): string[] {
    return this.#steps.splice(0);
  }

  takeChanges(): string[] {
    return this.#changes.splice(0);
  }
}

/** `SET a 1; 2: DEL b`, with the database unless it is 0. */
function textOf(effects: readonly Effect[]): string {
  const texts = effects.map(({ dbIndex, args }) => {
    const words = args.map((arg) => (/^[ -~]*$/.test(arg) ? arg : "<bytes>"));
    return (dbIndex === 0 ? "" : `${dbIndex}: `) + words.join(" ");
  });
  return texts.join("; ");
}
