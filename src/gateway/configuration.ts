// CONFIG GET and CONFIG SET on a gateway. Its own options are its own, and all others are those of the cluster.

import { bytesOf } from "../base/byte-strings.ts";
import { logSetSecrets } from "../commands/server/secret-options.ts";
import { isGatewayOption } from "../config/gateway-role.ts";
import { findOption } from "../config/options.ts";
import type { LocalContext } from "../engine/context.ts";
import { isErrorReply, textsIn } from "../engine/slots/encoded-replies.ts";
import type { Reply } from "../resp/reply.ts";
import type { CommandHost } from "./commands.ts";
import { pairsOf } from "./protocol.ts";
import { callServer } from "./server-calls.ts";

/** The options of the gateway override those of the home's leader. */
export function runConfigGet(
  { links }: Pick<CommandHost, "links">,
  context: LocalContext,
  args: readonly string[],
): void {
  const { client, config } = context;
  const patterns = args.slice(2);
  const own = config.getMatching(patterns).filter(([name]) => isOwn(name));
  const write = (reply: Reply, others: readonly (readonly [string, string])[]): void => {
    reply.map(own.length + others.length);
    for (const text of [...own, ...others].flat()) reply.bulk(text);
  };
  if (patterns.every(isOwn)) return write(context.reply, []);
  const later = client.answerLater();
  callServer(links, context, { args, protocol: 2 }, (answer) =>
    later.answer((reply) => {
      if (isErrorReply(answer)) return client.pass(bytesOf(answer));
      write(
        reply,
        pairsOf(textsIn(answer)).filter(([name]) => !isOwn(name)),
      );
    }),
  );
}

/** The gateway's options change last, and only if the cluster has taken its part. */
export function runConfigSet(
  { links }: Pick<CommandHost, "links">,
  context: LocalContext,
  args: readonly string[],
): void {
  const { client, config, reply, server } = context;
  const planned = config.plan(args.slice(2));
  if (typeof planned === "string") return reply.error(planned);
  const { own = [], other = [] } = Object.groupBy(pairsOf(args.slice(2)), ([name]) =>
    isOwn(name) ? "own" : "other",
  );
  const setOwn = (out: Reply): void => {
    const error = own.length === 0 ? null : config.set(own.flat());
    if (error !== null) return out.error(error);
    logSetSecrets({ client, config, server }, own.flat());
    out.ok();
  };
  if (other.length === 0) return setOwn(reply);
  const later = client.answerLater();
  callServer(links, context, { args: [...args.slice(0, 2), ...other.flat()] }, (answer) =>
    later.answer((out) => (isErrorReply(answer) ? client.pass(bytesOf(answer)) : setOwn(out))),
  );
}

function isOwn(name: string): boolean {
  const row = findOption(name);
  return row !== undefined && isGatewayOption(row);
}
