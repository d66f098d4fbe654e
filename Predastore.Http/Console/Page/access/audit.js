// The audit trail, a page at a time.
import { admin } from '../api/client.js';
import { el, href } from '../ui/dom.js';
import { moment } from '../ui/format.js';
import { empty, filteredTable, heading } from '../ui/layout.js';

/** @typedef {Record<'time' | 'account' | 'who' | 'from' | 'requestId' | 'action' | 'target', string>} Entry */

const PAGE_ENTRIES = 500;
/** @type {[string, (entry: Entry) => unknown, string?][]} */
const COLUMNS = [
  ['Time', entry => moment(entry.time), 'soft.extra'],
  ['Action', ({ action, target, time }) => [
    el('strong', {}, action), el('p.hint', {}, target), el('span.brief', {}, moment(time)),
  ]],
  ['Who', ({ who, from, account }) => [who.replace(`arn:aws:iam::${account}:`, ''), el('p.hint', {}, from)]],
  ['Account', entry => entry.account, 'extra.soft.number'],
  ['Request ID', entry => el('code', {}, entry.requestId), 'extra.soft.number'],
];

/** @param {{ signal: AbortSignal }} page */
export async function auditView(page, before = '') {
  const { entries, next } = await admin('identity/audit', { limit: PAGE_ENTRIES, before: Number(before) }, page.signal);
  return [
    heading('Audit trail', {
      about: ['Who changed permissions and settings, newest first.', (before || next) && ' The filter searches this page only.'],
      actions: [
        before && el('a.button', { href: href('audit') }, 'Newest entries'),
        next && el('a.button', { href: href('audit', next) }, 'Older entries'),
      ],
    }),
    filteredTable('Entries', COLUMNS, entries, (/** @type {Entry} */ entry) => Object.values(entry).join(' '),
      empty('file', 'No entries')),
  ];
}
