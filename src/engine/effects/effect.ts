// An effect is a deterministic Redis command that repeats a change. Effects are derived while an entry is applied, identically on
// every replica, and are never logged.

export interface Effect {
  readonly dbIndex: number;
  /** It may be a getter that builds the arguments on each call, so an effect must not be copied by spreading it. */
  readonly args: readonly string[];
}

/** A consumer of effects. Whether it wants them depends on replicated state alone. The arrays are valid only during the call. */
export interface EffectConsumer {
  /** Asked before each step. While no consumer wants effects, none are derived. */
  readonly wantsEffects: boolean;
  /** False for a key whose value it need not be sent. Left out if it wants all. */
  wantsKey?(key: string): boolean;
  /** Its `stepEnded` needs no effects, so none are kept for it. */
  readonly ignoresSteps?: true;
  /** The effects of one innermost command, or of one expiry or eviction, right after its changes. A key may expire within a command. */
  changed?(effects: readonly Effect[]): void;
  /** All effects of one atomic step, in order: a command of the log with the commands that it runs, a blocked client that is served, or expiries. */
  stepEnded?(effects: readonly Effect[]): void;
  /** Called instead of `stepEnded` for a step with more effects than `stepBytesMax`. A replica that is updated by effects then needs a full sync. */
  stepDropped?(): void;
}
