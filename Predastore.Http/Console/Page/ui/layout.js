// The parts that pages are made of.
import { button, searchBox } from './controls.js';
import { el, fill } from './dom.js';
import { icon } from './icons.js';
import { notice, problem } from './messages.js';

const ROWS_MAX = 500;

export const heading = (title, { about, actions, parent, mark } = {}) => el('div.heading', {},
  el('div.grow', {}, parent && el('a.parent', { href: parent[1] }, parent[0]), el('div.row', {}, el('h1', { tabIndex: -1 }, title), mark),
    about && el('p.soft', {}, about)),
  el('div.row', {}, actions));

export const card = (title, actions, ...content) => el('section.card', { ariaLabel: title },
  el('div.top', {}, el('h2.grow', {}, title), el('div.row', {}, actions)), content);

export const badge = (text, tone = 'plain') => el(`span.badge.${tone}`, {}, text);
export const named = (picture, name, href) => el(href ? 'a.named' : 'span.named', { href }, icon(picture), el('span', {}, name));
export const empty = (picture, title, about) => el('div.empty', {}, icon(picture), el('strong', {}, title), about && el('p.soft', {}, about));
export const locked = text => notice('plain', 'lock', text);
export const facts = pairs => el('dl.facts', {}, pairs.filter(([, value]) => value).map(([name, value]) => [el('dt', {}, name), el('dd', {}, value)]));
export const tile = (name, value, about, more) => el('div.card.tile', {}, el('p.soft', {}, name), el('strong', {}, value), more, el('p.hint', {}, about));

/** A column is [title, cell of an item, classes]. The classes are number, actions, and extra, which a phone leaves out. */
export function table(label, columns, items, ifEmpty) {
  if (items.length === 0) return ifEmpty;
  const shown = columns.filter(Boolean);
  return el('div.scroll', { tabIndex: 0, role: 'group', ariaLabel: label }, el('table', { ariaLabel: label },
    el('thead', {}, el('tr', {}, shown.map(([title, , classes = '']) => el(`th.${classes}`, { scope: 'col' }, el('span', {}, title))))),
    el('tbody', {}, items.map(item => el('tr', {}, shown.map(([, cell, classes = '']) => el(`td.${classes}`, {}, cell(item))))))));
}

/** A card with a table, and a box that filters it by name. */
export function filteredTable(label, columns, items, nameOf, ifEmpty) {
  if (items.length === 0) return el('div.card', {}, ifEmpty);
  const rows = el('div');
  const state = el('span.hint', { role: 'status' });
  function draw(text) {
    const found = items.filter(item => nameOf(item).toLowerCase().includes(text.toLowerCase())).slice(0, ROWS_MAX);
    fill(rows, table(label, columns, found, empty('search', 'No name matches')));
    fill(state, found.length < items.length ? `${found.length} of ${items.length} shown` : `${items.length} in total`);
  }
  draw('');
  return el('div.card', {}, el('div.top', {}, searchBox(`Filter ${label.toLowerCase()}`, '', draw), state), rows);
}

/** The content of `load`, or its error: one part that fails does not take the page with it. */
export async function guarded(refused, load) {
  if (refused) return locked(refused);
  try {
    return await load();
  } catch (error) {
    return problem(error);
  }
}

/** Draws again and again while the page is visible. After an error the last picture stays, below the error. */
export async function live(page, intervalMs, draw) {
  const errors = el('div');
  const shown = el('div.stack', {}, await draw());
  let isPaused = false;
  const pause = button('Pause', () => {
    isPaused = !isPaused;
    fill(pause, isPaused ? 'Resume' : 'Pause');
  });
  async function again() {
    if (page.signal.aborted) return;
    try {
      if (!isPaused && !document.hidden && !document.querySelector('dialog[open]')) {
        fill(shown, await draw());
        fill(errors);
      }
    } catch (error) {
      if (!errors.textContent.includes(error.message)) fill(errors, problem(error));
    }
    setTimeout(again, intervalMs);
  }
  setTimeout(again, intervalMs);
  return { pause, content: [errors, shown] };
}
