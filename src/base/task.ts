// Work that waits, written as a generator. Unlike an async function, a task can be cancelled at any wait, and it continues inside the
// callback that it waited for, so the simulator can run it in virtual time.

/** Starts what a task waits for, and calls `resume` when that is over. */
type Wait = (resume: () => void) => void;

/** Use `yield*` where an async function would use `await`. */
export type Task<Result> = Generator<Wait, Result, void>;

export interface RunningTask {
  /** The task does not continue; its `finally` blocks run. */
  cancel(): void;
}

/** Waits until `begin` has called its argument, and returns the value of that call. */
export function* callback<Result>(begin: (done: (value: Result) => void) => void): Task<Result> {
  const values: Result[] = [];
  yield (resume) =>
    begin((value) => {
      values.push(value);
      resume();
    });
  return values[0] as Result;
}

/** Runs `task` up to its first wait, and the rest from callbacks. What it throws reaches the caller of that callback. */
export function startTask(task: Task<void>): RunningTask {
  let isRunning = false;
  let isResumed = false;
  let isCancelled = false;
  const resume = (): void => {
    isResumed = true;
    if (isRunning) return;
    isRunning = true;
    // A loop, so that waits which end at once do not deepen the stack.
    while (isResumed && !isCancelled) {
      isResumed = false;
      const step = task.next();
      if (step.done !== true) step.value(resume);
    }
    isRunning = false;
    if (isCancelled) task.return();
  };
  resume();
  return {
    cancel: () => {
      isCancelled = true;
      if (!isRunning) task.return();
    },
  };
}

/** A task that has its result already. */
export function* immediately<Result>(result: Result): Task<Result> {
  yield (resume) => resume();
  return result;
}
