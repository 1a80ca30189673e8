// What this node keeps in the replicated settings under a name of its own, because all nodes have to know it: the address that it
// announces to clients, its leader-priority, whether it is building a search index, and the end of its CLIENT PAUSE.
// It writes a value whenever the applied state has another one, so the value is right again after a restart.
// Builds from feature level 5 on store settings whose names they do not know, and ignore them.

import { Backoff } from "../../base/backoff.ts";
import { settingsArgs } from "../../commands/server/settings.ts";
import { pauseSettingOf } from "../../keyspace/expiry-pause.ts";
import { announcementPrefix, formatAnnounced } from "../../shard-state/client-address.ts";
import type { ClusterMember } from "../member/cluster-member.ts";
import { announcedOf, announcingOptions } from "../configured.ts";
import type { ClusterMemberOptions } from "../member/member-options.ts";
import { buildingSettingOf, prioritySettingOf } from "../membership/leader-priority.ts";
import { type LeadingMember, ownClientOf, writeAs } from "../../engine/requests/own-call.ts";

type PublishingMember = Pick<
  ClusterMember,
  "followerReads" | "id" | "isLoading" | "isStopped" | "replica" | "rules" | "wake"
> &
  LeadingMember;

export interface OwnSettingsOptions extends Pick<
  ClusterMemberOptions,
  "clock" | "commands" | "config" | "files"
> {
  readonly member: PublishingMember;
}

export class OwnSettings {
  readonly #backoff = new Backoff("call");
  readonly #options: OwnSettingsOptions;
  /** By name; "" is the same as none. */
  readonly #wanted = new Map<string, string>();
  /** Infinity while a write is in flight. */
  #nextWriteMs = 0;

  constructor(options: OwnSettingsOptions) {
    const { clusterId, nodeId } = options.files.identity;
    const announce = (): void => {
      this.#wanted.set(announcementPrefix(clusterId) + nodeId, formatAnnounced(announcedOf(options.config)));
      this.#wanted.set(prioritySettingOf(nodeId), String(options.config.get("leader-priority") || ""));
    };
    this.#options = options;
    this.#wanted.set(pauseSettingOf(nodeId), "");
    this.#wanted.set(buildingSettingOf(nodeId), "");
    announce();
    for (const name of [...announcingOptions, "leader-priority"] as const) {
      options.config.onChange(name, () => {
        announce();
        this.tick();
      });
    }
  }

  /** The clients of this node are paused until `untilMs`, in milliseconds since 1970; 0 when they are not. */
  setPause(untilMs: number): void {
    const { member } = this.#options;
    const isKnown = untilMs > 0 && member.rules.pausesExpiry;
    this.#wanted.set(pauseSettingOf(member.id), isKnown ? String(Math.ceil(untilMs)) : "");
    this.tick();
  }

  /** As `Indexing.isIncomplete`. */
  setBuilding(isBuilding: boolean): void {
    const { member } = this.#options;
    this.#wanted.set(buildingSettingOf(member.id), isBuilding && member.rules.delegatesQueries ? "yes" : "");
    this.tick();
  }

  /** To be called periodically. */
  tick(): void {
    const { clock, commands, member } = this.#options;
    if (
      member.isStopped ||
      member.isLoading ||
      member.disposition === "wait" ||
      member.disposition === "refuse"
    )
      return;
    if (!member.rules.sharesSettings || clock.monotonicMs() < this.#nextWriteMs) return;
    const { settings } = member.replica.stateMachine.keyspace;
    const differing = [...this.#wanted].filter(([name, text]) => (settings.get(name) ?? "") !== text);
    if (differing.length === 0) return;
    this.#nextWriteMs = Infinity;
    member.wake();
    const node = {
      ...ownClientOf(member),
      disposition: member.disposition,
      submitProxied: member.followerReads.submit.bind(member.followerReads),
    };
    writeAs(node, commands, settingsArgs(differing.flat()), (error) => {
      const pauseMs = this.#backoff.pauseAfter(error === null);
      this.#nextWriteMs = clock.monotonicMs() + pauseMs;
      clock.after(pauseMs, () => this.tick());
    });
  }
}
