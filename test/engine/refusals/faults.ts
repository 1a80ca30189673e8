// Makes the first charge of an operation fail, then the second, and so on, for each kind of limit. No real memory is needed.

import { Budget } from "../../../src/base/budget.ts";
import { TransactionBudget } from "../../../src/engine/limits/limit.ts";
import { Room } from "../../../src/engine/limits/room.ts";
import { defaultLimits } from "../../../src/keyspace/limits.ts";
import { errorFor, errors } from "../../../src/resp/errors.ts";
import { workErrorFor, workErrors } from "../../../src/resp/work-errors.ts";

/** Runs `run` while `replace(original)` stands in for a method. */
function replacing(prototype, name, replace, run) {
  const original = prototype[name];
  prototype[name] = replace(original);
  try {
    return run();
  } finally {
    prototype[name] = original;
  }
}

/** A fault in methods of `Room`. `refusals` has what each returns when it refuses. Its charges are the arguments of the calls. */
function inRoom(error, refusals) {
  const during = (onCharge, run) =>
    Object.entries(refusals).reduce(
      (inner, [name, refusal]) =>
        () =>
          replacing(
            Room.prototype,
            name,
            (original) =>
              function (...args) {
                const amounts = args.filter((arg) => typeof arg === "number");
                const isRefused = this.isOn && onCharge(`${name} ${amounts} ${this.leftBytes}`);
                return isRefused ? refusal : original.apply(this, args);
              },
            inner,
          ),
      run,
    )();
  return {
    error,
    chargesOf(run) {
      const charges = [];
      during((charge) => void charges.push(charge), run);
      return charges;
    },
    refusing(_charge, at, run) {
      let count = 0;
      return during(() => count++ >= at, run);
    },
  };
}

/** A fault in the budget of a command: its limit is just below the sum after one of the charges. */
function inBudget(error, method, sum, limit) {
  return {
    error,
    chargesOf(run) {
      const sums = new Set();
      const record = (original) =>
        function (amount) {
          original.call(this, amount);
          if (this.isLimited && amount > 0) sums.add(this[sum]);
        };
      replacing(Budget.prototype, method, record, run);
      return [...sums];
    },
    refusing(charge, _at, run) {
      const lower = (original) =>
        function (limits) {
          original.call(this, { ...limits, documentBytesMax: undefined, [limit]: charge - 1 });
        };
      return replacing(Budget.prototype, "begin", lower, run);
    },
  };
}

/** The work of a transaction runs out before one of its commands. */
const transactionWork = {
  error: workErrors.tooMuchWork,
  chargesOf(run) {
    const charges = [];
    const record = (original) =>
      function (...args) {
        charges.push(this.stepsLeft);
        original.apply(this, args);
      };
    replacing(TransactionBudget.prototype, "execute", record, run);
    return charges;
  },
  refusing(_charge, at, run, { replicas }) {
    let count = 0;
    // A part whose transaction is decided repeats the work of its trial.
    const isDecided = () => replicas.some(({ execution }) => execution.room.part === "decided");
    const exhaust = (original) =>
      function (...args) {
        if (count++ === at && !isDecided()) this.stepsLeft = 0;
        original.apply(this, args);
      };
    return replacing(TransactionBudget.prototype, "execute", exhaust, run);
  },
};

/** A script is stopped within or after each of its calls. */
const scriptSteps = {
  error: "script-max-steps",
  chargesOf(run, { hasScript }) {
    run();
    return hasScript ? Array.from({ length: 24 }, (_, at) => Math.round(100 * 1.5 ** at)) : [];
  },
  refusing(charge, _at, run, { replicas }) {
    const keyspaces = replicas.map(({ keyspace }) => keyspace);
    const setSteps = (steps) => {
      for (const keyspace of keyspaces) keyspace.limits = { ...keyspace.limits, scriptSteps: steps };
    };
    setSteps(charge);
    const result = run();
    setSteps(defaultLimits.scriptSteps);
    for (const keyspace of keyspaces) keyspace.refusedScripts.clear();
    return result;
  },
};

const noMemory = errorFor.needsMemory(2, 1);
const tooLong = workErrorFor.replyTooLong(1);

/** `error` is a part of the refusal's text. `chargesOf(run, world)` lists the charges of an unlimited run, and `refusing` makes one of them fail. */
export const faults = {
  memory: inRoom(noMemory, { refusalWith: noMemory }),
  disk: inRoom(errors.diskNearlyFull, {
    refusalOf: errors.diskNearlyFull,
    refusalAtEnd: errors.diskNearlyFull,
    mayGrow: false,
  }),
  reply: inRoom(tooLong, { refusalOfReply: tooLong }),
  "steps of a command": inBudget("", "spend", "spentSteps", "stepsMax"),
  "memory of a command": inBudget("", "reserve", "reservedBytes", "bytesMax"),
  "steps of a transaction": transactionWork,
  "steps of a script": scriptSteps,
};
