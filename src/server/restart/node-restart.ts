// A node's side of `vlot restart`. The run that has checked the node last is the only one that may restart it. A run checks all nodes
// before it restarts any, so two runs cannot stop two nodes at the same time.

import { utf8Of } from "../../base/byte-strings.ts";
import type { Logger } from "../../base/logger.ts";
import { vlotCommit, vlotVersion } from "../../base/version.ts";
import { restartState } from "../../config/restart-state.ts";
import type { CheckResult, RestartPort, RestartStatus } from "../../engine/ports/restart-port.ts";
import { restartErrors } from "../../resp/restart-errors.ts";
import type { Checked } from "./own-executable.ts";

/** The process that a restart replaces: the node's own, or its host. */
export interface RestartedProcess {
  /** Random. */
  readonly id: string;
  /** Never rejects. */
  readonly check: () => Promise<Checked>;
  /** Shuts its nodes down, and then runs the new executable. */
  readonly begin: (run: string) => void;
  /** Ends the hold on the feature level in its nodes. */
  readonly finish: () => void;
}

export interface NodeRestartOptions {
  readonly process: RestartedProcess;
  readonly logger: Logger;
  readonly clusterLevel: () => number;
  readonly phase: () => Pick<RestartStatus, "phase" | "text">;
}

export class NodeRestart implements RestartPort {
  readonly #options: NodeRestartOptions;
  readonly #restartedBy = restartState()?.run ?? "";
  #checkedBy = "";

  constructor(options: NodeRestartOptions) {
    this.#options = options;
  }

  get status(): RestartStatus {
    return {
      process: this.#options.process.id,
      version: `vlot ${vlotVersion} (${vlotCommit})`,
      checkedBy: this.#checkedBy,
      restartedBy: this.#restartedBy,
      ...this.#options.phase(),
    };
  }

  check(run: string, done: (result: CheckResult) => void): void {
    this.#checkedBy = run;
    void this.#check().then(done);
  }

  begin(run: string, done: (error: string | null) => void): void {
    if (run === this.#restartedBy) return done(null);
    const { phase, process } = this.#options;
    void this.#check().then((result) => {
      if (run !== this.#checkedBy) return done(restartErrors.otherRun);
      if ("error" in result) return done(result.error);
      if (phase().phase === "stopping") return done(restartErrors.stopping);
      done(null);
      process.begin(run);
    });
  }

  finish(): void {
    this.#options.process.finish();
  }

  async #check(): Promise<CheckResult> {
    const { clusterLevel, logger, process } = this.#options;
    const checked = await process.check();
    if (!("problem" in checked) && checked.featureLevel >= clusterLevel())
      return { version: checked.version };
    const error =
      "problem" in checked
        ? restartErrors.refused(checked.problem)
        : restartErrors.lowerLevel(checked.version, checked.featureLevel, clusterLevel());
    logger.warning(`Refused vlot restart: ${error.replace(/^ERR cannot restart: /, "")}`);
    return { error: utf8Of(error) };
  }
}
