// Every deletion, overwrite and update below a folder, newest first.
import { readChanges, readRewindBucket } from '../api/rewind.js';
import { listCard } from '../buckets/frame.js';
import { iconButton } from '../ui/controls.js';
import { el } from '../ui/dom.js';
import { time } from '../ui/format.js';
import { badge, empty, named } from '../ui/layout.js';
import { evictionNotice, RESTORE_BUCKET_FIRST, rewindHeading, whyNoHistory } from './frame.js';
import { restore } from './restore.js';

/** @import { Change, RewindBucket } from '../api/rewind.js' */

/** @type {Record<string, string>} */
const CAUSES = { 'delete-marker': 'deleted', 'new-version': 'overwritten' };

/** @param {Change} change */
export const whoChanged = ({ cause, principal, address }) => el('span.cut', { title: `${principal} ${address}` },
  cause === 'expired' ? 'a lifecycle rule' : principal.split(/[:/]/).pop());

/** @type {(change: Change, name: string) => HTMLElement} */
export const nameCell = (change, name) => named('file',
  [change.evicted && [badge('evicted', 'bad'), ' '], name, el('span.brief', {}, time(change.time))]);

/** @type {(bucket: RewindBucket, change: Change) => string | null} */
export const whyNotRestorable = (bucket, { evicted }) => (evicted
  ? 'Its data was evicted to free space, or was never migrated. Only a backup can bring it back.'
  : bucket.deleted && RESTORE_BUCKET_FIRST);

/**
 * @param {{ signal: AbortSignal, reload: () => void }} page
 * @param {string} name
 */
export async function changesView(page, name, folder = '', text = '', id = '') {
  const { bucket, now } = await readRewindBucket(name, id);
  /** @param {Change} change */
  const nameOf = ({ key }) => key.slice(folder.length) || key;
  /** @type {[string, (item: Change) => unknown, string][]} */
  const columns = [
    ['Name', item => nameCell(item, nameOf(item)), 'name'],
    ['Change', ({ cause }) => CAUSES[cause] ?? cause, 'number'],
    ['Time', item => time(item.time), 'when.extra'],
    ['By', whoChanged, 'by.extra'],
    ['Actions', item => bucket.mayRestore && iconButton('restore', `Restore ${nameOf(item)} as it was before`,
      () => restore([{ bucketId: bucket.id, beforeChange: item.change, keys: [item.key] }], page.reload),
      { refused: whyNotRestorable(bucket, item) }), 'actions'],
  ];
  const { element } = await listCard('changes', bucket.name, folder, text, (/** @type {string} */ prefix) => ({
    label: 'Changes', noun: 'change', columns,
    load: async (/** @type {string} */ after) => {
      const { changes, next } = await readChanges({ bucketId: bucket.id, prefix, after, limit: 1000 }, page.signal);
      return { items: changes, next };
    },
    ifEmpty: whyNoHistory(bucket) ?? empty('restore', `The history has no change${prefix && ' with this prefix'}`),
  }), bucket.id);
  return [await rewindHeading('rewind', bucket, folder), evictionNotice(bucket, now), element];
}
