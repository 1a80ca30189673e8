// Gives a node that joins with the cluster's token the options that it does not set itself. They are written to its directory before it
// asks for a place. If one of them applies only at a start, such as `processes`, the process restarts first.

import type { Logger } from "../base/logger.ts";
import { messageOf } from "../base/message-of.ts";
import { copiedNotice, copiedOrigin, isOwn } from "../config/apply-copied.ts";
import type { Config } from "../config/config.ts";
import { type CopiedOptions, writeCopiedOptions } from "../config/copied-options.ts";
import { requiresToken } from "../config/link-security.ts";
import { type Address, isCopiedBy } from "../config/option.ts";
import { options } from "../config/options.ts";
import { restartState } from "../config/restart-state.ts";
import type { Ask } from "../health/cluster-poller.ts";
import { callTimeoutMsOf } from "../node/membership/call-timeouts.ts";
import type { OptionSource } from "../node/node-options.ts";
import { type CallingNode, callNode } from "../calls/node-call.ts";
import { readAwsSettings } from "../object-store/aws-settings.ts";
import type { RestartedProcess } from "../server/restart/node-restart.ts";
import { runningOptionsOf } from "../server/restart/own-executable.ts";
import { type Machine, planCopy } from "./copy-plan.ts";
import { listenError } from "./free-ports.ts";
import { surveyOptions } from "./option-survey.ts";

export interface OptionCopierOptions extends CallingNode {
  readonly logger: Logger;
  /** The machine's `dir`. */
  readonly rootDirectory: string;
  /** Reads all options as at the start, or throws ConfigError. */
  readonly loadAgain: () => Config;
  readonly restarted: RestartedProcess;
  /** The other nodes of its host get the options only by a restart. */
  readonly isHosted: boolean;
}

/** In place of a run of `vlot restart`. */
const copyRun = "copy";
const nothing: CopiedOptions = { options: {}, archive: null };

/** One for each machine. */
export class OptionCopier implements OptionSource {
  readonly #options: OptionCopierOptions;
  #isDone = restartState()?.run === copyRun;

  constructor(given: OptionCopierOptions) {
    this.#options = given;
  }

  get isPending(): boolean {
    return !this.#isDone && requiresToken(this.#options.config);
  }

  copy(addresses: readonly Address[], mayRestart: boolean, done: (problem: string | null) => void): void {
    const end = (problem: string | null): void => {
      this.#isDone = problem === null;
      if (problem !== null && !mayRestart) this.#options.logger.warning(`${problem}; see vlot doctor`);
      done(problem);
    };
    void this.#copy(addresses, mayRestart).then(
      (isRestarting) => isRestarting || end(null),
      (error: unknown) => end(`cannot copy the cluster's options: ${messageOf(error)}`),
    );
  }

  /** Resolves to whether the process restarts. */
  async #copy(addresses: readonly Address[], mayRestart: boolean): Promise<boolean> {
    const { config, isHosted, logger, restarted, rootDirectory } = this.#options;
    const cluster = await surveyOptions(addresses, askAs(this.#options));
    if (typeof cluster === "string") throw new Error(cluster);
    const machine = await machineOf(config, runningOptionsOf(config).ports);
    const { copied, warnings } = planCopy(config, cluster, machine);
    for (const warning of warnings) logger.warning(warning);
    const before = config.copied ?? nothing;
    if (Bun.deepEquals(copied, before)) return false;
    writeCopiedOptions(rootDirectory, copied);
    const isApplied = this.#apply();
    if (isApplied && !isHosted && Bun.deepEquals(copied.archive, before.archive)) return false;
    const checked = mayRestart ? await restarted.check() : { problem: "it has joined already" };
    if ("problem" in checked)
      logger.warning(
        `Restart this node, so that all copied options apply. It does not restart itself: ${checked.problem}`,
      );
    else restarted.begin(copyRun);
    return !("problem" in checked);
  }

  /** Sets what can be set while the node runs. Returns whether that is all. */
  #apply(): boolean {
    const { config, loadAgain, logger } = this.#options;
    const next = loadAgain();
    const changed = options.filter(
      (row) =>
        isCopiedBy(row, false) && !isOwn(config, row) && next.ownText(row.name) !== config.ownText(row.name),
    );
    const live = changed.filter(({ when }) => when === undefined);
    const error = config.reload(new Map(live.map(({ name }) => [name, next.ownText(name)])), copiedOrigin);
    config.copied = next.copied;
    const notice = copiedNotice(next);
    if (notice !== null) logger.notice(notice);
    return error === null && live.length === changed.length;
  }
}

/** This machine, on which vlot has `ownPorts` already. */
export async function machineOf(config: Config, ownPorts: readonly number[]): Promise<Machine> {
  const [{ status }] = await Promise.allSettled([readAwsSettings(process.env)]);
  return {
    canListen: (port) => listenError(config, port, ownPorts) === null,
    hasCredentials: status === "fulfilled",
  };
}

/** Sends commands as this node would. */
export function askAs(node: CallingNode): Ask {
  return (address, args) =>
    new Promise((resolve) => {
      callNode(node, { address, args, timeoutMs: callTimeoutMsOf(node.config) }, (answer) =>
        resolve(answer.kind === "reply" ? answer.value : { kind: "unreachable", reason: answer.reason }),
      );
    });
}
