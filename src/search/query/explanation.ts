// The text of FT.EXPLAIN, in Redis' format.

import { unreachable } from "../../base/assert.ts";
import type { Budget } from "../../base/budget.ts";
import { unescaped } from "../words.ts";
import type { Clause, TermForm } from "./clauses.ts";
import { type FieldNode, type Knn, type Pattern, shapeRelations } from "./syntax.ts";

const formMarks: Readonly<Record<TermForm, string>> = { word: "", stem: "+", sound: "<", synonym: "~" };
const listNames = {
  and: "INTERSECT ",
  or: "UNION ",
  phrase: "EXACT ",
  not: "NOT",
  optional: "OPTIONAL",
} as const;

/** A term with the mark of its form. */
export function markedText(form: TermForm, text: string): string {
  return formMarks[form] + text;
}

/** Its lines. Throws BudgetError. */
export function explainQuery(filter: Clause, knn: Knn | null, budget: Budget): string[] {
  if (knn === null) return linesOf(filter, budget);
  const nearest = `K=${knn.count} nearest vectors to ${vectorText(knn)}}`;
  return filter.kind === "all"
    ? [`VECTOR {${nearest}`]
    : ["VECTOR {", ...indented(linesOf(filter, budget)), `} => {${nearest}`];
}

function linesOf(clause: Clause, budget: Budget): string[] {
  const names = clause.fields?.map(({ name }) => name).join("|");
  const prefix = names === undefined ? "" : `@${clause.fields!.length === 0 ? "NULL" : names}:`;
  const lines = bodyOf(clause, budget);
  budget.spend(prefix.length + 10 * lines.length);
  budget.reserve(prefix.length + 32 * lines.length);
  lines[0] = prefix + lines[0];
  lines[lines.length - 1] += attributesOf(clause);
  return lines;
}

function bodyOf(clause: Clause, budget: Budget): string[] {
  switch (clause.kind) {
    case "term":
      return [`${markedText(clause.form, clause.text) || '""'}${clause.isExpansion ? "(expanded)" : ""}`];
    case "pattern":
      return [patternText(clause.pattern)];
    case "and":
    case "or":
    case "phrase":
      return block(
        listNames[clause.kind],
        clause.children.flatMap((child) => linesOf(child, budget)),
      );
    case "not":
    case "optional":
      return block(listNames[clause.kind], linesOf(clause.child, budget));
    case "field":
      return clause.field === null ? ["<empty>"] : fieldLines(clause.node);
    case "missing":
      return [`ISMISSING{${clause.field.name}}`];
    case "keys":
      return [`IDS {${clause.keys.join(",")}}`];
    case "all":
      return ["<WILDCARD>"];
    case "nothing":
      return ["<empty>"];
    default:
      return unreachable(clause);
  }
}

function fieldLines(node: FieldNode): string[] {
  switch (node.kind) {
    case "tags":
      return block(
        `TAG:@${node.field} `,
        node.patterns.flatMap((each) =>
          each.kind === "exact" && each.words !== undefined ? tagLines(each.words) : patternText(each),
        ),
      );
    case "range": {
      const [lower, upper] = [node.excludesMin ? "<" : "<=", node.excludesMax ? "<" : "<="];
      return [`NUMERIC {${decimal(node.min)} ${lower} @${node.field} ${upper} ${decimal(node.max)}}`];
    }
    case "circle":
      return [
        `GEO ${node.field}:{${decimal(node.longitude)},${decimal(node.latitude)} --> ${decimal(node.radius)} ${node.unit}}`,
      ];
    case "shape":
      return [`GEOSHAPE{${shapeRelations.indexOf(node.relation) + 1} ${node.text}}`];
    case "vector-range":
      return [
        `VECTOR {Vectors that are within ${short(node.radius)} distance radius from ${vectorText(node)}}`,
      ];
    default:
      return unreachable(node);
  }
}

function tagLines(words: readonly string[]): string[] {
  return words.length === 1 ? [words[0] || '""'] : block("INTERSECT ", words);
}

function vectorText({ distanceName, field, written }: Omit<Knn, "count">): string {
  const { attributes = [], parameterName = "" } = written ?? {};
  const details = Array.from(attributes, ([name, value]) => `, ${name} = ${value}`).join("");
  const yields = distanceName === null ? "" : `, yields distance as \`${distanceName}\``;
  return `\`$${parameterName}\` in vector index associated with field @${field}${details}${yields}`;
}

function patternText({ kind, text }: Pattern): string {
  if (kind === "exact") return text || '""';
  const [before, after] = [kind === "suffix" || kind === "infix", kind === "prefix" || kind === "infix"];
  return `${kind.toUpperCase()}{${before ? "*" : ""}${kind === "wildcard" ? unescaped(text) : text}${after ? "*" : ""}}`;
}

function attributesOf({ isInOrder, kind, slop, weight }: Clause): string {
  const attributes = weight === 1 ? [] : [`$weight: ${short(weight)};`];
  if (kind === "term") return weight === 1 ? "" : ` => {${attributes[0]}}`;
  if (slop !== null) attributes.push(`$slop: ${slop};`);
  if (slop !== null || isInOrder === true) attributes.push(`$inorder: ${isInOrder === true};`);
  return attributes.length === 0 ? "" : ` => { ${attributes.join(" ")} }`;
}

function block(name: string, lines: readonly string[]): string[] {
  return [`${name}{`, ...indented(lines), "}"];
}

function indented(lines: readonly string[]): string[] {
  return lines.map((line) => `  ${line}`);
}

function decimal(value: number): string {
  return Number.isFinite(value) ? value.toFixed(6) : value < 0 ? "-inf" : "inf";
}

/** With six significant digits. */
function short(value: number): string {
  return String(Number(value.toPrecision(6)));
}
