// Uploads and copies in parts.
import { ask, retried, send } from './client.js';
import { headObject, pathOf } from './s3.js';
import { encode } from './signing.js';
import { all, of, tag } from './xml.js';

const COPY_BYTES_MAX = 5 * 2 ** 30;
const COPY_PART_BYTES = 2 ** 30;
const SEALING = /^x-amz-(server-side-encryption(-aws-kms-key-id)?|storage-class|website-redirect-location)$/;
const DESCRIBING = /^(content-(type|encoding|language|disposition)|expires|x-amz-meta-.*)$/;

export const beginUpload = async (path, headers, signal) => of(await ask('POST', path, { query: { uploads: '' }, headers, signal }), 'UploadId');

export async function abortUpload(path, uploadId) {
  try {
    await send('DELETE', path, { query: { uploadId } });
  } catch (error) {
    if (error.status !== 404) throw error;
  }
}

export function completeUpload(path, uploadId, etags, signal) {
  const parts = etags.map((etag, index) => `<Part>${tag('PartNumber', index + 1)}${tag('ETag', etag)}</Part>`).join('');
  return retried(() => ask('POST', path, { query: { uploadId }, body: `<CompleteMultipartUpload>${parts}</CompleteMultipartUpload>`, signal }));
}

/** The ETags of the parts that the server has; part 1 is at index 0. */
export async function storedParts(path, uploadId, signal) {
  const etags = [];
  let marker;
  do {
    const page = await retried(() => ask('GET', path, { query: { uploadId, 'part-number-marker': marker }, signal }));
    for (const part of all(page, 'Part')) etags[of(part, 'PartNumber') - 1] = of(part, 'ETag');
    marker = of(page, 'IsTruncated') === 'true' && of(page, 'NextPartNumberMarker');
  } while (marker);
  return etags;
}

/** Copies an object or an older version to a key, with its encryption and storage class. */
export async function copyObject(bucket, version, toKey = version.key) {
  const { key, versionId, bytes } = version;
  const path = pathOf(bucket, toKey);
  const source = { 'x-amz-copy-source': pathOf(bucket, key) + (versionId ? `?versionId=${encode(versionId)}` : '') };
  const head = await headObject(bucket, version);
  const kept = pattern => Object.fromEntries(head.headers().filter(([name]) => pattern.test(name)));
  if (bytes <= COPY_BYTES_MAX) return ask('PUT', path, { headers: { ...source, ...kept(SEALING) } });

  const headers = { ...kept(SEALING), ...kept(DESCRIBING) };
  if (head.header('x-stored-cache-control')) headers['cache-control'] = head.header('x-stored-cache-control');
  const tags = all(await ask('GET', pathOf(bucket, key), { query: { tagging: '', versionId } }), 'Tag');
  if (tags.length) headers['x-amz-tagging'] = tags.map(one => `${encode(of(one, 'Key'))}=${encode(of(one, 'Value'))}`).join('&');
  const uploadId = await beginUpload(path, headers);
  try {
    const etags = [];
    for (let from = 0; from < bytes; from += COPY_PART_BYTES) {
      const range = { 'x-amz-copy-source-range': `bytes=${from}-${Math.min(bytes, from + COPY_PART_BYTES) - 1}` };
      etags.push(of(await retried(() => ask('PUT', path, { query: { uploadId, partNumber: etags.length + 1 }, headers: { ...source, ...range } })), 'ETag'));
    }
    return await completeUpload(path, uploadId, etags);
  } catch (error) {
    await Promise.allSettled([abortUpload(path, uploadId)]);
    throw error;
  }
}
