// What the page shows, as data, and how that comes into the document. Texts become text nodes and nothing else: whatever users have written
// stays what it is. Views are functions from data to these records, so they can be read without a browser.

export interface Piece {
  readonly tag: string;
  readonly attributes: Attributes;
  readonly children: readonly Child[];
}

export type Child = Piece | string;

/** True is an attribute without a value; false and undefined are none. Functions hear the event of their name. */
export type Attributes = Readonly<Record<string, string | number | boolean | undefined | Handler>>;

type Handler = (event: Event) => void;
type Content = Child | null | false | readonly Content[];

const svgNamespace = "http://www.w3.org/2000/svg";
const svgTags: ReadonlySet<string> = new Set(["svg", "path", "line", "circle"]);

/** A piece of the page. What is null or false among its children is left out. */
export function h(tag: string, attributes: Attributes | null, ...children: readonly Content[]): Piece {
  return { tag, attributes: attributes ?? {}, children: flat(children) };
}

function flat(contents: readonly Content[]): Child[] {
  return contents.flatMap((content) => {
    if (content === null || content === false) return [];
    return isList(content) ? flat(content) : [content];
  });
}

function isList(content: Child | readonly Content[]): content is readonly Content[] {
  return Array.isArray(content);
}

/** The text of a piece of the page, without its markup. */
export function textOf(child: Child): string {
  return typeof child === "string" ? child : child.children.map(textOf).join(" ");
}

/** Makes `parent` contain these, changing no more than differs: focus, selection and what was typed stay. */
export function show(parent: Node, children: readonly Child[]): void {
  for (const [at, child] of children.entries()) {
    const old = parent.childNodes[at];
    if (typeof child === "string") {
      if (old instanceof Text) {
        if (old.data !== child) old.data = child;
      } else put(parent, document.createTextNode(child), old);
    } else if (old instanceof Element && old.localName === child.tag) update(old, child);
    else put(parent, made(child), old);
  }
  while (parent.childNodes.length > children.length) parent.lastChild?.remove();
}

function put(parent: Node, node: Node, old: ChildNode | undefined): void {
  if (old === undefined) parent.appendChild(node);
  else old.replaceWith(node);
}

function made(piece: Piece): Element {
  const element = svgTags.has(piece.tag)
    ? document.createElementNS(svgNamespace, piece.tag)
    : document.createElement(piece.tag);
  update(element, piece);
  return element;
}

const handlers = new WeakMap<Element, Map<string, Handler>>();

function update(element: Element, { attributes, children }: Piece): void {
  const heard = handlers.get(element) ?? new Map<string, Handler>();
  handlers.set(element, heard);
  const wanted = new Map(Object.entries(attributes));
  for (const { name } of [...element.attributes]) {
    // The browser sets `open` itself when the user expands an element.
    if (!wanted.has(name) && name !== "open") element.removeAttribute(name);
  }
  for (const name of heard.keys()) if (!wanted.has(name)) heard.delete(name);
  for (const [name, value] of wanted) {
    if (typeof value === "function") {
      if (!heard.has(name)) element.addEventListener(name, (event) => heard.get(name)?.(event));
      heard.set(name, value);
    } else if (value === undefined || value === false) element.removeAttribute(name);
    else {
      const text = value === true ? "" : String(value);
      if (element.getAttribute(name) !== text) element.setAttribute(name, text);
    }
  }
  show(element, children);
}
