// The errors that prevent or end a live import.

/** The message says what to do. The imported data stay, and the next import continues from there or starts over by itself. */
export class FollowError extends Error {
  override readonly name = "FollowError";
}

/** Another import has replaced this one, or has ended the live import. */
export class TakenOverError extends FollowError {}

/** What was imported cannot be continued: all data have to be loaded again. The message says why. */
export class StartOverError extends FollowError {}
