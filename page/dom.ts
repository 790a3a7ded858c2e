/** Elements in few words. Text is always set as text, never as markup. */
type Child = Node | string;
type Attributes = Readonly<Record<string, string | number>>;

export function el<K extends keyof HTMLElementTagNameMap>(
  tag: K,
  attributes: Attributes = {},
  ...children: readonly Child[]
): HTMLElementTagNameMap[K] {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, `${value}`);
  element.append(...children);
  return element;
}

export function svg<K extends keyof SVGElementTagNameMap>(
  tag: K,
  attributes: Attributes = {},
  ...children: readonly Child[]
): SVGElementTagNameMap[K] {
  const element = document.createElementNS('http://www.w3.org/2000/svg', tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, `${value}`);
  element.append(...children);
  return element;
}

export function button(text: string, onClick: () => void): HTMLButtonElement {
  const element = el('button', { type: 'button' }, text);
  element.addEventListener('click', onClick);
  return element;
}

export function table(head: readonly string[], rows: readonly (readonly Child[])[]): HTMLElement {
  const cells = (tag: 'th' | 'td', texts: readonly Child[]): HTMLElement[] =>
    texts.map((text) => el(tag, tag === 'th' ? { scope: 'col' } : {}, text));
  const body = rows.map((row) => el('tr', {}, ...cells('td', row)));
  const parts = [el('thead', {}, el('tr', {}, ...cells('th', head))), el('tbody', {}, ...body)];
  return el('div', { class: 'wide', tabindex: 0 }, el('table', {}, ...parts));
}
