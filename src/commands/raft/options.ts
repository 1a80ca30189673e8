// RAFT.OPTIONS: what a new node copies from a member (setup/option-survey.ts). The reply is that of CONFIG GET *, but with the node's own
// values of cluster-wide options, and with the secrets of its archive.
//
// RAFT.OPTIONS HASHES key: the secrets that CONFIG GET * leaves out, each as its HMAC under that key, so that `vlot doctor` can compare them.

import { bytesOf, utf8Of } from "../../base/byte-strings.ts";
import { copiedOptionsLevel } from "../../base/version.ts";
import type { Config } from "../../config/config.ts";
import { options } from "../../config/options.ts";
import { localCommand } from "../../engine/command.ts";
import type { LocalContext } from "../../engine/context.ts";
import { errors } from "../../resp/errors.ts";
import { linkErrors } from "../../resp/link-errors.ts";
import { raftFacts } from "./facts.ts";

/** The field of the reply that has `ServerPort.archiveAccess`. */
export const archiveAccessField = "archive-access";

export const optionsCommand = localCommand({
  ...raftFacts,
  name: "raft.options",
  since: "0.19.0",
  level: copiedOptionsLevel,
  summary: "Internal: returns the options that a new node copies, or keyed hashes of the secrets.",
  flags: [...raftFacts.flags, "no_multi"],
  syntax: "[HASHES secret]",
  run({ client, config, reply, server }, args) {
    if (args.length === 3 && args[1]!.toUpperCase() === "HASHES")
      return writeFields(reply, hashesOf(config, args[2]!));
    if (args.length > 1) return reply.error(errors.syntax);
    const { encryption } = client;
    if (encryption?.tokenId === undefined || !encryption.isCertified)
      return reply.error(linkErrors.onlyByToken);
    const fields = options
      .filter(
        ({ hidden, name }) =>
          hidden !== true && !(name === "requirepass" && server.access.isNodePasswordIgnored),
      )
      .flatMap(({ name }) => [name, config.ownText(name)]);
    const later = client.answerLater();
    server.archiveAccess((json) =>
      later.answer((out) => writeFields(out, [...fields, archiveAccessField, utf8Of(json)])),
    );
  },
});

/** Names and hashes in turn, of those that are set. */
function hashesOf(config: Config, key: string): readonly string[] {
  return options
    .filter(({ hidden, name, secret }) => hidden === true && secret === true && config.text(name) !== "")
    .flatMap(({ name }) => [
      name,
      new Bun.CryptoHasher("sha256", bytesOf(`options ${key}`))
        .update(config.text(name), "latin1")
        .digest("hex"),
    ]);
}

function writeFields(reply: LocalContext["reply"], fields: readonly string[]): void {
  reply.map(fields.length / 2);
  for (const text of fields) reply.bulk(text);
}
