// An effect is a deterministic Redis command that repeats a change. Effects are derived while an entry is applied, identically on
// every replica, and are never logged.

export interface Effect {
  readonly dbIndex: number;
  readonly args: readonly string[];
}

/** Something that needs effects. Whether it does follows from replicated state alone. The arrays are lent for the call. */
export interface EffectConsumer {
  /** Asked before each step. While no consumer wants effects, none are derived. */
  readonly wantsEffects: boolean;
  /** The effects of one innermost command, or of one expiry or eviction, right after its changes. A key may expire within a command. */
  changed?(effects: readonly Effect[]): void;
  /** All effects of one atomic step, in order: a command of the log with the commands that it runs, a served waiter, or expiries. */
  stepEnded?(effects: readonly Effect[]): void;
  /** In the place of `stepEnded`, for a step with more effects than `stepBytesMax`: a copy that is kept by them must start over. */
  stepDropped?(): void;
}
