// The syntax tree of a query. Parameters have been replaced by their values, and escapes are resolved. Case and stop words are as they
// were written: they depend on the index.

export interface Query {
  readonly filter: QueryNode;
  readonly knn: Knn | null;
}

/** `filter=>[KNN count @field $vector …]` */
export interface Knn extends VectorClause {
  readonly count: number;
}

interface VectorClause extends FieldName {
  /** The bytes of the parameter. */
  readonly vector: string;
  /** For FT.EXPLAIN. */
  readonly written?: {
    readonly parameterName: string;
    readonly attributes: readonly (readonly [string, string])[];
  };
  /** The name under which rows have the distance. A KNN always has one. */
  readonly distanceName: string | null;
  readonly options: VectorOptions;
}

export interface VectorOptions {
  /** EF_RUNTIME; null for that of the field. */
  readonly ef: number | null;
  /** Every candidate is compared, even if there is a graph. */
  readonly isExact: boolean;
}

export interface FieldName {
  readonly field: string;
  /** In the query, for errors; null for a field that an option names. */
  readonly offset: number | null;
}

/** What a word or a tag must be like. A wildcard pattern has `*`, `?` and backslash escapes. */
export type Pattern =
  /** `words` are those of a tag, for FT.EXPLAIN. */
  | { readonly kind: "exact"; readonly text: string; readonly words?: readonly string[] }
  | { readonly kind: "prefix" | "suffix" | "infix" | "wildcard"; readonly text: string }
  | { readonly kind: "fuzzy"; readonly text: string; readonly distance: number };

export interface NumberRange {
  readonly min: number;
  readonly max: number;
  readonly excludesMin: boolean;
  readonly excludesMax: boolean;
}

export interface Circle {
  readonly longitude: number;
  readonly latitude: number;
  readonly radiusMetres: number;
  /** As they were written. */
  readonly radius: number;
  readonly unit: string;
}

/** The attributes `$slop`, `$inorder` and `$phonetic`; null where one is not given. */
export interface WordOptions {
  /** How many other words may be between those of an intersection. */
  readonly slop: number | null;
  readonly isInOrder: boolean | null;
  readonly isPhonetic: boolean | null;
}

/** A condition on the words of TEXT fields. */
export type TextNode =
  { readonly kind: "word"; readonly pattern: Pattern } | { readonly kind: "phrase"; readonly text: string };

/** The relations of a document's shape to the shape in a query. FT.EXPLAIN numbers them from 1 in this order. */
export const shapeRelations = ["CONTAINS", "WITHIN", "DISJOINT", "INTERSECTS"] as const;

/** A condition on one field. */
export type FieldNode =
  | (FieldName & { readonly kind: "tags"; readonly patterns: readonly Pattern[] })
  | (FieldName & NumberRange & { readonly kind: "range" })
  | (FieldName & Circle & { readonly kind: "circle" })
  | (FieldName & {
      readonly kind: "shape";
      readonly relation: (typeof shapeRelations)[number];
      readonly text: string;
    })
  | (VectorClause & { readonly kind: "vector-range"; readonly radius: number });

export type QueryNode =
  | TextNode
  | FieldNode
  | { readonly kind: "all" }
  | (FieldName & { readonly kind: "missing" })
  | { readonly kind: "and" | "or"; readonly children: readonly QueryNode[] }
  | { readonly kind: "not" | "optional"; readonly child: QueryNode }
  | { readonly kind: "weighted"; readonly weight: number; readonly child: QueryNode }
  | { readonly kind: "word-options"; readonly options: Partial<WordOptions>; readonly child: QueryNode }
  /** The words in `child` are looked for in these fields only. */
  | { readonly kind: "in-fields"; readonly fields: readonly FieldName[]; readonly child: QueryNode };

/** The node and all below it. */
export function nodesIn(node: QueryNode): readonly QueryNode[] {
  const children = "children" in node ? node.children : "child" in node ? [node.child] : [];
  return [node, ...children.flatMap(nodesIn)];
}
