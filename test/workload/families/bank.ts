// Accounts that all begin at 0. Transfers go by MULTI and by script; whoever reads all accounts must find the sum 0.

import type { Random } from "../../../src/base/random.ts";
import { type Answer, describeAnswer } from "../../checker/answer.ts";
import type { Operation } from "../../checker/history.ts";
import type { CheckResult } from "../../checker/linearizability.ts";
import { unjudged } from "../conversation.ts";
import { Family } from "../family.ts";
import { reading, writing } from "./plan.ts";

type BankInput = "transfer" | "audit";

const amountMax = 1000;
const transfer = "redis.call('DECRBY', KEYS[1], ARGV[1]) return redis.call('INCRBY', KEYS[2], ARGV[1])";

export function bank(accounts: readonly string[], random: Random): Family<BankInput> {
  const anyAccount = (): string => accounts[random.below(accounts.length)]!;
  const anyAmount = (): string => String(1 + random.below(amountMax));
  const audit = reading<BankInput>(["MGET", ...accounts], "audit", "list");
  return new Family<BankInput>({
    name: "bank",
    judge,
    objects: 1,
    read: () => audit,
    plan: () =>
      random.below(3) > 0
        ? audit
        : writing(["EVAL", transfer, "2", anyAccount(), anyAccount(), anyAmount()], "transfer", "number"),
    *converse(_object, _token, stepOf) {
      const amount = anyAmount();
      const isAudit = random.below(4) === 0;
      const queued = isAudit
        ? accounts.map((account) => unjudged("GET", account))
        : [unjudged("DECRBY", anyAccount(), amount), unjudged("INCRBY", anyAccount(), amount)];
      const execution = isAudit
        ? { ...audit, args: ["EXEC"] }
        : writing<BankInput>(["EXEC"], "transfer", "list");
      yield [unjudged("MULTI"), ...queued, stepOf(execution)];
    },
  });
}

function judge(operations: readonly Operation<BankInput, Answer>[]): CheckResult {
  const wrong = operations.find(
    ({ input, output }) => input === "audit" && output !== null && sumOf(output) !== 0,
  );
  if (wrong === undefined) return { kind: "linearizable" };
  const explanation = `from ${wrong.calledAt} to ${wrong.returnedAt} the accounts were read as ${describeAnswer(wrong.output)}`;
  return { kind: "violation", partition: "the bank", explanation };
}

function sumOf(answer: Answer): number {
  if (answer.kind === "list") return answer.items.reduce((sum, item) => sum + sumOf(item), 0);
  if (answer.kind === "text") return Number(answer.text);
  return answer.kind === "nil" ? 0 : Number.NaN;
}
