// Who can use a bucket, and what a user can do. The server decides both with the engine that decides requests.
import { admin, session } from '../api/client.js';
import { may } from '../api/routes.js';
import { bucketHeading } from '../buckets/frame.js';
import { button } from '../ui/controls.js';
import { dialog } from '../ui/dialogs.js';
import { el, href } from '../ui/dom.js';
import { count } from '../ui/format.js';
import { badge, card, empty, facts, filteredTable, guarded, named, table } from '../ui/layout.js';

/** @typedef {{ allowed: 'yes' | 'no' | 'depends', prefixes: string[], onlyPrefixes: boolean }} Permission */
/** @typedef {'list' | 'read' | 'write' | 'delete' | 'setPolicy'} Right */
/** @typedef {Record<Right, Permission> & { otherActions: string[], reasons: string[] }} Permissions */
/** @typedef {{ name: string, account: string, kind?: string, about?: string, permissions: Permissions }} Row */

/** @type {[Right, string][]} */
const RIGHTS = [['list', 'List'], ['read', 'Read'], ['write', 'Write'], ['delete', 'Delete'], ['setPolicy', 'Set policy']];
/** @type {Record<string, string>} */
const PICTURES = { anonymous: 'group', root: 'shield', group: 'group', key: 'key', service: 'server' };
const LEGEND = '“Depends” means that the name of the object, or a condition such as the client’s address, decides.';
const caller = /** @type {{ account: string }} */ (session);

/** @type {(page: { signal: AbortSignal }, bucket: string) => Promise<unknown>} */
export async function whoView({ signal }, bucket) {
  const review = await allPages('access/bucket', { bucket }, 'callers', signal);
  /** @param {Row} row */
  function who(row) {
    const opens = row.kind === 'user' && row.account === caller.account && may('identity GetUser');
    const kind = ['role', 'group', 'service'].includes(row.kind ?? '') && row.kind;
    const account = row.account && (row.account !== review.account || row.kind === 'root') && `account ${row.account}`;
    return [
      named(PICTURES[row.kind ?? ''] ?? 'user', titleOf(row), opens ? href('user', row.name) : undefined),
      el('p.hint', {}, [kind, account, row.about].filter(Boolean).join(' · ')),
    ];
  }
  return [
    await bucketHeading('who', bucket, ''),
    el('h2', {}, 'Who can use this bucket?'),
    filteredTable('Callers', columns('Who', who), review.callers, (/** @type {Row} */ row) => `${titleOf(row)} ${row.about}`,
      empty('lock', 'Nobody can use this bucket')),
    notes(review.notes),
  ];
}

/** @type {(page: { signal: AbortSignal }, name: string) => Promise<HTMLElement>} */
export const effectiveCard = async ({ signal }, name) => card('Effective permissions', null, await guarded('', async () => {
  const user = await allPages('access/user', { name, account: caller.account }, 'buckets', signal);
  /** @param {Row} row */
  const bucket = row => [
    named('bucket', row.name, may('access/bucket') ? href('who', row.name) : undefined),
    row.account !== user.account && el('p.hint', {}, `account ${row.account}`),
  ];
  return [
    table('Usable buckets', columns('Bucket', bucket), user.buckets, empty('lock', 'No bucket can be used',
      user.disabled && 'This user, or one of their groups, is disabled.')),
    el('div.padded.stack.tight.below', {}, facts([
      ['Permissions boundary', user.boundary],
      ['May assume', user.roles.join(', ')],
      ['Admin actions', actionList(user.adminActions) || 'None'],
      ['In the account', actionList(user.accountActions)],
    ]), notes(user.notes)),
  ];
}));

/**
 * The first page, with the list of all pages.
 * @type {(action: string, question: object, list: string, signal: AbortSignal) => Promise<any>}
 */
async function allPages(action, question, list, signal) {
  const all = await admin(action, question, signal);
  for (let after = all.next; after;) {
    const page = await admin(action, { ...question, after }, signal);
    all[list].push(...page[list]);
    after = page.next;
  }
  return all;
}

/** @param {Row} row */
const titleOf = ({ kind, name }) => (kind === 'anonymous' ? 'Anyone, without a key' : kind === 'root' ? 'Root' : name);

/** @param {string[]} texts */
const notes = texts => el('p.hint', {}, [LEGEND, ...texts].join(' '));

/** @param {string[]} actions */
const actionList = actions => actions.length > 0
  && el('details', {}, el('summary', {}, count(actions.length, 'action')), el('code', {}, actions.join(', ')));

/** @param {Permission} permission */
function wordsOf({ allowed, prefixes, onlyPrefixes }) {
  const places = prefixes.map(prefix => `${prefix}*`).join(', ');
  return onlyPrefixes ? `only ${places}` : places ? `${places}; otherwise depends` : allowed;
}

/** @type {(permission: Permission, row: Row) => HTMLElement} */
function cell(permission, { kind }) {
  if (permission.allowed === 'no') return el('span.soft', {}, 'no');
  const isSure = permission.allowed === 'yes' || permission.onlyPrefixes;
  return badge(wordsOf(permission), `${isSure && kind !== 'anonymous' ? 'good' : 'warn'}.wraps`);
}

/** @param {Permissions} permissions */
const inBrief = permissions => RIGHTS.filter(([right]) => permissions[right].allowed !== 'no')
  .map(([right, title]) => (permissions[right].allowed === 'yes' ? title : `${title} (${wordsOf(permissions[right])})`))
  .join(' · ') || 'Only other actions';

/** @type {(title: string, subject: (row: Row) => unknown) => [string, (row: Row) => unknown, string?][]} */
const columns = (title, subject) => [
  [title, row => [subject(row), el('span.brief', {}, inBrief(row.permissions))], 'caller'],
  ...RIGHTS.map(([right, name]) => /** @type {[string, (row: Row) => unknown, string]} */ (
    [name, row => cell(row.permissions[right], row), 'extra'])),
  ['Actions', row => button('Why?', () => explain(row), { kind: 'quiet', ariaLabel: `Why? ${titleOf(row)}` }), 'actions'],
];

/** @param {Row} row */
const explain = row => dialog(`Permissions: ${titleOf(row)}`, [
  facts([
    ...RIGHTS.map(([right, title]) => [title, cell(row.permissions[right], row)]),
    ['Other actions', actionList(row.permissions.otherActions)],
  ]),
  el('ul', {}, row.permissions.reasons.map(reason => el('li', {}, reason))),
], { kind: 'wide' });
