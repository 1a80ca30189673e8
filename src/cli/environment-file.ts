// Reads an EnvironmentFile as systemd does (systemd.exec(5)), so that a subcommand sees the variables that the service gets. It is no shell
// script: nothing is expanded, a # within a line begins no comment, and a line without a valid name, as with `export`, is ignored.

const quoted = /[ \t]*(?:'([^']*)'?|"((?:\\[^]|[^"\\])*)"?)/g;
/** A comment, or a name with the quoted parts of its value and the unquoted rest. */
const line = new RegExp(
  String.raw`[ \t\r\n]*(?:[#;][^\r\n]*|(?<name>[^=\r\n]*)(?:=(?<parts>(?:${quoted.source})*)[ \t]*(?<rest>(?:\\[^]?|[^\\\r\n])*))?)`,
  "g",
);

/** The variables that `text` sets. */
export function variablesIn(text: string): Record<string, string> {
  const variables: Record<string, string> = {};
  for (const { groups: { name = "", parts, rest = "" } = {} } of text.matchAll(line))
    if (parts !== undefined && /^[A-Za-z_]\w*[ \t]*$/.test(name))
      variables[name.trimEnd()] = withoutQuotes(parts) + rest.replace(/\\[\r\n]|\\([^]?)|[ \t]+$/g, "$1");
  return variables;
}

function withoutQuotes(parts: string): string {
  return parts.replace(
    quoted,
    (_, single: string | undefined, double: string) => single ?? double.replace(/\\\n|\\(["\\`$])/g, "$1"),
  );
}
