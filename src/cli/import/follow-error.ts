// Why the data of a server cannot be followed, or not any longer.

/** The message says what to do. What was taken over stays, and the next import goes on from there or begins anew by itself. */
export class FollowError extends Error {
  override readonly name = "FollowError";
}

/** Another import goes on in the place of this one, or has ended following for good. */
export class TakenOverError extends FollowError {}

/** What was imported cannot be continued: all data have to be loaded again. The message says why. */
export class StartOverError extends FollowError {}
