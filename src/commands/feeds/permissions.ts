// Who may create, drop and list change feeds. The matching keys and the streams count as keys of the command, so one selector must allow
// the command and all of them. A feed records all databases, so that selector must allow them all.

import type { FeedDefinition } from "../../keyspace/feeds/feed.ts";
import { withTag } from "../../keyspace/feeds/stream-names.ts";
import { feedErrors } from "../../resp/feed-errors.ts";
import { selectorsAllowing } from "../../engine/permissions/permission.ts";
import type { KeyUse, Selector } from "../../engine/permissions/selector.ts";
import { type PermissionContext, restrictedClient } from "../../engine/permissions/users.ts";
import type { LocalContext } from "../../engine/context.ts";

const reading: KeyUse = { reads: true, writes: false };
const writing: KeyUse = { reads: false, writes: true };

/** The error reply if the user may not run `CHANGEFEED subcommand` on the feed; else null. */
export function denialOfChange(
  context: PermissionContext,
  userId: string,
  subcommand: string,
  feed: FeedDefinition,
): string | null {
  const { commands, keyspace } = context;
  const user = restrictedClient(context, userId);
  if (user === null) return null;
  const tagged = withTag(feed.name.replace(/[*?[\\]/g, "\\$&"), "*");
  const mayRead = (selector: Selector): boolean => selector.allowsPattern(feed.pattern, reading);
  const writeRules = [
    (selector: Selector): boolean => selector.allowsKey(feed.name, writing),
    (selector: Selector): boolean => keyspace.shard === null || selector.allowsPattern(tagged, writing),
  ];
  // Below that level, any selector may give each of the permissions.
  const needsOne = keyspace.rules.needsOneSelector;
  const selectors = needsOne
    ? selectorsAllowing(user, commands, [`changefeed|${subcommand}`], "all")
    : user.selectors;
  const readers = selectors.filter(mayRead);
  if (readers.length === 0) return feedErrors.mayNotRead;
  const mayWrite = needsOne
    ? readers.some((selector) => writeRules.every((allows) => allows(selector)))
    : writeRules.every((allows) => selectors.some(allows));
  return mayWrite ? null : feedErrors.mayNotWrite;
}

export type FeedFilter = (feed: FeedDefinition, streamKeys: readonly string[]) => boolean;

/** Which feeds CHANGEFEED LIST shows to the client. A consumer needs the list, and often has no permission but to read the streams. */
export function listedFeedsOf({ client, commands, server }: LocalContext): FeedFilter {
  const user = server.access.user(client.user);
  if (user === undefined) return () => false;
  const listers = selectorsAllowing(user, commands, ["changefeed|list"], "all");
  const consumers = ["xrange", "xread", "xreadgroup"].flatMap((name) =>
    selectorsAllowing(user, commands, [name], "all"),
  );
  return ({ pattern }, streamKeys) =>
    listers.some((selector) => selector.allowsPattern(pattern, reading)) ||
    [...listers, ...consumers].some((selector) => streamKeys.some((key) => selector.allowsKey(key, reading)));
}
