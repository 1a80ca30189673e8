// A node that starts at another address than the recorded one has either moved, or is a copy of a disk whose node still runs. Before it votes,
// leads or serves, it asks the recorded address who answers there, and the other members whether they would accept its links
// (peer/link-admission.ts). It continues when the recorded address has been silent for three election timeouts. The only member of a
// cluster can disturb no other, and asks just once.

import type { Clock, Timer } from "../../base/clock.ts";
import type { Logger } from "../../base/logger.ts";
import type { Config } from "../../config/config.ts";
import type { Address } from "../../config/option.ts";
import { formatAddress } from "../../config/parse-value.ts";
import type { Network } from "../../peer/connection.ts";
import { duplicateAddress, helloArgs, isSameAddress, peerVersionOf, refusals } from "../../peer/hello.ts";
import type { Member, NodeId } from "../../raft/types.ts";
import type { RecordedNode } from "../../storage/recorded-node.ts";
import { StorageError } from "../../storage/errors.ts";
import { claimDelayMsOf } from "../configured.ts";
import { credentialsOf } from "../../calls/credentials.ts";
import { callRemote } from "../../calls/remote-call.ts";

/** A node that may be a copy. */
export interface CopyFacts {
  readonly directory: string;
  readonly clusterId: string;
  readonly nodeId: NodeId;
  /** Where it is now. */
  readonly address: Address;
}

export interface AddressClaimOptions {
  readonly clock: Clock;
  readonly config: Config;
  readonly logger: Logger;
  readonly network: Network;
  readonly featureLevel: number;
  /** As in hellos. */
  readonly process: string;
  readonly directory: string;
  readonly recorded: RecordedNode;
  readonly address: Address;
}

const pauseMs = 100;

/** Asks until it calls `done`, once: with null if the node may continue. `cancel` ends it without a call. */
export class AddressClaim {
  readonly #options: AddressClaimOptions;
  readonly #done: (error: StorageError | null) => void;

  readonly #timer: Timer | null;
  /** The members that have last said that this node's id is in use, and why. */
  readonly #doubts = new Map<Member, string>();
  #hasWaited = false;
  #isOver = false;

  constructor(options: AddressClaimOptions, done: (error: StorageError | null) => void) {
    const { address, clock, config, logger, recorded } = options;
    this.#options = options;
    this.#done = done;

    logger.notice(
      `This node was at ${formatAddress(recorded.address)} and is now at ${formatAddress(address)}; checking that it does not still run there`,
    );
    this.#timer = recorded.isAlone ? null : clock.after(claimDelayMsOf(config), () => this.#waited());
    this.#askRecorded(true);
    // The other members may have moved too.
    for (const member of recorded.members.filter(({ id }) => id !== recorded.nodeId))
      for (const place of [member, ...config.get("join").filter((each) => !isSameAddress(each, member))])
        if (!isSameAddress(place, address))
          this.#askMember({ ...member, host: place.host, port: place.port });
  }

  cancel(): void {
    this.#isOver = true;
    this.#timer?.cancel();
  }

  #waited(): void {
    this.#hasWaited = true;
    for (const [{ id }, reason] of this.#doubts)
      this.#options.logger.notice(`Waiting for node ${id}: ${reason}`);
    if (this.#doubts.size === 0) this.#end(null);
  }

  /** A hello from a node to itself is refused by every build, after the cluster's id and the target's have been checked. */
  #askRecorded(namesProcess: boolean): void {
    const { clock, process, recorded } = this.#options;
    const { clusterId, nodeId, address } = recorded;
    const hello = { version: peerVersionOf(1), clusterId, from: nodeId, to: nodeId };
    const args = helloArgs({ ...hello, channel: "control", ...(namesProcess && { process }) });
    this.#call(address, args, (answer) => {
      if (answer === refusals.arguments && namesProcess) this.#askRecorded(false);
      else if (answer === refusals.source) this.#endAsCopy(runsAt(formatAddress(address)));
      else if (answer === refusals.sameProcess || recorded.isAlone) this.#end(null);
      else clock.after(pauseMs, () => this.#askRecorded(true));
    });
  }

  #askMember(member: Member): void {
    const { address, clock, config, featureLevel, process, recorded } = this.#options;
    const args = helloArgs({
      ...{ version: peerVersionOf(featureLevel), clusterId: recorded.clusterId, channel: "probe" },
      ...{ from: recorded.nodeId, to: member.id, address: formatAddress(address) },
      ...{ process, clusterName: config.get("cluster-name") },
    });
    this.#call(member, args, (answer) => {
      const duplicate = duplicateAddress(answer);
      if (duplicate !== null) return this.#endAsCopy(runsAt(duplicate));
      if (answer === refusals.name)
        return this.#endAsCopy(`has another cluster-name than its member at ${formatAddress(member)}`);
      if (answer.startsWith(refusals.inDoubt(""))) this.#doubts.set(member, answer);
      else this.#doubts.delete(member);
      if (this.#hasWaited && this.#doubts.size === 0) this.#end(null);
      else if (answer !== refusals.target) clock.after(pauseMs, () => this.#askMember(member));
    });
  }

  /** `answered` gets the error reply, or "" for any other outcome. */
  #call({ host, port }: Address, args: readonly string[], answered: (error: string) => void): void {
    const { clock, config, network } = this.#options;
    const means = {
      network,
      clock,
      credentials: credentialsOf(config),
      timeoutMs: config.get("election-timeout"),
    };
    if (this.#isOver) return;
    callRemote({ ...means, args, host, port }, (answer) => {
      if (!this.#isOver)
        answered(answer.kind === "reply" && answer.value.kind === "error" ? answer.value.text : "");
    });
  }

  #endAsCopy(finding: string): void {
    const { address, directory, recorded } = this.#options;
    this.#end(copyError({ ...recorded, address, directory }, finding));
  }

  #end(error: StorageError | null): void {
    this.cancel();
    this.#done(error);
  }
}

/** The finding for `copyError` when the original answers at `address`. */
export function runsAt(address: string): string {
  return `is already running at ${address}`;
}

/** The error with which a copy exits. `finding` continues a sentence about the node. */
export function copyError(
  { address, clusterId, directory, nodeId }: CopyFacts,
  finding: string,
): StorageError {
  return new StorageError(
    "NODE_COPIED",
    directory,
    `node ${nodeId} of cluster ${clusterId} ${finding}, so ${directory} is a copy of its data directory. ` +
      `To make a separate cluster from the copy, run: vlot recover --dir ${directory} --force-new-cluster --addr ${formatAddress(address)}. ` +
      "To add this machine to a cluster, start it with an empty directory and --join. With several shards, see vlot recover --help.",
  );
}
