// The column of the bucket list that says what anonymous callers can reach, and why.
import { consoleAsk } from '../api/client.js';
import { button } from '../ui/controls.js';
import { dialog } from '../ui/dialogs.js';
import { el, fill } from '../ui/dom.js';
import { badge } from '../ui/layout.js';

const BUCKETS_A_QUESTION = 10;
const SUMMARIES = {
  public: 'Anonymous callers, or all authenticated users, can access all or part of this bucket.',
  private: 'No bucket policy or ACL grants public access to this bucket.',
  unknown: 'Nothing public was found, but not everything was checked.',
};

/** @typedef {{name: string, access: 'public' | 'private' | 'unknown', reasons: string[]}} Exposure */

/**
 * Makes the cells of the column. The server scans objects for them, so they are filled after the list is shown.
 * @returns {(name: string) => HTMLElement}
 */
export function accessCells() {
  const cells = new Map();
  /** @type {string[]} */
  const waiting = [];
  const page = location.hash;
  let isLoading = false;
  async function load() {
    while (waiting.length > 0 && location.hash === page) {
      const buckets = waiting.splice(0, BUCKETS_A_QUESTION);
      // A failed question leaves "unknown". The dialog asks again, and shows the error.
      /** @type {Exposure[]} */
      const found = await consoleAsk('exposure', { buckets }).catch(() => []);
      for (const name of buckets) show(cells.get(name), name, found.find(one => one.name === name)?.access ?? 'unknown');
    }
    isLoading = false;
  }
  return name => {
    if (!cells.has(name)) {
      cells.set(name, el('div', {}, el('span.soft', {}, 'Checking…')));
      waiting.push(name);
      if (!isLoading) queueMicrotask(load);
      isLoading = true;
    }
    return cells.get(name);
  };
}

/**
 * @param {HTMLElement} cell
 * @param {string} name
 * @param {Exposure['access']} access
 */
function show(cell, name, access) {
  const label = badge(access, access === 'public' ? 'warn' : 'plain');
  fill(cell, button(label, () => explain(cell, name), { kind: 'bare', title: 'Why?', ariaLabel: `Why ${name} is ${access}` }));
}

/**
 * @param {HTMLElement} cell
 * @param {string} name
 */
async function explain(cell, name) {
  /** @type {Exposure[]} */
  const [found] = await consoleAsk('exposure', { buckets: [name], deep: true });
  if (!found) throw new Error(`The bucket ${name} no longer exists.`);
  dialog(`Public access to ${name}`, [
    el('p', {}, el('strong', {}, SUMMARIES[found.access])),
    found.reasons.map(reason => el('p', {}, reason)),
    found.access !== 'private' && el('p.hint', {}, '“s3d admin public-access list” gives administrators the full report.'),
  ]).addEventListener('close', () => {
    show(cell, name, found.access);
    cell.querySelector('button')?.focus();
  });
}
