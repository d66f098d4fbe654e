// A table of any length. Only the rows in sight are elements. It is one stop for the Tab key, and the arrow keys move within it.
import { button } from './controls.js';
import { debounced, el, fill } from './dom.js';
import { count } from './format.js';
import { problem } from './messages.js';
import { Pages } from './pages.js';

const ROW_PX = 44;
const SPARE_ROWS = 8;
const SETTLE_MS = 150;
// Browsers cut off taller elements. A longer list moves more than a pixel for each pixel of scrolling.
const HEIGHT_PX_MAX = 15_000_000;
const BUTTONS = /actions|choose/;
const CONTROLS = 'a, button, input';

export class LongList {
  #rows = new Map();
  #active = 0;
  #focusAt = null;
  #scale = 1;
  #heightRows = 0;
  #ending;
  #top = 0;
  #isFlying = false;
  #settle = debounced(() => this.#scrolled(), SETTLE_MS);

  /** Options: label, noun, columns as of a table, load as of Pages, ifEmpty. A fourth member of a column is a control for its head. */
  constructor(options) {
    this.options = options;
    this.pages = new Pages(options.load, () => this.#draw());
    this.window = el('div.window');
    this.space = el('div.space', {}, this.window);
    this.port = el('div.port', { role: 'rowgroup', onscroll: () => this.#scrolled(), onkeydown: event => this.#key(event) }, this.space);
    const heads = options.columns.map(([title, , classes, control]) => el(`div.${classes}`, { role: 'columnheader' }, control ?? el('span', {}, title)));
    this.grid = el('div.grid', { role: 'grid', ariaLabel: options.label }, el('div.line.heads', { role: 'row', ariaRowIndex: 1 }, heads), this.port);
    this.end = el('div.end');
    this.state = el('p.state.hint', { role: 'status' });
    this.element = el('div.longlist', {}, this.grid, this.end, this.state);
    new ResizeObserver(() => {
      // The heads leave room for the scrollbar, so that they stay above their columns.
      heads.at(-1).style.marginRight = `${this.port.offsetWidth - this.port.clientWidth}px`;
      this.#draw();
    }).observe(this.port);
  }

  /** Resolves when the first page or its error is here. */
  async start() {
    await this.pages.need(0, 0);
    return this;
  }

  // While whole screens fly by, nobody can press a button. Rows without them, and no spare rows, cost a fraction.
  #scrolled() {
    const top = this.port.scrollTop * this.#scale;
    this.#isFlying = Math.abs(top - this.#top) > SPARE_ROWS * ROW_PX;
    this.#top = top;
    if (this.#isFlying) this.#settle();
    this.#draw();
  }

  #draw() {
    if (!this.element.isConnected) return;
    const { pages, port } = this;
    this.#tell();
    this.#stretch();
    const top = port.scrollTop * this.#scale;
    const isSketch = this.#isFlying && this.#focusAt === null;
    const spare = isSketch ? 0 : SPARE_ROWS;
    const first = Math.max(0, Math.floor(top / ROW_PX) - spare);
    const last = Math.min(pages.length - 1, Math.ceil((top + port.clientHeight) / ROW_PX) + spare);
    this.window.style.transform = `translateY(${Math.round(port.scrollTop - top + first * ROW_PX)}px)`;
    for (const [index, row] of this.#rows) {
      if (index >= first && index <= last && row.item === pages.at(index) && (isSketch || !row.isSketch)) continue;
      row.remove();
      this.#rows.delete(index);
    }
    for (let index = last; index >= first; index--) {
      if (!this.#rows.has(index)) this.#rows.set(index, this.window.insertBefore(this.#row(index, isSketch), this.#rows.get(index + 1) ?? null));
    }
    this.#activate(this.#rows.has(this.#active) ? this.#active : Math.ceil(top / ROW_PX));
    pages.need(first, last);
  }

  // Keeps the same rows in sight when the list grows.
  #stretch() {
    const { pages, port } = this;
    const rowsPx = pages.length * ROW_PX;
    const top = port.scrollTop * this.#scale;
    if (this.#heightRows !== pages.length) this.space.style.height = `${Math.min(rowsPx, HEIGHT_PX_MAX)}px`;
    this.#heightRows = pages.length;
    const scale = Math.max(1, (rowsPx - port.clientHeight) / (HEIGHT_PX_MAX - port.clientHeight));
    if (scale !== this.#scale) port.scrollTop = top / scale;
    this.#scale = scale;
  }

  #tell() {
    const { length, isWhole, error } = this.pages;
    const state = length ? count(length, this.options.noun) + (isWhole ? '' : ' so far. Scroll for more.') : '';
    if (this.state.textContent !== state) this.state.textContent = state;
    this.grid.ariaRowCount = isWhole ? length + 1 : -1;
    const ending = error ?? (isWhole && length === 0 && this.options.ifEmpty);
    this.grid.hidden = length === 0 && Boolean(ending);
    if (ending === this.#ending) return;
    this.#ending = ending;
    const retry = () => {
      this.pages.error = null;
      this.#draw();
    };
    fill(this.end, error ? problem(error, button('Try again', retry)) : ending);
  }

  #row(index, isSketch) {
    const item = this.pages.at(index);
    const cells = item
      ? this.options.columns.map(([, cell, classes]) => el(`div.${classes}`, { role: 'gridcell' }, !(isSketch && BUTTONS.test(classes)) && cell(item)))
      : el('div.soft', { role: 'gridcell' }, 'Loading…');
    const row = el('div.line', { role: 'row', ariaRowIndex: index + 2, onfocusin: () => this.#activate(index) }, cells);
    for (const control of row.querySelectorAll(CONTROLS)) control.tabIndex = -1;
    return Object.assign(row, { item, isSketch });
  }

  #controls(index) {
    return [...this.#rows.get(index)?.querySelectorAll(CONTROLS) ?? []];
  }

  #activate(index) {
    for (const control of this.#controls(this.#active)) control.tabIndex = -1;
    this.#active = index;
    const controls = this.#controls(index);
    for (const control of controls) control.tabIndex = 0;
    if (this.#focusAt === null || controls.length === 0 || this.#rows.get(index).isSketch) return;
    const target = controls[this.#focusAt] ?? controls.at(-1);
    this.#focusAt = null;
    target.focus({ preventScroll: true });
  }

  #key(event) {
    const { port } = this;
    const screen = Math.floor(port.clientHeight / ROW_PX);
    const down = { ArrowDown: 1, ArrowUp: -1, PageDown: screen, PageUp: -screen, End: Infinity, Home: -Infinity }[event.key] ?? 0;
    const right = { ArrowRight: 1, ArrowLeft: -1 }[event.key] ?? 0;
    if (!(down || right) || event.altKey || event.metaKey) return;
    event.preventDefault();
    this.#focusAt = Math.max(0, this.#controls(this.#active).indexOf(event.target) + right);
    const index = Math.max(0, Math.min(this.pages.length - 1, this.#active + down));
    const top = Math.min(index * ROW_PX, Math.max(port.scrollTop * this.#scale, (index + 1) * ROW_PX - port.clientHeight));
    port.scrollTop = top / this.#scale;
    this.#activate(index);
    this.#draw();
  }
}
