// Remembers which nodes of this machine have been members of a shard, in a file beside each node's folder. Such a node that finds its
// folder empty may join its shard again, but must not bootstrap a new one in the old one's place. Deleting the file allows that
// again, also to a folder that a node has left: a smaller `processes` deletes it, or an operator does.

import { existsSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Clock } from "../base/clock.ts";
import type { Logger } from "../base/logger.ts";
import { messageOf } from "../base/message-of.ts";
import { orNull } from "../base/or-null.ts";
import { type Disk, DiskError, failureOf } from "../storage/disk/disk.ts";
import { unknownMember, writeFormerMember } from "../storage/notes/former-member.ts";
import { hasNode, markName, type PlannedNode, wasUsed } from "./plan.ts";

export interface MemberMarksOptions {
  /** The option `dir`. */
  readonly root: string;
  readonly nodes: readonly PlannedNode[];
  readonly disk: Disk;
  readonly clock: Clock;
  readonly logger: Logger;
}

const pollMs = 500;
const markText =
  "The node of this shard has been a member. If its folder is empty, it bootstraps no new shard while this file exists.\n";

/** Keeps the marks from now on, and returns the nodes with arguments that follow them at each start. */
export function withMemberMarks(options: MemberMarksOptions): readonly PlannedNode[] {
  const { root, nodes, disk, logger } = options;
  removeMarksBeyond(root, nodes.length);
  releaseUnmarked(options);
  keepMarks(options);
  return nodes.map((node, at) => ({
    port: node.port,
    directory: node.directory,
    get args(): readonly string[] {
      const mark = markPath(root, at + 1);
      if (!existsSync(mark)) return node.args;
      // Null for a directory that cannot be read, which the node reports.
      const hasData = orNull(() => hasNode(disk, node.directory), DiskError);
      if (hasData === true) return node.args;
      const hasLeft = orNull(() => wasUsed(disk, node.directory), DiskError) === true;
      if (hasData === false)
        logger.warning(
          `${node.directory} has ${hasLeft ? "left its shard" : "lost its data"}. The node on port ${node.port} can join its shard again, but does not bootstrap a new one. ` +
            `If the whole shard is lost, bring it back with vlot restore --rejoin. If it was removed on purpose, delete ${mark} and restart.`,
        );
      // A flag that is given twice causes a warning.
      const others = node.args.filter((arg) => !/^--(init|bootstrap-expect)(=|$)/.test(arg));
      return [...others, "--init=no", "--bootstrap-expect=0"];
    },
  }));
}

/** The shards beyond `count` have been removed, or the start would have been refused. A directory that cannot be changed is left to the nodes to report. */
export function removeMarksBeyond(root: string, count: number): void {
  try {
    for (const name of readdirSync(root))
      if (Number(/^shard-(\d+)\.member$/.exec(name)?.[1]) > count) rmSync(join(root, name));
  } catch (error) {
    if (!(error instanceof Error && "syscall" in error)) throw error;
  }
}

/** Lets the folders whose marks have been deleted bootstrap a shard. Without any mark, they may never have had one. */
function releaseUnmarked({ root, nodes, disk, logger }: MemberMarksOptions): void {
  const unmarked = nodes.filter((_, at) => !existsSync(markPath(root, at + 1)));
  if (unmarked.length === nodes.length) return;
  for (const { directory } of unmarked) {
    const error = failureOf(() => {
      if (hasNode(disk, directory) || !wasUsed(disk, directory)) return;
      writeFormerMember(disk, directory, { ...unknownMember, mayBootstrap: "yes" });
    });
    if (error !== null) logger.warning(`Could not prepare ${directory} for a new shard: ${error.message}`);
  }
}

/** Polls until every node has its mark. */
function keepMarks(options: MemberMarksOptions): void {
  const { root, nodes, disk, clock, logger } = options;
  try {
    let isComplete = true;
    for (const [at, { directory }] of nodes.entries()) {
      if (existsSync(markPath(root, at + 1))) continue;
      if (wasUsed(disk, directory)) writeFileSync(markPath(root, at + 1), markText);
      else isComplete = false;
    }
    if (!isComplete) clock.after(pollMs, () => keepMarks(options));
  } catch (error) {
    logger.warning(`Could not record in ${root} which shards have members here: ${messageOf(error)}`);
  }
}

function markPath(root: string, number: number): string {
  return join(root, markName(number));
}
