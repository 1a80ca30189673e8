// Whether two texts that clients have got within a session say the same, apart from what may differ: what single commands
// may answer otherwise is in expected-differences.ts, what only sessions show is here, each with its reason.

import { explanationOf } from "../comparison/expected-differences.ts";
import { elementsOf, replyEnd } from "../comparison/reply-text.ts";
import type { Args } from "../targets/target.ts";

/** Every reply and message in `text`; what is left at its end, if anything, as the last. */
export function repliesIn(text: string): string[] {
  const replies: string[] = [];
  let at = 0;
  while (at < text.length) {
    const end = replyEnd(text, at);
    if (end < 0) break;
    replies.push(text.slice(at, end));
    at = end;
  }
  if (at < text.length) replies.push(text.slice(at));
  return replies;
}

/** `calls` are those that may have been answered, by the client or a script of it. */
export function saySame(ours: string, theirs: string, calls: readonly Args[]): boolean {
  if (ours === theirs) return true;
  const left = inOneOrder(repliesIn(withNamesSorted(plain(ours))));
  const right = inOneOrder(repliesIn(withNamesSorted(plain(theirs))));
  return areSameReplies(left, right, calls);
}

function areSameReplies(left: readonly string[], right: readonly string[], calls: readonly Args[]): boolean {
  return (
    left.length === right.length && left.every((reply, at) => isSameReply(reply, right[at] ?? "", calls))
  );
}

function isSameReply(ours: string, theirs: string, calls: readonly Args[]): boolean {
  if (ours === theirs) return true;
  if (replyEnd(ours, 0) < 0 || replyEnd(theirs, 0) < 0) return isSameSoFar(ours, theirs, calls);
  if (
    calls.some((args) => namesOf(args).some((name) => explanationOf(name, { ours, theirs }, args) !== null))
  )
    return true;
  const left = elementsOf(ours);
  const right = elementsOf(theirs);
  if (left === null || right === null || ours[0] !== theirs[0]) return false;
  return areSameReplies(left, right, calls);
}

/**
 * Of two replies one has no end: more is on its way, or CLIENT REPLY has left out answers of a transaction, whose array then takes
 * in whatever follows. No difference of a whole reply is excused there, or what has yet to come would be missed.
 */
function isSameSoFar(ours: string, theirs: string, calls: readonly Args[]): boolean {
  const head = /^\*\d+\r\n/.exec(theirs)?.[0];
  if (head === undefined || !ours.startsWith(head)) return false;
  const left = repliesIn(ours.slice(head.length));
  const right = repliesIn(theirs.slice(head.length));
  return areSameReplies(left, right, calls);
}

/** With and without a subcommand. */
function namesOf([name = "", subname = ""]: Args): string[] {
  return [name.toLowerCase(), `${name}|${subname}`.toLowerCase()];
}

/** The servers here are built without these modules. */
const builtInModules = /modules\r\n\*4\r\n[^]*?\ntimeseries\r[^]*?args\r\n\*0\r\n/g;

/** Who answers HELLO is no secret. */
function plain(text: string): string {
  return text
    .replace(
      /(version\r\n)\$\d+\r\n[\d.]+(\r\n\$5\r\nproto\r\n:\d\r\n\$2\r\nid\r\n):\d+(\r\n\$4\r\nmode\r\n)\$\d+\r\n\w+/g,
      "$1$2$3",
    )
    .replace(builtInModules, "modules\r\n*0\r\n");
}

/** Redis goes through all patterns in the order of a hash that it draws anew at each start. */
function inOneOrder(replies: readonly string[]): string[] {
  const isOfPattern = (reply: string): boolean => /^[*>]4\r\n\$8\r\npmessage\r\n/.test(reply);
  const ordered: string[] = [];
  for (let from = 0; from < replies.length;) {
    let to = from + 1;
    while (isOfPattern(replies[from] ?? "") && isOfPattern(replies[to] ?? "")) to++;
    ordered.push(...replies.slice(from, to).sort());
    from = to;
  }
  return ordered;
}

/** And through a client's channels, when it leaves all of them. */
function withNamesSorted(text: string): string {
  return text.replace(outgoingMigrations, (run) => {
    const names = [...run.matchAll(outgoing)].map(([, name = ""]) => name).sort();
    let at = 0;
    return run.replace(outgoing, (one, name: string) => one.replace(name, names[at++] ?? ""));
  });
}

const outgoing = /[*>]3\r\n\$\d+\r\n(?:s|p)?unsubscribe\r\n(\$\d+\r\n[^\r]*\r\n):\d+\r\n/g;
const outgoingMigrations = new RegExp(`(?:${outgoing.source})+`, "g");
