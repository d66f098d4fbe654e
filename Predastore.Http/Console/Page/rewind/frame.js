// What the rewind pages of one bucket have in common. The bucket may be deleted.
import { readRewindBucket, wasEvicted } from '../api/rewind.js';
import { bucketHeading } from '../buckets/frame.js';
import { field } from '../ui/controls.js';
import { el, href } from '../ui/dom.js';
import { moment } from '../ui/format.js';
import { badge, empty, heading } from '../ui/layout.js';
import { notice } from '../ui/messages.js';
import { restoreWithOptions } from './restore.js';

/** @import { RestoreRequest, RewindBucket } from '../api/rewind.js' */

export const RESTORE_BUCKET_FIRST = 'The bucket is deleted. Restore the bucket first.';

/** @type {(view: string, bucket: RewindBucket, folder: string, actions?: unknown) => unknown} */
export const rewindHeading = (view, { name, id, deleted }, folder, actions) => (!deleted
  ? bucketHeading(view, name, folder, actions)
  : [
    heading(name, { parent: ['Recently deleted', href('deleted')], actions, mark: badge('deleted', 'warn') }),
    el('nav.tabs', { ariaLabel: 'Bucket' }, [['rewind', 'Rewind'], ['undelete', 'Deleted objects']].map(([tab, label]) =>
      el('a', { href: href(tab, name, folder, '', id), ariaCurrent: tab === view ? 'page' : null }, label))),
  ]);

/**
 * Says why a bucket keeps no history; null if it keeps one.
 * @param {RewindBucket} bucket
 */
export function whyNoHistory({ window, migrating }) {
  if (migrating) return empty('restore', 'Rewind is suspended', 'Deletions are final until the migration or the upgrade ends.');
  return window.keepSeconds > 0 ? null : empty('restore', 'Rewind is off', 'Turn it on in the settings of this bucket.');
}

/** @type {(bucket: RewindBucket, now: string) => HTMLElement | false} */
export const evictionNotice = (bucket, now) => wasEvicted(bucket, now) && notice('warn', 'bad',
  `Part of this bucket's history was evicted to free space, last on ${moment(bucket.evicted)}. `,
  'Only a backup can bring back evicted objects.');

/**
 * @param {{ name: string, id: string }} bucket A deleted bucket.
 * @param {() => void} done
 * @param {Partial<RestoreRequest>} [objects] Without it, every deleted object of the history comes back.
 * @param {unknown} [context] Says which objects those are.
 */
export function askToRestoreBucket({ name, id }, done, objects = { deleted: true }, context = null) {
  restoreWithOptions(`Restore the bucket ${name}`, [
    context ?? el('p', {}, 'The bucket comes back with every object that was deleted within its rewind window.'),
    field('Name', 'to', { required: true, value: name, hint: 'Choose another name if this one has been taken since.' }),
  ], async ({ to }) => {
    // The server refuses this too, but its advice is for the CLI.
    if (to === name && !(await readRewindBucket(name)).bucket.deleted) {
      throw new Error(`A bucket named ${name} exists. Choose another name.`);
    }
    return { ...objects, bucketId: id, to: to === name ? undefined : to };
  }, done);
}
