// Converts between tasks and promises, for the object stores and the subcommands. Deterministic modules use only tasks.

import { callback, startTask, type Task } from "../base/task.ts";

type Outcome<Result> = { readonly value: Result } | { readonly error: unknown };

/** The value of `promise`; throws what it rejects with. */
export function* awaited<Result>(promise: PromiseLike<Result>): Task<Result> {
  const outcome = yield* callback<Outcome<Result>>((done) => {
    promise.then(
      (value) => done({ value }),
      (error: unknown) => done({ error }),
    );
  });
  if ("error" in outcome) throw outcome.error;
  return outcome.value;
}

/** Runs `task` for a caller that uses promises. */
export function promiseOf<Result>(task: Task<Result>): Promise<Result> {
  const { promise, resolve, reject } = Promise.withResolvers<Result>();
  function* settle(): Task<void> {
    try {
      resolve(yield* task);
    } catch (error) {
      reject(error);
    }
  }
  startTask(settle());
  return promise;
}
