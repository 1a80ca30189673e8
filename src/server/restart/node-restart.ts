// A node's side of `vlot restart`. The run that has checked the node last is the only one that may restart it. A run checks all nodes
// before it restarts any, so two runs cannot stop two nodes at the same time.

import { resolve } from "node:path";
import { utf8Of } from "../../base/byte-strings.ts";
import type { Logger } from "../../base/logger.ts";
import { orNull } from "../../base/or-null.ts";
import { featureLevel, vlotCommit, vlotVersion } from "../../base/version.ts";
import { copiedNames } from "../../config/apply-copied.ts";
import { ConfigError } from "../../config/config-error.ts";
import { Config } from "../../config/config.ts";
import { options as optionRows } from "../../config/options.ts";
import { isHeldByRestart, restartState } from "../../config/restart-state.ts";
import { startFiles } from "../../config/start-files.ts";
import type { NodeLinks } from "../../engine/ports/restart-links.ts";
import type { CheckResult, RestartPort, RestartStatus } from "../../engine/ports/restart-port.ts";
import { allowedLevel } from "../../node/membership/feature-level.ts";
import { restartErrors } from "../../resp/restart-errors.ts";
import { CertificateError } from "../../tls/certificate-files.ts";
import { linksOf, type RunningNode } from "./link-ends.ts";
import type { Checked, NextNode } from "./own-executable.ts";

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
  readonly node: () => RunningNode;
  /** As in `ServeOptions`. */
  readonly loadAgain: () => Config;
  readonly phase: () => Pick<RestartStatus, "phase" | "text">;
}

type Verdict = CheckResult & { readonly links: NodeLinks | null };

export class NodeRestart implements RestartPort {
  links: NodeLinks | null = null;
  readonly #options: NodeRestartOptions;
  readonly #restartedBy = restartState()?.run ?? "";
  #checkedBy = "";

  constructor(options: NodeRestartOptions) {
    this.#options = options;
  }

  get status(): RestartStatus {
    const { config, life } = this.#options.node();
    const level = life.member?.level ?? 0;
    const isHeldByOption =
      Math.max(level, allowedLevel({ config, featureLevel })) < featureLevel &&
      !isHeldByRestart(config, "max-feature-level");
    return {
      process: this.#options.process.id,
      version: `vlot ${vlotVersion} (${vlotCommit})`,
      checkedBy: this.#checkedBy,
      restartedBy: this.#restartedBy,
      ...this.#options.phase(),
      level: String(level),
      buildLevel: String(featureLevel),
      heldBy: isHeldByOption ? "option" : life.member?.hasLevelHold === true ? "cluster" : "",
    };
  }

  check(run: string, done: (result: CheckResult) => void): void {
    this.#checkedBy = run;
    void this.#check(run).then((result) => {
      if (run === this.#checkedBy) this.links = result.links;
      done(result);
    });
  }

  begin(run: string, done: (error: string | null) => void): void {
    if (run === this.#restartedBy) return done(null);
    const { phase, process } = this.#options;
    void this.#check(run).then((result) => {
      if (run !== this.#checkedBy) return done(restartErrors.otherRun);
      if ("error" in result) return done(result.error);
      if (linkOptionsIn(result.links) !== linkOptionsIn(this.links)) return done(restartErrors.changed);
      if (phase().phase === "stopping") return done(restartErrors.stopping);
      done(null);
      process.begin(run);
    });
  }

  finish(): void {
    this.#options.process.finish();
  }

  async #check(run: string): Promise<Verdict> {
    const checked = await this.#options.process.check();
    if ("problem" in checked) return this.#refuse(restartErrors.refused(checked.problem));
    const { nodes, version } = checked;
    const node = this.#options.node();
    const level = node.life.member?.level ?? 0;
    if (!(checked.featureLevel >= level))
      return this.#refuse(restartErrors.lowerLevel(version, checked.featureLevel, level));
    if (
      nodes.length > node.config.get("processes") &&
      level < checked.featureLevel &&
      this.status.heldBy === "cluster"
    )
      return this.#refuse(restartErrors.newShardWhileHeld);
    // 0.18 would start without them, and so perhaps without a password.
    const lost = nodes.length === 0 ? this.#copiedNames() : [];
    if (lost.length > 0) return this.#refuse(restartErrors.copiedOptions(version, lost.join(", ")));
    const next = nodes.find(({ directory }) => directory === resolve(node.config.get("dir")));
    try {
      return { version, links: next === undefined ? null : await linksOf(node, configOf(next), run) };
    } catch (error) {
      if (!(error instanceof CertificateError)) throw error;
      return this.#refuse(restartErrors.refused(error.message));
    }
  }

  /** The options that the node has copied from its cluster, and that its files do not set now. */
  #copiedNames(): readonly string[] {
    startFiles.readAgain();
    return copiedNames(orNull(this.#options.loadAgain, ConfigError) ?? this.#options.node().config);
  }

  #refuse(error: string): Verdict {
    this.#options.logger.warning(`Refused vlot restart: ${error.replace(/^ERR cannot restart: /, "")}`);
    return { error: utf8Of(error), links: null };
  }
}

/** An option that only the other version has, or a value that only it can read, is left out. */
function configOf({ options }: NextNode): Config {
  const config = new Config();
  for (const row of optionRows)
    config.load(row.name, options[row.name] ?? row.default, { kind: "file", detail: "vlot restart" });
  return config;
}

/** What has to stay as the run has compared it with the other nodes. Users may change meanwhile. */
function linkOptionsIn(links: NodeLinks | null): string {
  return JSON.stringify([{ ...links?.next, acceptedLogins: [] }, links?.addressProblem]);
}
