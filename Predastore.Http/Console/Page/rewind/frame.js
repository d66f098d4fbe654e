// What the rewind pages of one bucket have in common. The bucket may be deleted.
import { readRewindBucket } from '../api/rewind.js';
import { bucketHeading } from '../buckets/frame.js';
import { field } from '../ui/controls.js';
import { el, href } from '../ui/dom.js';
import { badge, empty, heading } from '../ui/layout.js';
import { restoreWithOptions } from './restore.js';

/** @import { RewindBucket } from '../api/rewind.js' */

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
  if (migrating) return empty('restore', 'Rewind is suspended', 'Nothing is kept until the migration of this bucket ends.');
  return window.keepSeconds > 0 ? null : empty('restore', 'Rewind is off', 'Turn it on in the settings of this bucket.');
}

/**
 * @param {RewindBucket} bucket A deleted bucket.
 * @param {() => void} done
 * @param {string} [at] Without it, every deleted object of the history comes back.
 */
export function askToRestoreBucket({ name, id }, done, at) {
  restoreWithOptions(`Restore the bucket ${name}`, [
    el('p', {}, at ? 'The bucket comes back with the objects that it had at the chosen time.'
      : 'The bucket comes back with every object that was deleted within its rewind window.'),
    field('Name', 'to', { required: true, value: name, hint: 'Choose another name if this one has been taken since.' }),
  ], async ({ to }) => {
    // The server refuses this too, but its advice is for the CLI.
    if (to === name && !(await readRewindBucket(name)).bucket.deleted) {
      throw new Error(`A bucket named ${name} exists. Choose another name.`);
    }
    return { bucketId: id, at, deleted: !at, to: to === name ? undefined : to };
  }, done);
}
