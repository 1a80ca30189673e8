// Findings about the folders with the files of earlier nodes that a node keeps.

import { isKeptReason, type KeptReason, keptReasons } from "../base/kept-reasons.ts";
import { formatAddress } from "../config/parse-value.ts";
import type { Finding } from "./finding.ts";
import type { NodeAnswer } from "./node-view.ts";
import { bytesText } from "./phrases.ts";

const takeKeys = "take keys from it with vlot restore --keys";
const deletion = "When you no longer need it, delete it on that machine:";

const advices: Readonly<Record<KeptReason, string>> = {
  unchecked:
    "The node deletes it when it has joined the same cluster again and caught up. Delete it yourself only if that cluster is healthy:",
  "other-cluster": `It may be the last copy of those data. You can ${takeKeys}. ${deletion}`,
  "lost-writes": `List them with vlot log, or ${takeKeys}. ${deletion}`,
  "corrupt-values": `You can ${takeKeys}. The node deletes it when no key is corrupt any more. To delete it before that:`,
  undeletable: "The node's log has the error. Delete it on that machine:",
  unknown:
    "Its files are corrupt, or too old. Unless a disk of the cluster was restored from an older copy, the cluster has all its writes. Delete it on that machine:",
};

/** A hint for each folder; a risk on a node that lacks disk space. */
export function keptFolders(answers: readonly NodeAnswer[]): readonly Finding[] {
  return answers.flatMap(({ address, info }) =>
    keptValues(info).flatMap((value): readonly Finding[] => {
      const [, bytes, reason = "", path] = /^bytes=(\d+),reason=([^,]*),.*?path=(.*)$/.exec(value) ?? [];
      if (path === undefined) return [];
      // agreement-rules.ts reports a node that has diverged.
      if (path === info.get("raft_lost_writes_dir")) return [];
      const lacksSpace = info.get("raft_disk_full") === "yes" || info.get("raft_disk_nearly_full") === "yes";
      const known = isKeptReason(reason) ? reason : "unknown";
      return [
        {
          // Manual: `of an earlier node's files` See [folders of earlier nodes](membership.md#folders-of-earlier-nodes). It is a risk if the node lacks disk space.
          severity: lacksSpace ? "risk" : "hint",
          text: `${formatAddress(address)} ${lacksSpace ? "lacks disk space, and " : ""}keeps ${bytesText(Number(bytes))} of an earlier node's files in ${path}: ${keptReasons[known]}.`,
          advice: advices[known],
          command: `rm -r ${/^[\w./-]+$/.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`}`,
        },
      ];
    }),
  );
}

function keptValues(info: NodeAnswer["info"]): readonly string[] {
  const values: string[] = [];
  while (info.get(`raft_kept_dir${values.length}`) !== "")
    values.push(info.get(`raft_kept_dir${values.length}`));
  return values;
}
