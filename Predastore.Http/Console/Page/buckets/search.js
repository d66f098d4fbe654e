// Finds text anywhere in the names below a folder. S3 searches only by prefix, so the page reads the listing, a part at a time.
import { consoleAsk, retried } from '../api/client.js';
import { folderOf, listObjects, nameOf } from '../api/s3.js';
import { button, field, form, submit } from '../ui/controls.js';
import { el, fill, href } from '../ui/dom.js';
import { count, number, size, time } from '../ui/format.js';
import { empty, named, table } from '../ui/layout.js';
import { problem } from '../ui/messages.js';
import { bucketHeading } from './frame.js';

/** @import { Item } from './folder.js' */
/** @typedef {'running' | 'paused' | 'full' | 'done'} State */

// The search waits for the user after so many names, and ends after so many matches.
const NAMES_A_ROUND = 100_000;
const MATCHES_MAX = 1000;

// macOS uploads accents as separate characters.
/** @param {string} text */
const folded = text => text.normalize().toLowerCase();

class Search {
  /** @type {Item[]} */
  matches = [];
  seen = 0;
  /** The last name that was read. */
  last = '';
  /** True if the key may not list the folder, so that only its own folders are searched. */
  isOfOwnFolders = false;
  /** @type {string | undefined} */
  #after;
  #prefixes;

  /**
   * @param {string} bucket
   * @param {string} folder
   * @param {string} text
   */
  constructor(bucket, folder, text) {
    this.bucket = bucket;
    this.folder = folder;
    this.text = folded(text);
    this.#prefixes = [folder];
  }

  /** @returns {State} */
  get state() {
    return this.matches.length >= MATCHES_MAX ? 'full' : this.#prefixes.length === 0 ? 'done' : 'paused';
  }

  /**
   * Reads one page. After an error or an abort, the next call reads the same page.
   * @param {AbortSignal} signal
   */
  async step(signal) {
    const options = { prefix: this.#prefixes[0], after: this.#after, delimiter: undefined, startAfter: undefined, signal };
    const page = await retried(() => listObjects(this.bucket, options)).catch(error => this.#narrow(error));
    if (!page) return;
    for (const item of page.items) {
      this.seen++;
      this.last = item.key;
      if (folded(item.key.slice(this.folder.length)).includes(this.text) && this.matches.push(item) === MATCHES_MAX) return;
    }
    this.#after = page.next || undefined;
    if (!page.next) this.#prefixes.shift();
  }

  /** @param {{ status?: number }} error */
  async #narrow(error) {
    /** @type {string[]} */
    const own = error.status === 403 && !this.isOfOwnFolders ? await consoleAsk('folders', { bucket: this.bucket }) : [];
    const inside = own.filter(prefix => prefix.startsWith(this.folder) && prefix !== this.folder).sort();
    if (inside.length === 0) throw error;
    this.#prefixes = inside.filter(prefix => !inside.some(other => other !== prefix && prefix.startsWith(other)));
    this.isOfOwnFolders = true;
  }
}

/**
 * @param {{ signal: AbortSignal, reload: () => void }} page
 * @param {string} bucket
 */
export async function searchView(page, bucket, folder = '', text = '') {
  const about = `In ${bucket}/${folder} and all its folders. Upper and lower case count as the same.`;
  const question = form(field('Part of a name', 'text', { value: text, required: true, type: 'search', hint: about }),
    submit('Search'), (/** @type {{ text: string }} */ values) => {
      history.replaceState(null, '', href('search', bucket, folder, values.text));
      page.reload();
    });
  return [
    await bucketHeading('objects', bucket, folder), el('div.card.padded', {}, question),
    text && results(new Search(bucket, folder, text), page.signal),
  ];
}

/** @type {(search: Search, leaving: AbortSignal) => HTMLElement} */
function results(search, leaving) {
  const [status, control, errors, rows] = [el('p.grow', { role: 'status' }), el('div'), el('div.end'), el('div')];
  let shown = -1;

  /** @param {State} state */
  function draw(state) {
    fill(status, el('strong', {}, `${number(search.matches.length)} found. `), progressOf(search, state));
    if (shown === search.matches.length && state !== 'done') return;
    shown = search.matches.length;
    fill(rows, table('Matches', columnsOf(search), search.matches, state === 'done' && empty('search', 'No name has this text')));
  }

  async function run() {
    const stop = new AbortController();
    const signal = AbortSignal.any([stop.signal, leaving]);
    const limit = search.seen + NAMES_A_ROUND;
    fill(errors);
    fill(control, button('Stop', () => stop.abort()));
    try {
      while (search.state === 'paused' && search.seen < limit) {
        draw('running');
        await search.step(signal);
      }
    } catch (error) {
      if (!signal.aborted) fill(errors, problem(error));
    }
    draw(search.state);
    fill(control, search.state === 'paused' && button('Continue', run));
  }

  run();
  return el('section.card', { ariaLabel: 'Results' }, el('div.top', {}, status, control), errors, rows);
}

/** @type {(search: Search, state: State) => string} */
function progressOf({ seen, last, isOfOwnFolders }, state) {
  const names = count(seen, 'name');
  const rest = seen > 0 ? `Read ${names}, up to ${last}. Later names were not searched.` : 'No name was searched yet.';
  return {
    running: `Searching: ${names} so far…`,
    paused: rest,
    full: `${rest} Search for a longer text, or in a folder.`,
    done: `Searched ${isOfOwnFolders ? `${names}, only in the folders that your key may open` : `all ${names}`}.`,
  }[state];
}

/** @type {(search: Search) => [string, (item: Item) => unknown, string?][]} */
const columnsOf = ({ bucket, folder }) => [
  ['Name', ({ key }) => (key.endsWith('/')
    ? named('folder', key.slice(folder.length), href('objects', bucket, key))
    : named('file', key.slice(folder.length), href('objects', bucket, folderOf(key), nameOf(key))))],
  ['Size', item => !item.key.endsWith('/') && size(item.bytes), 'number'],
  ['Changed', item => time(item.changed), 'extra.soft.number'],
];
