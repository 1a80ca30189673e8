// Why a node keeps a folder with the files of an earlier node, in `raft_kept_dir` of INFO.

/** Each with the end of a sentence for people. */
export const keptReasons = {
  unchecked: "it has not been compared with a cluster's log yet",
  "other-cluster": "it has the data of another cluster",
  "lost-writes": "it has committed entries that the cluster has lost",
  "corrupt-values": "it may have good copies of the cluster's corrupt keys",
  undeletable: "it is no longer needed, but could not be deleted",
  unknown: "it cannot be compared with the cluster's log",
} as const;

export type KeptReason = keyof typeof keptReasons;

/** For a word from another node. */
export function isKeptReason(word: string): word is KeptReason {
  return Object.hasOwn(keptReasons, word);
}
