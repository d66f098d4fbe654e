// Damaged and lost objects, a page at a time. Lost ones can be restored from a replica, or given up.
import { admin } from '../api/client.js';
import { may } from '../api/routes.js';
import { button, copyCommand, iconButton } from '../ui/controls.js';
import { confirmDialog, dialog, withProgress } from '../ui/dialogs.js';
import { el, go, href } from '../ui/dom.js';
import { count, size } from '../ui/format.js';
import { badge, card, empty, heading, table } from '../ui/layout.js';
import { say } from '../ui/messages.js';
import { readStatus } from './banner.js';

/**
 * @typedef {{ bucket: string, key: string, versionId: ?string, uploadId: ?string, state: string, kind: string, size: number,
 *   bucketDeleted: boolean, locked: boolean, parts: number[] }} Damaged
 */
/** @typedef {{ item: Damaged, result: string, note: ?string }} Outcome */
/** @typedef {{ signal: AbortSignal, reload: () => void }} Page */

const PAGE_OBJECTS = 100;
const NOTES_SHOWN = 100;
// A request scans a bounded number of versions, and a large store must not keep the page blank.
const REQUESTS_MAX = 10;
const STATES = [
  ['all', 'All states'], ['lost', 'Lost'], ['unavailable', 'Unavailable'], ['damaged', 'Damaged'], ['given-up', 'Given up'],
];
/** @type {Record<string, [string, string]>} */
const MEANINGS = {
  lost: ['bad', 'Too few shards are intact.'],
  unavailable: ['warn', 'It needs an offline disk.'],
  damaged: ['warn', 'It waits for healing.'],
  'given-up': ['plain', 'A lock keeps it.'],
};
const RISK = 'Parts that can still be read are removed too, and rewind cannot undo this. If you still have disks that were '
  + 'replaced, put them back first, one at a time, and keep each disk that you take out until healing has finished. Replicas and '
  + 'backups are not touched. Locked versions stay listed. An older version of a key becomes the current one.';

/** @param {Page} page */
export async function damageView(page, state = 'all', after = '') {
  const [{ objects, seen, next }, { damage }] = await Promise.all([readPage(state, after, page.signal), readStatus(page.signal)]);
  const filter = el('select', { ariaLabel: 'State', onchange: () => go('damage', filter.value) },
    STATES.map(([value, label]) => el('option', { value, selected: value === state }, label)));
  const nothing = next
    ? empty('search', 'Nothing found so far', 'The search has not reached the end of the store.')
    : empty('good', after ? 'No further objects' : 'No such objects', 'Scrubs and downloads find damage by themselves.');
  return [
    heading('Damaged objects', {
      about: 'Objects that lack shards. Healing repairs the damaged ones. Lost ones need your decision.',
      actions: [filter, button('Check again', page.reload, { picture: 'refresh' })],
    }),
    damage?.lost > 0 && decisionCard(page, damage.lost, seen),
    card('Objects', [
      after && el('a.button', { href: href('damage', state) }, 'First page'),
      next && el('a.button', { href: href('damage', state, next) }, 'Next page'),
    ], table('Damaged objects', [
      ['Object', nameCell],
      ['State', (/** @type {Damaged} */ item) => [
        badge(item.state, MEANINGS[item.state]?.[0]), el('p.hint', {}, MEANINGS[item.state]?.[1]),
      ]],
      ['Size', (/** @type {Damaged} */ item) => size(item.size), 'extra.number'],
      may('damage/give-up') && ['Actions', (/** @type {Damaged} */ item) => giveUpButton(page, item, seen), 'actions'],
    ], objects, nothing)),
  ];
}

/** @type {(state: string, after: string, signal: AbortSignal) => Promise<{ objects: Damaged[], seen: number, next: ?string }>} */
async function readPage(state, after, signal) {
  const states = state === 'all' ? null : [state];
  const page = await admin('damage/list', { states, after: after || null, limit: PAGE_OBJECTS }, signal);
  for (let requests = 1; page.next && page.objects.length < PAGE_OBJECTS && requests < REQUESTS_MAX; requests++) {
    const more = await admin('damage/list', { states, after: page.next, limit: PAGE_OBJECTS - page.objects.length }, signal);
    page.objects.push(...more.objects);
    page.next = more.next;
  }
  return page;
}

/** @param {Damaged} item */
function nameCell({ bucket, key, versionId, uploadId, kind, bucketDeleted, locked, parts }) {
  const details = [
    uploadId ? `open upload ${uploadId}` : `version ${versionId}`,
    kind === 'noncurrent' && 'noncurrent',
    kind === 'history' && `in the rewind history${bucketDeleted ? ' of a deleted bucket' : ''}`,
    parts.length > 0 && `${parts.length === 1 ? 'part' : 'parts'} ${parts.join(', ')}`,
    locked && 'locked',
  ];
  return [el('strong', {}, `${bucket}/${key}`), el('p.hint', {}, details.filter(Boolean).join(' · '))];
}

/** @type {(page: Page, lost: number, seen: number) => HTMLElement} */
function decisionCard(page, lost, seen) {
  const giveUp = () => confirmGiveUp(page, lost === 1 ? 'the lost object' : `all ${count(lost, 'lost object')}`, { seen });
  return card(`${count(lost, 'object')} ${lost === 1 ? 'is' : 'are'} lost`, [
    may('damage/restore')
      && button('Restore from replicas', () => change(page, 'Restoring', 'damage/restore', {}), { kind: 'main' }),
    may('damage/give-up') && button('Give up all', giveUp),
  ], el('div.padded.stack.tight', {},
    el('p', {}, 'The cluster stays critical until they are restored or given up. To restore them from a backup, run:'),
    copyCommand('s3d admin damage restore --from REPOSITORY')));
}

/** @type {(page: Page, item: Damaged, seen: number) => unknown} */
function giveUpButton(page, { state, locked, bucket, key, versionId }, seen) {
  // An upload has no version ID, and without one the request would select every lost version of the key.
  const isSelectable = versionId !== null && (state === 'lost' || (state === 'given-up' && !locked));
  return isSelectable && iconButton('trash', `Give up ${bucket}/${key}`,
    () => confirmGiveUp(page, `${bucket}/${key}`, { seen, bucket, key, versionId }));
}

/** @type {(page: Page, what: string, request: object) => void} */
function confirmGiveUp(page, what, request) {
  confirmDialog(`Give up ${what}?`, RISK,
    { action: 'Give up', work: () => change(page, 'Giving up', 'damage/give-up', request) });
}

/** @type {(page: Page, title: string, action: string, request: object) => Promise<void>} */
async function change(page, title, action, request) {
  /** @type {Record<string, number>} */
  const counts = {};
  /** @type {Outcome[]} */
  const notes = [];
  const summary = () => Object.entries(counts).map(([result, amount]) => `${count(amount, 'object')} ${result}`).join(', ');
  await withProgress(title, async (/** @type {(text: string) => void} */ tell, /** @type {AbortSignal} */ signal) => {
    let after = null;
    do {
      /** @type {{ outcomes: Outcome[], next: ?string }} */
      const { outcomes, next } = await admin(action, { ...request, after }, signal);
      for (const { result } of outcomes) counts[result] = (counts[result] ?? 0) + 1;
      notes.push(...outcomes.filter(({ note }) => note).slice(0, NOTES_SHOWN - notes.length));
      tell(summary() || 'Searching…');
      after = next;
    } while (after);
  }).finally(page.reload);
  if (notes.length === 0) {
    say(`${summary() || 'No such object is lost'}.`);
    return;
  }
  dialog(summary(), table('Results', [
    ['Object', (/** @type {Outcome} */ { item }) => nameCell(item)],
    ['Result', (/** @type {Outcome} */ { result, note }) => [el('strong', {}, result), el('p.hint', {}, note)]],
  ], notes), { kind: 'wide' });
}
