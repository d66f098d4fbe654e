// Downloads one object by a link, and several as an archive.
import { retried, send } from '../api/client.js';
import { headObject, linkTo, listObjects, nameOf, pagesOf, pathOf } from '../api/s3.js';
import { encode } from '../api/signing.js';
import { withProgress } from '../ui/dialogs.js';
import { el } from '../ui/dom.js';
import { count, number, size, sum } from '../ui/format.js';
import { inParallel } from './pool.js';
import { Zip, ZIP_BYTES_MAX, ZIP_FILES_MAX } from './zip.js';

const LINK_SECONDS = 3600;
const AT_ONCE = 6;
const ARCHIVE_KEPT_MS = 60_000;

/** The browser writes the object to disk by itself, so its size does not matter. */
export async function download(bucket, item) {
  // A link that fails would show the bare error document.
  await headObject(bucket, item);
  const disposition = { 'response-content-disposition': `attachment; filename*=UTF-8''${encode(nameOf(item.key))}` };
  // Some browsers end the uploads of a tab that follows a link.
  el('a', { href: await linkTo(bucket, item, LINK_SECONDS, disposition), target: '_blank' }).click();
}

/** Downloads objects and folders that lie in one folder. */
export function downloadAll(bucket, folder, items) {
  if (items.length === 1 && !items[0].isFolder) return download(bucket, items[0]);
  return withProgress('Creating an archive', async (tell, signal) => {
    const objects = requireFit(items.filter(item => !item.isFolder));
    for (const { key } of items.filter(item => item.isFolder)) {
      for await (const page of pagesOf(listObjects, bucket, { prefix: key, signal })) {
        objects.push(...page.filter(object => object.key !== folder));
        requireFit(objects);
      }
    }
    const zip = new Zip();
    let done = 0;
    await inParallel(objects, AT_ONCE, async ({ key, changed }) => {
      const { body } = await retried(() => send('GET', pathOf(bucket, key), { asBlob: true, signal }));
      await zip.add(key.slice(folder.length), body, changed);
      if (++done % Math.ceil(objects.length / 100) === 0) tell(`${number(done)} of ${count(objects.length, 'file')}`);
    });
    const url = URL.createObjectURL(zip.finish());
    el('a', { href: url, download: `${nameOf(items.length === 1 ? items[0].key : folder) || bucket}.zip` }).click();
    setTimeout(() => URL.revokeObjectURL(url), ARCHIVE_KEPT_MS);
  });
}

function requireFit(objects) {
  if (objects.length <= ZIP_FILES_MAX && sum(objects, object => object.bytes) <= ZIP_BYTES_MAX) return objects;
  throw new Error(`An archive holds at most ${count(ZIP_FILES_MAX, 'file')} and ${size(ZIP_BYTES_MAX)}. Select fewer files, or download large files one by one.`);
}
