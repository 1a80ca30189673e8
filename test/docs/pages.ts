// README.md and the pages under docs/, taken apart for the tests that hold them to their word.

import { readFileSync } from "node:fs";
import { join } from "node:path";

export const root = join(import.meta.dir, "..", "..");

export interface CodeBlock {
  /** What stands behind the opening fence. */
  readonly language: string;
  readonly lines: readonly string[];
}

export interface Page {
  /** From the top of the repository. */
  readonly path: string;
  readonly text: string;
  readonly blocks: readonly CodeBlock[];
  /** The text without its code blocks. */
  readonly prose: string;
  /** As links name its headings. */
  readonly anchors: ReadonlySet<string>;
}

const fenced = /^```(\w*)\n([\s\S]*?)^```$/gm;

export function readPages(): readonly Page[] {
  const names = [...new Bun.Glob("**/*.md").scanSync(join(root, "docs"))];
  return ["README.md", ...names.sort().map((name) => `docs/${name}`)].map(readPage);
}

function readPage(path: string): Page {
  const text = readFileSync(join(root, path), "utf8");
  const blocks = blocksIn(text);
  const prose = text.replace(fenced, "");
  const headings = [...prose.matchAll(/^#+ (.+)$/gm)].map(([, heading = ""]) => anchorOf(heading));
  return { path, text, blocks, prose, anchors: new Set(headings) };
}

function blocksIn(text: string): readonly CodeBlock[] {
  return [...text.matchAll(fenced)].map(([, language = "", code = ""]) => ({
    language,
    lines: code.trimEnd().split("\n"),
  }));
}

/** The code blocks under each heading of a page, and under its title. */
export function sectionsOf({ text }: Page): readonly { anchor: string; blocks: readonly CodeBlock[] }[] {
  return text
    .split(/^(?=##+ )/m)
    .map((part) => ({ anchor: anchorOf(/^#+ (.+)/.exec(part)?.[1] ?? ""), blocks: blocksIn(part) }));
}

export function anchorOf(heading: string): string {
  return heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N} _-]/gu, "")
    .replaceAll(" ", "-");
}
