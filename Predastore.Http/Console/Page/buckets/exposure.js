// The column of the bucket list that says what anonymous callers can reach, and why.
import { consoleAsk } from '../api/client.js';
import { mayOpen } from '../api/routes.js';
import { button } from '../ui/controls.js';
import { dialog, withProgress } from '../ui/dialogs.js';
import { el, fill, href } from '../ui/dom.js';
import { count } from '../ui/format.js';
import { badge } from '../ui/layout.js';

const BUCKETS_A_QUESTION = 10;
// The list reads the ACLs of so many versions in each bucket by itself, and repeats that after KEPT_MS at the earliest.
const VERSIONS_UNASKED = 50_000;
const KEPT_MS = 5 * 60_000;
/** @type {Record<string, string>} */
const SUMMARIES = {
  public: 'Anonymous callers, or all authenticated users, can access all or part of this bucket.',
  private: 'No bucket policy or ACL grants public access to this bucket.',
  'private so far': 'The bucket is private, and so are the objects that were checked. Each object can have a public ACL.',
  unknown: 'Nothing public was found, but not everything was checked.',
};

/** @typedef {{ name: string, access: string, reasons: string[], next?: ?{ soFar: { scanned: number } } }} Exposure */

/**
 * The results of long scans. They count only while the bucket's own policy and ACL, which are read each time, are private.
 * @type {Map<string, { found: Exposure, atMs: number }>}
 */
const scans = new Map();

/** @param {Exposure} [found] */
const wordOf = found => (found?.next ? 'private so far' : found?.access ?? 'unknown');

/**
 * Makes the cells of the column. The server scans objects for them, so they are filled after the list is shown.
 * @param {AbortSignal} signal
 * @returns {(name: string) => HTMLElement}
 */
export function accessCells(signal) {
  const cells = new Map();
  /** @type {string[]} */
  const waiting = [];
  /** @type {Exposure[]} */
  const large = [];
  let isLoading = false;
  async function load() {
    while (waiting.length + large.length > 0 && !signal.aborted) {
      const buckets = waiting.splice(0, BUCKETS_A_QUESTION);
      const begun = buckets.length === 0 && large.shift();
      if (begun) show(cells.get(begun.name), begun.name, await scanUnlessKept(begun, signal).catch(() => begun));
      // A failed question leaves "unknown". The dialog asks again, and shows the error.
      /** @type {Exposure[]} */
      const found = begun ? [] : await consoleAsk('exposure', { buckets }).catch(() => []);
      for (const name of buckets) show(cells.get(name), name, found.find(one => one.name === name));
      large.push(...found.filter(one => one.next));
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

/** @type {(begun: Exposure, signal: AbortSignal) => Promise<Exposure>} */
async function scanUnlessKept(begun, signal) {
  const kept = scans.get(begun.name);
  return kept && performance.now() - kept.atMs < KEPT_MS ? kept.found : scan(begun, VERSIONS_UNASKED, signal);
}

/**
 * Reads more object ACLs, from the first one if `found` has no `next`. A stop keeps what was found until then.
 * @type {(found: Exposure, versionsMax: number, signal: AbortSignal, tell?: (text: string) => void) => Promise<Exposure>}
 */
async function scan(found, versionsMax, signal, tell) {
  const { name } = found;
  do {
    [found] = await consoleAsk('exposure', { buckets: [name], deep: true, after: found.next });
    if (!found) throw new Error(`The bucket ${name} no longer exists.`);
    if (found.next) tell?.(`Read the ACLs of ${count(found.next.soFar.scanned, 'version')}.`);
  } while (found.next && found.next.soFar.scanned < versionsMax && !signal.aborted);
  if (!signal.aborted) scans.set(name, { found, atMs: performance.now() });
  return found;
}

/** @type {(cell: HTMLElement, name: string, found?: Exposure) => void} */
function show(cell, name, found) {
  const word = wordOf(found);
  const again = () => check(cell, { name, access: '', reasons: [] }, VERSIONS_UNASKED);
  fill(cell, button(badge(word, word === 'public' ? 'warn' : 'plain'), again,
    { kind: 'bare', title: 'Why?', ariaLabel: `Why ${name} is ${word}` }));
}

/** @type {(cell: HTMLElement, from: Exposure, versionsMax: number) => Promise<void>} */
async function check(cell, from, versionsMax) {
  const { name } = from;
  /** @type {(tell: (text: string) => void, signal: AbortSignal) => Promise<Exposure>} */
  const work = (tell, signal) => scan(from, versionsMax, signal, tell);
  /** @type {Exposure} */
  const found = await withProgress(`Checking ${name}`, work);
  if (!cell.isConnected) return;
  const box = dialog(`Public access to ${name}`, [
    el('p', {}, el('strong', {}, SUMMARIES[wordOf(found)])),
    found.reasons.map(reason => el('p', {}, reason)),
    found.access !== 'private' && el('p.hint', {}, '“s3d admin public-access list” gives administrators the full report.'),
    el('div.buttons', {},
      mayOpen('who') && el('a.button', { href: href('who', name) }, 'Who can use this bucket?'),
      found.next && button('Check all objects', () => {
        box.close();
        return check(cell, found, Infinity);
      })),
  ]);
  box.addEventListener('close', () => {
    show(cell, name, found);
    if (!document.querySelector('dialog[open]')) cell.querySelector('button')?.focus();
  });
}
