// `vlot restore --rejoin`: a restored shard takes the place of a lost one in its sharded cluster.

import { takeoverLevel } from "../../base/version.ts";
import { startExitStatus, usageError } from "../../config/config-error.ts";
import { type Config, linkEncryptionOf } from "../../config/config.ts";
import { requiresToken } from "../../config/link-security.ts";
import { clusterTokensIn } from "../../config/tokens.ts";
import { adoptDefinitions } from "../../shard-entries/definition-entries.ts";
import { keepSlots } from "../../shard-entries/shard-entries.ts";
import { formatAddress } from "../../config/parse-value.ts";
import { credentialsOf } from "../../calls/credentials.ts";
import { type Fate, fatesOf, inheritTransactions } from "../../shard-state/in-doubt.ts";
import { finalSuccessorOf } from "../../shard-state/remote-shard.ts";
import { formatSlots, rangesOf } from "../../shard-state/slots.ts";
import type { SlotFate } from "../../shard-state/takeover-plan.ts";
import type { DataDirectory } from "../../storage/data-directory.ts";
import { askNodeWithin } from "../ask-node.ts";
import { encryptByToken, encryptConnections, keyPasswordVariableOf, tlsFlagsOf } from "../encryption.ts";
import { addressArgument } from "../flags.ts";
import { founderAddress, founderAt, sizeOf, stateOf } from "../founding.ts";
import { checkedBootstrapLevel, holdAtLevel } from "../bootstrap-level.ts";
import { Progress } from "../progress.ts";
import { counted, isConfirmed, printable } from "../terminal.ts";
import { addRepinnedKeys, rejoinData } from "./rejoin-data.ts";
import {
  type AskNode,
  currentDefinitions,
  described,
  openTransactions,
  prepareTakeover,
  RejoinError,
  type Takeover,
  takeOver,
} from "./rejoin-steps.ts";
import type { RestoreSource } from "./restore-source.ts";
import { shardOfFile } from "./snapshot-files.ts";

/** The flags of `vlot restore` that belong here. */
export const rejoinFlags = ["rejoin", "lost", "yes"] as const;

export const rejoinUsage = `  --rejoin HOST:PORT      replace a shard that is lost for good, in the sharded cluster of that node; give the same
                          cluster-password and TLS options as to the server
  --lost ID,ID            with --rejoin, if several shards are lost: their ids or addresses; the first is replaced
  --yes                   do not ask for confirmation`;

const fateTexts: Readonly<Record<Fate, string>> = {
  committed: "was committed. It will be completed on all its shards.",
  partial:
    "was committed on the other shards, but the backup lacks the lost shard's part. That part is LOST.",
  aborted: "has no known commit. Its open parts will be dropped.",
};

const unlistedText =
  "Any cross-shard transaction that has ended since then keeps its parts on the other shards, and its part on this shard is LOST. " +
  "Only the archive of all shards can list those.";

/** Longer than a node without a leader keeps a command waiting by default. */
const timeoutMs = 15_000;

/**
 * Makes the vacant `directory` the first node of the successor, from `source`. Reads the flags `rejoinFlags`, `quiet`
 * and `dry-run`. Returns the exit status; throws ConfigError, RejoinError and StorageError.
 */
export async function rejoin(
  source: RestoreSource,
  flags: ReadonlyMap<string, string>,
  config: Config,
  directory: DataDirectory,
): Promise<number> {
  if (flags.has("shard")) throw usageError("--shard cannot be combined with --rejoin");
  const identity = founderAt(founderAddress(config), config);
  const address = formatAddress(addressArgument(flags.get("rejoin") ?? ""));
  const named = (flags.get("lost") ?? "").split(",").filter((name) => name !== "");
  const level = checkedBootstrapLevel(config, takeoverLevel);
  const ask = askAsNode(config);
  const files = await source.files();
  try {
    const takeover = await prepareTakeover({ ask, address, named, sources: files.map(shardOfFile) });
    const own = takeover.fates.filter(({ owner }) => owner === takeover.replaced);
    if (own.length > 0 && own.every((fate) => fate.source < 0))
      throw new RejoinError(`the backup has none of the slots of the lost shard ${takeover.replaced}`);
    const { keyspace, point, shardId } = rejoinData(files, takeover, new Progress(flags.has("quiet")));
    holdAtLevel(keyspace, level);
    console.log(consequences(takeover, sizeOf(keyspace), point.stampMs).join("\n"));
    const { transactions } = keyspace.shard!;
    const fates = new Map(fatesOf(transactions, await openTransactions(ask, takeover)));
    const lostParts = source.lostParts();
    for (const part of lostParts ?? []) if (part.shardId === shardId) fates.set(part.id, "partial");
    for (const [id, fate] of fates)
      console.log(`Cross-shard transaction ${printable(id)} ${fateTexts[fate]}`);
    if (lostParts === null) console.log(unlistedText);
    if (flags.has("dry-run")) return 0;
    if (!flags.has("yes") && !isConfirmed("restore", "Replace the lost shard?")) return startExitStatus;
    const { pins } = keyspace;
    for (const words of await currentDefinitions(ask, takeover)) adoptDefinitions(keyspace, words);
    addRepinnedKeys(keyspace, files, takeover, new Progress(flags.has("quiet")));
    // Check the feature level again, now with the other shards' definitions, before anything is changed.
    holdAtLevel(keyspace, level);
    const node = {
      id: identity.nodeId,
      address: formatAddress(identity.address),
      tlsPort: config.get("tls-port"),
    };
    keyspace.shard = await takeOver(ask, takeover, identity.clusterId, node);
    inheritTransactions(keyspace.shard.transactions, transactions);
    // A database or prefix was pinned or unpinned after the backup, which may have put some of its keys into other shards' slots.
    if (keyspace.pins !== pins) keepSlots(keyspace, keyspace.shard);
    directory.create(identity, level, stateOf(keyspace, point, level));
    console.log(`Shard ${identity.clusterId} has taken over, with node ${node.id} at ${node.address}.`);
    console.log(`Start it with the same options: vlot --dir ${directory.path} ...`);
    console.log("Join other nodes to it with empty directories.");
    return 0;
  } finally {
    directory.close();
  }
}

/** Connects as the new node will: with the token; or with the cluster password, and by TLS if the links between nodes use it. */
function askAsNode(config: Config): AskNode {
  if (requiresToken(config)) encryptByToken(clusterTokensIn(config.get("cluster-token")), true);
  else if (linkEncryptionOf(config) === "yes")
    encryptConnections(tlsFlagsOf(config), keyPasswordVariableOf(config));
  const credentials = credentialsOf(config);
  return async (address, args) => {
    const answer = await askNodeWithin(timeoutMs, addressArgument(address), credentials, args);
    return answer.kind === "unreachable" ? answer.reason : answer;
  };
}

/** What the operator confirms. */
function consequences(
  { fates, lost, replaced, sources }: Takeover,
  keyCount: number,
  stampMs: number,
): readonly string[] {
  const slotsWhere = (is: (fate: SlotFate, slot: number) => boolean): string =>
    formatSlots(rangesOf((slot) => fates[slot] !== undefined && is(fates[slot], slot)));
  const isOwn = (at: number): boolean => finalSuccessorOf(lost, sources[at]?.id ?? "") === replaced;
  const ownFiles = sources.filter((_, at) => isOwn(at));
  const others = [...lost].filter(([id, { successor }]) => id !== replaced && successor === "");
  return [
    `Shard ${described(replaced, lost.get(replaced)?.nodes ?? [])} has no leader. A new shard replaces it for good.`,
    `The new shard gets the slots ${slotsWhere(({ owner }) => owner === replaced) || "(none)"}, with ${counted(keyCount, "key", "keys")} as of ${new Date(stampMs).toISOString()}.`,
    "All later writes to these slots are lost, even if the old nodes come back: those will stop serving.",
    ...lineFor(
      slotsWhere(({ owner, source }) => owner === replaced && source >= 0 && !isOwn(source)),
      "came to the lost shard after the backup. Their keys are taken from the backup of their previous owner.",
    ),
    ...lineFor(
      slotsWhere(({ owner, source }) => owner === replaced && source < 0),
      "are not in the backup. They will be EMPTY.",
    ),
    ...lineFor(
      slotsWhere(({ isKept }) => isKept),
      "were migrating to the lost shard. They stay with their previous owner, with the keys that it has.",
    ),
    ...lineFor(
      slotsWhere(
        ({ owner, isKept }, slot) =>
          owner !== replaced && !isKept && ownFiles.some(({ table }) => table.isOwn(slot)),
      ),
      "have left the lost shard since the backup. Their keys in the backup are dropped.",
    ),
    ...others.map(
      ([id, { nodes }]) => `Shard ${described(id, nodes)} is declared lost too. Restore it next.`,
    ),
  ];
}

function lineFor(slots: string, text: string): readonly string[] {
  return slots === "" ? [] : [`Slots ${slots} ${text}`];
}
