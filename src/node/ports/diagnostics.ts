// Inspects this node's replica without going through the log.

import type { Clock } from "../../base/clock.ts";
import { nobody } from "../../engine/call.ts";
import type { DiagnosticsPort } from "../../engine/ports/diagnosis-ports.ts";
import type { CommandTable } from "../../engine/table.ts";
import { stateDigest } from "../../keyspace/snapshots/snapshot.ts";
import { errors } from "../../resp/errors.ts";
import type { Reply } from "../../resp/reply.ts";
import type { MemberSource } from "./member-source.ts";

type Source = MemberSource<"replica" | "trace">;

interface NodeDiagnosticsOptions {
  readonly commands: CommandTable;
  readonly clock: Clock;
}

/** Also answers on a node without a cluster. */
export class NodeDiagnostics implements DiagnosticsPort {
  readonly #source: Source;
  readonly #options: NodeDiagnosticsOptions;

  constructor(source: Source, options: NodeDiagnosticsOptions) {
    this.#source = source;
    this.#options = options;
  }

  executeLocally(args: readonly string[], reply: Reply): void {
    const { clock, commands } = this.#options;
    const machine = this.#source.member?.replica.stateMachine;
    const found = commands.lookup(args);
    if (machine === undefined || found.kind === "error" || found.command.scope !== "data")
      return reply.error(errors.debugExecFailed);
    // A read must leave no trace, or this node would differ from the others.
    const call = { command: found.command, args, dbIndex: 0, caller: { ...nobody, isNode: true } };
    if (found.isWrite) machine.run(call, reply);
    else machine.read(call, reply, { nowMs: clock.wallMs() });
  }

  digest(): { readonly appliedIndex: number; readonly digest: string } {
    const replica = this.#source.member?.replica;
    if (replica === undefined) return { appliedIndex: 0, digest: "" };
    replica.finishEntry();
    const { appliedIndex, keyspace } = replica.stateMachine;
    return { appliedIndex, digest: stateDigest(keyspace) };
  }

  traceWrites(entries: number): void {
    this.#source.member?.trace.keep(entries);
  }

  writeTrace(): readonly string[] {
    return this.#source.member?.trace.report() ?? [];
  }
}
