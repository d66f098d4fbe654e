// Deletes objects, folders, all that a bucket holds, and buckets.
import { retried, send } from '../api/client.js';
import { abortUpload } from '../api/multipart.js';
import { deleteObjects, listObjects, listUploads, listVersions, pagesOf, pathOf } from '../api/s3.js';
import { field } from '../ui/controls.js';
import { confirmDialog, formDialog, withProgress } from '../ui/dialogs.js';
import { el, go } from '../ui/dom.js';
import { count, number } from '../ui/format.js';
import { fail, say } from '../ui/messages.js';

const KEYS_A_REQUEST = 1000;

export function askToDelete(bucket, items, ended) {
  const folders = items.filter(item => item.isFolder);
  const objects = items.filter(item => !item.isFolder);
  async function* pages(signal) {
    while (objects.length) yield objects.splice(0, KEYS_A_REQUEST);
    for (const { key } of folders) yield* pagesOf(listObjects, bucket, { prefix: key, signal });
  }
  confirmDialog(`Delete ${items.length === 1 ? items[0].key : count(items.length, 'item')}?`,
    `${folders.length ? 'A folder is deleted with everything in it. ' : ''}This can be undone only with versioning or rewind.`,
    { done: () => deletePages(bucket, pages).then(ended) });
}

export function askToEmpty(bucket) {
  async function* pages(signal) {
    yield* pagesOf(listVersions, bucket, { signal });
    for await (const uploads of pagesOf(listUploads, bucket, { signal })) {
      for (const { key, uploadId } of uploads) {
        signal.throwIfAborted();
        await abortUpload(pathOf(bucket, key), uploadId);
      }
    }
  }
  formDialog(`Empty ${bucket}?`, [
    el('p', {}, 'This deletes all objects, versions and incomplete multipart uploads. ',
      'If rewind is on, an administrator can restore the objects until its window ends.'),
    field('Type the name of the bucket', 'name', { required: true }),
  ], {
    action: 'Empty bucket', isDanger: true,
    work: ({ name }) => { if (name !== bucket) throw new Error(`The name of this bucket is ${bucket}.`); },
    done: () => deletePages(bucket, pages),
  });
}

export function askToDeleteBucket(bucket) {
  confirmDialog(`Delete ${bucket}?`, 'The bucket has to be empty. Its settings are deleted with it, and its name becomes available to others.',
    { work: () => send('DELETE', pathOf(bucket)), done: () => go('buckets') });
}

function deletePages(bucket, pages) {
  return withProgress('Deleting', async (tell, signal) => {
    let deleted = 0;
    let stayed = 0;
    let first;
    for await (const items of pages(signal)) {
      const errors = await retried(() => deleteObjects(bucket, items, signal));
      deleted += items.length - errors.length;
      stayed += errors.length;
      first ??= errors[0];
      tell(`${number(deleted)} deleted so far`);
    }
    if (first) throw Object.assign(first, { message: `${number(deleted)} deleted, ${number(stayed)} not deleted. ${first.message}` });
    return `Deleted ${count(deleted, 'object')}.`;
  }).then(say, fail);
}
