// Makes elements. No text is ever read as HTML.
const UNSAFE = /(?![\t\n\r])[\p{Cc}\p{Bidi_Control}]/gu;
const SHOWN_OPTIONS = new Set(['title', 'ariaLabel', 'alt', 'placeholder']);

/**
 * Spells out control characters, and those that turn the direction of writing: with U+202E, a program could pass for a PDF file.
 * @template T
 * @param {T} value Anything but a string stays as it is.
 * @returns {T | string}
 */
export const spelt = value => (typeof value === 'string'
  ? value.replace(UNSAFE, one => `\\u${one.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}`)
  : value);

const flat = children => children.flat(Infinity).filter(child => child || child === 0).map(spelt);
let lastId = 0;

/** `name` is a tag with its classes, such as "p.soft". Children may be nested lists; null, false and "" are left out. */
export function el(name, options = {}, ...children) {
  const [tag, ...classes] = name.split('.');
  const made = document.createElement(tag);
  made.classList.add(...classes.filter(Boolean));
  made.append(...flat(children));
  for (const [option, value] of Object.entries(options)) {
    if (value === undefined) continue;
    if (option.startsWith('on')) made.addEventListener(option.slice(2), value);
    else if (option === 'style') Object.assign(made.style, value);
    else if (SHOWN_OPTIONS.has(option)) made[option] = spelt(value);
    else if (option in made && option !== 'list') made[option] = value;
    else made.setAttribute(option, value);
  }
  return made;
}

export function svg(tag, attributes, ...children) {
  const made = document.createElementNS('http://www.w3.org/2000/svg', tag);
  for (const [name, value] of Object.entries(attributes)) made.setAttribute(name, value);
  made.append(...flat(children));
  return made;
}

/** Replaces the children. If one of them had the focus, its successor with the same name gets it. */
export function fill(parent, ...children) {
  const focused = document.activeElement;
  const nameOf = one => one.ariaLabel ?? one.textContent;
  parent.replaceChildren(...flat(children));
  if (focused && !focused.isConnected) {
    [...parent.querySelectorAll(focused.localName)].find(one => nameOf(one) === nameOf(focused))?.focus({ preventScroll: true });
  }
}

export const newId = () => `id${++lastId}`;

/** The address of a view. */
export const href = (view, ...names) => `#/${[view, ...names].map(encodeURIComponent).join('/')}`;
export const go = (view, ...names) => { location.hash = href(view, ...names); };

export function debounced(work, ms = 250) {
  let timer;
  return () => {
    clearTimeout(timer);
    timer = setTimeout(work, ms);
  };
}
