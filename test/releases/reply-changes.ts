// What the entries of changed-results.ts ask about a call, and how they compare or reduce replies.

import { isError, objectOf } from "./replies.ts";

/** The query with the parameters that it uses. */
export function textOf({ args }) {
  const at = args.indexOf("PARAMS");
  return args[2].replace(/\$([wgp])\b/g, (written, name) =>
    at < 0 ? written : args[args.indexOf(name, at + 2) + 1],
  );
}

export function definitionOf({ args, earlier }) {
  return (
    earlier
      .find(([name, index]) => name === "FT.CREATE" && (index === args[1] || args[1] === "a"))
      ?.join(" ") ?? ""
  );
}

export function hasShortAffix(call) {
  return /(?<![\w\x80-\xff])\w\*|\*\w(?![\w\x80-\xff])/.test(textOf(call));
}

export function hasTwoReadings(call) {
  const text = call.args[2];
  return /\\\w|w'\$|["'].*\$.*["']/.test(text) || textOf(call).split("\\").length > text.split("\\").length;
}

/** Whether no document is lost. That cannot be asked of a negation or a KNN query, and of an aggregation only without steps. */
export function findsMore(before, now, { name, args }, isOfDocuments = false) {
  if (name === "ft.aggregate" && /LIMIT|GROUPBY|FILTER|APPLY|SORTBY/.test(args.join(" ")))
    return !isError(now) || /VALUE|PARSE_ARGS/.test(now);
  if (isError(now)) return false;
  if (isError(before) || before.rows === undefined || (isOfDocuments ? /KNN/ : /(?<!\\)-|KNN/).test(args[2]))
    return true;
  const ids = new Set(now.rows.map(({ id }) => id));
  return now.rows.length >= before.rows.length && before.rows.every(({ id }) => ids.has(id));
}

export function hasNumber({ args }) {
  return /\d/.test(args[3]);
}

export function positions(before, now) {
  return isError(before) || isError(now)
    ? [[before, now]]
    : [before].flat().map((old, at) => [old, [now].flat()[at]]);
}

export function omitted(object, names) {
  return Object.fromEntries(Object.entries(object).filter(([name]) => !names.test(name)));
}

export function byKey(rows) {
  return rows.toSorted((one, other) => one.id.localeCompare(other.id));
}

/** Of equal names, the first counts. */
export function withSortedFields(row) {
  return {
    ...row,
    fields: [...new Map(row.fields.toReversed())].toSorted(([one], [other]) => one.localeCompare(other)),
  };
}

export function withFields(value, keeps) {
  return { ...value, rows: value.rows.map((row) => ({ ...row, fields: row.fields.filter(keeps) })) };
}

export function withValues(value, convert) {
  const rows = value.rows.map((row) => ({
    ...row,
    fields: row.fields.map(([name, text]) => [name, convert(name, text)]),
  }));
  return { ...value, rows };
}

/** All numbers with a long fraction, to five digits. */
export function rounded(value) {
  const text = JSON.stringify(value).replace(/\d+\.\d{6,}(e-\d+)?/g, (number) =>
    String(Number(Number(number).toPrecision(5))),
  );
  return JSON.parse(text);
}

/** Without the text of the last failure, and with the flags of fields in one order. */
export function comparableInfo(info) {
  if (isError(info)) return info;
  const errors = omitted(objectOf(info["Index Errors"]), /^last indexing error$/);
  return { ...info, "Index Errors": errors, attributes: info.attributes.map(withSortedFlags) };
}

function withSortedFlags(field) {
  return Array.isArray(field) ? field.toSorted() : { ...field, flags: field.flags.toSorted() };
}

/** Whether `now` has all of `before`: each member of an object, and the elements of an array in their order. */
export function isWithin(before, now) {
  if (typeof before !== "object" || typeof now !== "object") return before === now;
  if (!Array.isArray(before))
    return Object.entries(before).every(([name, each]) => isWithin(each, objectOf(now)[name]));
  let at = 0;
  for (const each of now) if (at < before.length && isWithin(before[at], each)) at++;
  return at === before.length;
}
