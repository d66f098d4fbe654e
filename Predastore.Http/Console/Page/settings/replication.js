// The rules that send a bucket to other clusters and stores. document.js explains the members.
import { addChild, all, at, of, setAt } from '../api/xml.js';
import { writePrefix } from './data.js';

const MARKERS = 'DeleteMarkerReplication/Status';

/** A rule of the first form has no filter and no priority, and always sends delete markers. @param {Element} rule */
const isFirstForm = rule => at(rule, 'Prefix').length > 0;

/** @type {(rule: Element, texts: string[]) => unknown} */
const writeMarkers = (rule, texts) => (isFirstForm(rule) && texts[0] === 'Enabled') || setAt(rule, MARKERS, texts);

/** @param {Element} rule */
function finish(rule) {
  const root = rule.ownerDocument.documentElement;
  if (at(root, 'Role').length === 0) root.prepend(addChild(root, 'Role'));
  if (isFirstForm(rule)) return;
  if (at(rule, 'Filter').length === 0) addChild(rule, 'Filter');
  if (at(rule, 'Priority').length > 0) return;
  /** @type {Element[]} */
  const taken = at(root, 'Rule/Priority');
  setAt(rule, 'Priority', [String(Math.max(0, ...taken.map(one => Number(one.textContent))) + 1)]);
}

/** @param {string[]} destinations The ARNs to suggest. */
export const replication = destinations => ({
  title: 'Replication', about: 'Sends each change to a bucket of another cluster or store.', none: 'Nothing is replicated.',
  query: 'replication', root: 'ReplicationConfiguration', right: 'ReplicationConfiguration', rule: 'Rule', noun: 'rule',
  removal: 'delete', hasMore: true, quiet: 'Filter', finish,
  isOn: (/** @type {Element} */ root) => at(root, 'Rule/Status').some(status => status.textContent === 'Enabled'),
  fields: [
    { label: 'Name', path: 'ID' },
    { label: 'State', path: 'Status', choices: [['Enabled', 'On'], ['Disabled', 'Off']] },
    {
      label: 'Destination', path: 'Destination/Bucket', required: true, suggestions: destinations,
      placeholder: 'arn:aws:s3:::REMOTE/BUCKET', hint: 'An administrator must allow your account to use this target.',
    },
    {
      label: 'Prefix', hint: 'Without a prefix the rule applies to the whole bucket.',
      read: (/** @type {Element} */ rule) => all(rule, 'Prefix'), write: writePrefix,
    },
    {
      label: 'Existing objects', path: 'ExistingObjectReplication/Status', initial: 'Enabled',
      choices: [['', 'Not replicated'], ['Enabled', 'Replicated']],
      words: (/** @type {Element} */ rule) => of(rule, 'ExistingObjectReplication > Status') === 'Disabled' && 'Not replicated',
    },
    {
      label: 'Delete markers', path: MARKERS, choices: [['Enabled', 'Replicated'], ['Disabled', 'Not replicated']],
      write: writeMarkers, words: (/** @type {Element} */ rule) => isFirstForm(rule) && 'Replicated',
    },
    {
      label: 'Permanent deletions', path: 'DeleteReplication/Status', hint: 'The administrators of both sides must allow them.',
      choices: [['', 'The same choice as for delete markers'], ['Enabled', 'Replicated'], ['Disabled', 'Not replicated']],
    },
    { label: 'Priority', path: 'Priority', type: 'number', hint: 'If several rules match, the highest priority wins.' },
  ],
});
