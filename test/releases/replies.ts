// Replies as values that a changed result can be described on. A scalar is its type byte and its text, such as `$abc` or `:1`.

import { bulkOf, elementsOf } from "../differential/comparison/reply-text.ts";

/** A reply of FT.SEARCH or FT.AGGREGATE becomes `{ total, rows }` in both protocols, and that of FT.INFO an object. */
export function valueOf(args, reply) {
  const value = treeOf(reply);
  const name = args[0].toLowerCase();
  if (typeof value === "string") return value;
  if (name === "ft.info") return objectOf(value);
  if (name === "ft.search" || name === "ft.aggregate") {
    const isCursor = args.some((arg) => arg.toUpperCase() === "WITHCURSOR");
    // The id of a cursor is random.
    const page = isCursor ? value[0] : value;
    return Array.isArray(page) ? resp2Rows(page, args) : resp3Rows(page);
  }
  return value;
}

export function isError(value) {
  return typeof value === "string" && value.startsWith("-");
}

/** Of a map, or of names and values in turn. */
export function objectOf(value) {
  if (!Array.isArray(value)) return value;
  return Object.fromEntries(pairsOf(value));
}

function treeOf(reply) {
  const items = elementsOf(reply)?.map(treeOf);
  if (items === undefined || reply.startsWith("*-"))
    return bulkOf(reply) === null ? reply.slice(0, -2) : `$${bulkOf(reply)}`;
  if (reply[0] === "%") return objectOf(items);
  return reply[0] === "*" ? items : { [reply[0]]: items };
}

function pairsOf(list) {
  return list.flatMap((name, at) => (at % 2 === 0 ? [[name.slice(1), list[at + 1]]] : []));
}

function resp2Rows([total, ...items], args) {
  if (args[0].toLowerCase() === "ft.aggregate")
    return { total, rows: items.map((row) => ({ fields: pairsOf(row) })) };
  const has = (option) => args.slice(3).some((arg) => arg.toUpperCase() === option);
  const rows = [];
  while (items.length > 0)
    rows.push({
      id: items.shift(),
      score: has("WITHSCORES") ? items.shift() : undefined,
      payload: has("WITHPAYLOADS") ? items.shift() : undefined,
      sortkey: has("WITHSORTKEYS") ? items.shift() : undefined,
      fields: Array.isArray(items[0]) ? pairsOf(items.shift()) : [],
    });
  return { total, rows };
}

function resp3Rows({ results, total_results: total, ...rest }) {
  const rows = results.map(({ extra_attributes: fields = {}, ...row }) => ({
    ...row,
    fields: Object.entries(fields),
  }));
  return { ...rest, total, rows };
}
