import { describe, expect, test } from "bun:test";
import type { Request } from "../../src/engine/requests/request.ts";
import { outcomeOf, unsent } from "../../src/engine/slots/call-outcome.ts";
import { UnheardAnswers } from "../../src/forwarding/unheard-answers.ts";
import { RecordingRequester } from "../node/recording-requester.ts";

/** A node that notes what it is to hand to the leader. */
class Node {
  leads = true;
  mayRequeue = true;
  readonly submitted: Request[] = [];
  /** The key is another shard's, and what that was handed; whether it can take anything. */
  isElsewhere = false;
  readonly sentOn: string[] = [];
  canSendOn = true;
  readonly warnings = [];
  readonly answers = new UnheardAnswers({
    logger: { warning: (text) => this.warnings.push(text) },
    mayRequeue: () => this.mayRequeue,
    submit: (request) => this.leads && this.submitted.push(request) > 0,
    sendToOwner: ({ args, dbIndex }, done) => {
      if (!this.isElsewhere) return false;
      this.sentOn.push(`${dbIndex}: ${args.join(" ")}`);
      done(this.canSendOn ? outcomeOf("+OK\r\n") : unsent);
      return true;
    },
    forget: () => undefined,
  });

  add(line: string, encoded: string): void {
    this.answers.add(new RecordingRequester().request(line), Buffer.from(encoded));
  }

  get lines(): string[] {
    return this.submitted.map(({ args }) => args.join(" "));
  }
}

describe("UnheardAnswers", () => {
  test("gives back all that an answer names, in both protocols", () => {
    const node = new Node();
    node.add("BLPOP k 0", "*2\r\n$1\r\nk\r\n$1\r\na\r\n");
    node.add("BZMPOP 0 1 k MIN", "*2\r\n$1\r\nk\r\n*1\r\n*2\r\n$1\r\na\r\n$3\r\n1.5\r\n");
    node.add("BZMPOP 0 1 k MIN", "*2\r\n$1\r\nk\r\n*1\r\n*2\r\n$1\r\na\r\n,1.5\r\n");
    expect(node.lines).toEqual([
      "raft.giveback 2 k a BLPOP k 0",
      "raft.giveback 3 k a 1.5 BZMPOP 0 1 k MIN",
      "raft.giveback 3 k a 1.5 BZMPOP 0 1 k MIN",
    ]);
  });

  test("has nothing to do for an answer without elements, or for other commands", () => {
    const node = new Node();
    for (const answer of ["*-1\r\n", "_\r\n", "-UNBLOCKED client unblocked\r\n"])
      node.add("BLPOP k 0", answer);
    node.add("GET k", "$1\r\na\r\n");
    node.mayRequeue = false;
    node.add("BLPOP k 0", "*2\r\n$1\r\nk\r\n$1\r\na\r\n");
    expect(node.lines).toEqual([]);
  });

  test("tries again what surely was not executed, and nothing else", () => {
    const node = new Node();
    node.leads = false;
    node.add("BLPOP k 0", "*2\r\n$1\r\nk\r\n$1\r\na\r\n");
    node.leads = true;
    node.answers.tick();
    const [first] = node.submitted.splice(0);
    first?.requester.takeBack(first);
    node.answers.tick();
    const [second] = node.submitted;
    expect(node.lines).toEqual(["raft.giveback 2 k a BLPOP k 0"]);
    second?.requester.reply.error("TIMEOUT not committed");
    second?.requester.answered(second);
    node.answers.tick();
    expect(node.submitted.length).toBe(1);
    expect(node.warnings).toEqual([expect.stringContaining("requeued: TIMEOUT not committed")]);
  });

  test.each([
    "MISCONF Errors writing to the Raft log: ENOSPC",
    "OOM command not allowed when used memory > 'maxmemory'.",
    "CLUSTERDOWN No raft leader",
  ])("tries again after %s", (refusal) => {
    const node = new Node();
    node.add("BLPOP k 0", "*2\r\n$1\r\nk\r\n$1\r\na\r\n");
    const [request] = node.submitted.splice(0);
    request.requester.reply.error(refusal);
    request.requester.answered(request);
    node.answers.tick();
    expect(node.lines).toEqual(["raft.giveback 2 k a BLPOP k 0"]);
  });

  test("waits while the key's slot is on its way to another shard, and follows it there", () => {
    const node = new Node();
    node.add("BLPOP k 0", "*2\r\n$1\r\nk\r\n$1\r\na\r\n");
    for (const refusal of ["TRYAGAIN slot 7629 is on its way to another shard", "MOVED 7629 h:1"]) {
      const [request] = node.submitted.splice(0);
      request?.requester.reply.error(refusal);
      request?.requester.answered(request);
      if (refusal.startsWith("MOVED")) node.isElsewhere = true;
      node.canSendOn = false;
      node.answers.tick();
    }
    node.canSendOn = true;
    node.answers.tick();
    node.answers.tick();
    const call = "0: raft.giveback 2 k a BLPOP k 0";
    expect(node.sentOn).toEqual([call, call]);
    expect(node.submitted).toEqual([]);
  });
});
