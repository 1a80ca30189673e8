// The one option table, and its index by every name an option is known under.

import { archiveOptions } from "./archive-options.ts";
import type { OptionRow, ValueOf } from "./option.ts";
import { raftOptions } from "./raft-options.ts";
import { redisOptions } from "./redis-options.ts";
import { timeSeriesOptions } from "./time-series-options.ts";
import { tlsOptions } from "./tls-options.ts";
import { vlotOptions } from "./vlot-options.ts";

const raftRows = raftOptions.map((row) => ({ raft: true as const, ...row }));
const table = [
  ...redisOptions,
  ...tlsOptions,
  ...raftRows,
  ...vlotOptions,
  ...timeSeriesOptions,
  ...archiveOptions,
] as const;

type SecretName = Extract<(typeof table)[number], { readonly secret: true }>["name"];
type FileRow = OptionRow & { readonly name: `${SecretName}-file`; readonly type: "path" };
type Row = (typeof table)[number] | FileRow;
/** The name of an option, as in `config.get("election-timeout")`. */
export type OptionName = Row["name"];
/** The type of an option's value. */
export type OptionValue<Name extends OptionName> = ValueOf<Extract<Row, { readonly name: Name }>>;

/** A row of the table, whose name is known to be an option's. */
export type NamedRow = OptionRow & { readonly name: OptionName };

/** Every option, in the order of the table. A secret is followed by its file option. */
export const options: readonly NamedRow[] = table.flatMap((row: NamedRow) => {
  const name = fileOptionOf(row);
  return name === undefined ? [row] : [row, fileRowOf(row, name)];
});

/** The option that names a file with the value of `row`; undefined unless that is a secret. */
export function fileOptionOf(row: NamedRow): FileRow["name"] | undefined {
  return row.secret === true ? `${row.name as SecretName}-file` : undefined;
}

function fileRowOf(secret: NamedRow, name: FileRow["name"]): FileRow {
  return {
    name,
    type: "path",
    group: secret.group,
    when: "start",
    sameOn: "none",
    default: "",
    ...(secret.raft === undefined ? {} : { raft: secret.raft }),
    aliases: (secret.aliases ?? []).map((alias) => `${alias}-file`),
    help: `File whose only line is the value of ${secret.name}, such as a container secret or a systemd credential. The node does not start if the file is unreadable or empty. SIGHUP reads it again. Empty: no file.`,
  };
}

/** The prefix under which RedisRaft's options are known to Redis. */
export const raftPrefix = "raft.";

const rowsByName = new Map(options.flatMap((row) => namesOf(row).map((name) => [name, row] as const)));

/** The row that `name` means, whatever its case: its own name, `raft.<name>` where RedisRaft has it, or an old name. */
export function findOption(name: string): NamedRow | undefined {
  return rowsByName.get(name.toLowerCase());
}

/** The option that is the same as `row` under another name, whichever of the two it is. */
export function twinOf(row: NamedRow): NamedRow | undefined {
  return options.find((other) => sameAs(row) === other.name || sameAs(other) === row.name);
}

function sameAs(row: OptionRow): string | undefined {
  return row.type === "enum" ? row.sameAs : undefined;
}

/** Every name an option is known under, its own first. */
export function namesOf(row: OptionRow): string[] {
  const bare = [row.name, ...(row.aliases ?? [])];
  return row.raft === undefined ? bare : [...bare, ...bare.map((name) => raftPrefix + name)];
}

/** The environment variable of an option: `VLOT_ELECTION_TIMEOUT`. */
export function environmentNameOf(row: OptionRow): string {
  return `VLOT_${row.name.toUpperCase().replaceAll("-", "_")}`;
}
