// Turns an error that the caller expects into a result.

type ErrorClass = abstract new (...args: never[]) => Error;

/** The result of `action`; null if it throws an error of one of these classes. Other errors are thrown on. */
export function orNull<Result>(action: () => Result, ...expected: readonly ErrorClass[]): Result | null {
  try {
    return action();
  } catch (error) {
    if (expected.some((type) => error instanceof type)) return null;
    throw error;
  }
}
