// The deleted objects below a folder that the rewind history still has, newest first.
import { folderRefusal, readChanges, readRewindBucket } from '../api/rewind.js';
import { listCard } from '../buckets/frame.js';
import { selection } from '../buckets/objects.js';
import { button, iconButton } from '../ui/controls.js';
import { number, size, time } from '../ui/format.js';
import { empty } from '../ui/layout.js';
import { nameCell, whoChanged, whyNotRestorable } from './changes.js';
import { askToRestoreBucket, evictionNotice, RESTORE_BUCKET_FIRST, rewindHeading, whyNoHistory } from './frame.js';
import { requestsFor, restore } from './restore.js';

/** @import { Change } from '../api/rewind.js' */

const SELECTED_MAX = 2000;

/**
 * @param {{ signal: AbortSignal, reload: () => void }} page
 * @param {string} name
 */
export async function undeleteView(page, name, folder = '', text = '', id = '') {
  const { bucket, now } = await readRewindBucket(name, id);
  const common = { bucketId: bucket.id, deleted: true };
  const refused = bucket.deleted && RESTORE_BUCKET_FIRST;
  /** @type {(prefix: string, after: ?string) => Promise<{ items: Change[], next: ?string }>} */
  async function load(prefix, after) {
    const { changes, next } = await readChanges({ ...common, prefix, after, limit: 1000 }, page.signal);
    return { items: changes, next };
  }
  /** @param {string} prefix */
  async function loadAll(prefix) {
    let part = await load(prefix, null);
    const { items } = part;
    while (part.next) {
      part = await load(prefix, part.next);
      if (items.push(...part.items) > SELECTED_MAX) {
        throw new Error(`More than ${number(SELECTED_MAX)} objects are deleted. Use “Restore all”, or search by prefix first.`);
      }
    }
    return items;
  }
  /** @param {Change} change */
  const nameOf = ({ key }) => key.slice(folder.length) || key;
  /** @param {Change[]} items */
  const restoreItems = items => restore(requestsFor(common, items), page.reload);
  const chosen = selection((/** @type {Change[]} */ items) =>
    bucket.mayRestore && button('Restore', () => restoreItems(items), { picture: 'restore', refused }));
  /** @type {(prefix: string) => [string, (item: Change) => unknown, string, unknown?][]} */
  const columnsOf = prefix => [
    ['Choose', item => bucket.mayRestore && chosen.box(item, nameOf(item)), 'choose',
      bucket.mayRestore && chosen.boxOfAll(() => loadAll(prefix))],
    ['Name', item => nameCell(item, nameOf(item)), 'name'],
    ['Size', item => size(item.size), 'number'],
    ['Deleted', item => time(item.time), 'when.extra'],
    ['By', whoChanged, 'by.extra'],
    ['Actions', item => bucket.mayRestore && iconButton('restore', `Restore ${nameOf(item)}`, () => restoreItems([item]),
      { refused: whyNotRestorable(bucket, item) }), 'actions.extra'],
  ];
  let shownPrefix = '';
  const { element } = await listCard('undelete', bucket.name, folder, text, (/** @type {string} */ prefix) => {
    shownPrefix = prefix;
    chosen.clear();
    return {
      label: 'Deleted objects', noun: 'deleted object', columns: columnsOf(prefix),
      load: (/** @type {string} */ after) => load(prefix, after),
      ifEmpty: whyNoHistory(bucket) ?? empty('trash', `No deleted objects${prefix && ' with this prefix'} in the history`,
        'To undo an overwrite, open “Rewind”.'),
    };
  }, bucket.id);
  element.append(chosen.bar);
  const main = { kind: 'main', picture: 'restore' };
  const action = bucket.deleted
    ? button('Restore bucket', () => askToRestoreBucket(bucket, page.reload), main)
    : button('Restore all', () => restore([{ ...common, prefix: shownPrefix || undefined }], page.reload),
      { ...main, refused: await folderRefusal(bucket.name, folder) });
  return [await rewindHeading('undelete', bucket, folder, bucket.mayRestore && action), evictionNotice(bucket, now), element];
}
