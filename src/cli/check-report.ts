// What `vlot check` has found in a directory: as an exit status, and for people.

import { basename } from "node:path";
import { damagedExitStatus, foreignExitStatus, startExitStatus } from "../config/config-error.ts";
import { formatAddress } from "../config/parse-value.ts";
import type { CheckedNode, CheckReport } from "../storage/check/check-directory.ts";
import type { Finding, Severity } from "../storage/check/check-finding.ts";
import { stagedName } from "../storage/shard-folders.ts";
import { statusOfFindings } from "./failures.ts";
import { counted } from "./terminal.ts";

/** The exit status for what was found. */
export function statusOf({ kind, findings }: CheckReport): number {
  return kind === "nothing" ? startExitStatus : statusOfFindings(findings);
}

/** The report of a machine's directory, with the findings in the folders of its `shards`. */
export function wholeReport(report: CheckReport, shards: readonly CheckReport[]): CheckReport {
  return { ...report, findings: [report, ...shards].flatMap(({ findings }) => findings) };
}

/** One verdict covers the directory and its `shards`. */
export function reportText(report: CheckReport, shards: readonly CheckReport[]): string {
  const { path, kind, node, findings } = report;
  if (kind === "nothing") return `${path}: no vlot data found.`;
  const own =
    node === null && shards.length > 0
      ? [
          `${path}: a data directory with ${counted(shards.length, "shard", "shards")}`,
          ...findings.map(findingLine),
        ]
      : linesOf(report);
  const whole = {
    ...wholeReport(report, shards),
    node: node ?? shards.find((each) => each.node !== null)?.node ?? null,
  };
  const empty =
    whole.node === null ? [] : shards.filter((each) => each.node === null).map((each) => basename(each.path));
  const gap = empty.length === 0 ? "" : ` This machine has no data of ${empty.join(", ")}.`;
  return [...own, ...shards.flatMap(linesOf), verdictOf(whole) + gap].join("\n");
}

function linesOf({ path, kind, node, founderPromise, findings }: CheckReport): string[] {
  if (kind === "nothing") return [`${path}: missing or empty`];
  const lines = [`${path}: ${kind === "node" ? "the files of a node" : "a data directory"}`];
  if (node === null) lines.push("  no node: it belongs to no cluster");
  else lines.push(...nodeLines(node).map((line) => `  ${line}`));
  if (founderPromise !== "") lines.push(`  gave its bootstrap vote to ${founderPromise}`);
  return [...lines, ...findings.map(findingLine)];
}

function nodeLines({ identity, hardState, snapshot, log, membership }: CheckedNode): string[] {
  const lines: string[] = [];
  if (identity !== null) {
    const { nodeId, clusterId, address } = identity;
    lines.push(`node ${nodeId} of cluster ${clusterId}, at ${formatAddress(address)}`);
    if (membership?.membership.members.some(({ id, isWitness }) => id === nodeId && isWitness))
      lines.push("a witness: it has the end of the log, and no data");
  }
  if (hardState !== null) {
    const { currentTerm, votedFor, securedIndex } = hardState;
    const vote = votedFor === 0 ? "no vote" : `vote for node ${votedFor}`;
    lines.push(`term ${currentTerm}, ${vote}; known to be committed up to index ${securedIndex}`);
  }
  if (snapshot !== null) {
    const { point, sizeBytes } = snapshot;
    lines.push(`snapshot: up to index ${point.index} of term ${point.term}, in ${sizeBytes} bytes`);
  }
  if (log !== null) {
    const { entryCount, firstIndex, lastIndex, lastTerm, segmentCount, sizeBytes } = log;
    const entries =
      entryCount === 0
        ? "no entries"
        : `${counted(entryCount, "entry", "entries")}, ${firstIndex} to ${lastIndex}, the last of term ${lastTerm}`;
    lines.push(`log: ${entries}, in ${counted(segmentCount, "segment", "segments")} of ${sizeBytes} bytes`);
  }
  if (membership !== null) {
    const members = membership.membership.members.map(({ id, host, isWitness, port, voting }) => {
      const notes = [...(isWitness ? ["witness"] : []), ...(voting ? [] : ["not voting"])];
      return `${id} at ${formatAddress({ host, port })}${notes.length === 0 ? "" : ` (${notes.join(", ")})`}`;
    });
    const since = membership.index === 0 ? "since bootstrap" : `since index ${membership.index}`;
    lines.push(`members, ${since}: ${members.length === 0 ? "none" : members.join(", ")}`);
  }
  return lines;
}

function findingLine({ severity, path, offset, text }: Finding): string {
  // The messages of errors name their places themselves.
  if (text.includes(path)) return `${severity}: ${text}`;
  return `${severity}: ${path}${offset === null ? "" : ` at offset ${offset}`}: ${text}`;
}

function verdictOf(report: CheckReport): string {
  const count = (severity: Severity): number =>
    report.findings.filter((finding) => finding.severity === severity).length;
  const repairs = count("repair");
  switch (statusOf(report)) {
    case damagedExitStatus:
      if (count("damage") === 1 && report.findings.some(({ code }) => code === "VALUES_CORRUPT"))
        return "DAMAGED (1 finding): the other keys are intact. Start the node, and delete, overwrite or restore the corrupt keys unless it repairs them.";
      if (
        report.node !== null &&
        count("damage") === 1 &&
        report.findings.some(({ code }) => code === "VALUE_UNDECODABLE")
      )
        return "DAMAGED (1 finding): keep these files, as the other nodes may have the same value. Start the node: it halts, and vlot doctor shows how to continue.";
      return `DAMAGED (${counted(count("damage"), "finding", "findings")}): do not start a node on these corrupt files.`;
    case foreignExitStatus:
      if (report.findings.some(({ path }) => basename(path) === stagedName))
        return "NOT USABLE YET: run the interrupted command again.";
      return "NOT USABLE HERE: some files belong to another node or were written by a newer version; nothing else is wrong.";
    case startExitStatus:
      return `UNKNOWN: ${counted(count("unchecked"), "file", "files")} could not be read; run vlot check as the server's user.`;
    default:
      return repairs === 0 ? "SOUND." : `SOUND: the next start fixes what is marked "repair" (${repairs}).`;
  }
}
