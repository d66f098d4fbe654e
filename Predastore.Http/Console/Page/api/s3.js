// The operations of S3 that several pages use.
import { ask, retried, send, session, StoreError } from './client.js';
import { encode, presign, sha256Base64 } from './signing.js';
import { all, of, parseXml, tag } from './xml.js';

export function pathOf(bucket, key = '') {
  if (key === '.' || key === '..') throw new Error(`A browser cannot request the key "${key}". Use another S3 client.`);
  // A browser resolves "." and ".." between slashes, and would ask for another object.
  const slash = /(^|\/)\.\.?(\/|$)/.test(key) ? '%2F' : '/';
  return `/${encode(bucket)}${key && '/' + key.split('/').map(encode).join(slash)}`;
}

export const nameOf = key => key.replace(/\/$/, '').split('/').pop();
export const folderOf = key => key.slice(0, key.lastIndexOf('/') + 1);
export const linkTo = (bucket, { key, versionId }, seconds, query) => presign(session, pathOf(bucket, key), seconds, { ...query, versionId });

export async function sendDocument(method, path, query, body, signal) {
  return send(method, path, { query, body, signal, headers: { 'x-amz-checksum-sha256': await sha256Base64(body) } });
}

export async function listBuckets() {
  return all(await ask('GET', '/'), 'Bucket').map(bucket => ({ name: of(bucket, 'Name'), made: of(bucket, 'CreationDate') }));
}

/** One page of objects, and of folders if there is a delimiter. Its `next` is the `after` of the following page. */
export async function listObjects(bucket, { prefix, delimiter, after, startAfter, signal }) {
  const text = await listing(bucket, { 'list-type': 2, prefix, delimiter, 'start-after': startAfter, 'continuation-token': after }, signal);
  const folders = blocks(text, 'CommonPrefixes').map(block => ({ key: keyIn(block, 'Prefix'), isFolder: true }));
  return { items: [...folders, ...blocks(text, 'Contents').map(objectIn)], next: textIn(text, 'NextContinuationToken') };
}

export async function listVersions(bucket, { prefix, after, signal }) {
  const text = await listing(bucket, { versions: '', prefix, ...after }, signal);
  const items = blocks(text, 'Version|DeleteMarker').map(block => ({
    ...objectIn(block), versionId: textIn(block, 'VersionId'), isLatest: textIn(block, 'IsLatest') === 'true', isMarker: block.startsWith('<Delete'),
  }));
  return { items, next: markers(text, 'version-id-marker', 'NextVersionIdMarker') };
}

export async function listUploads(bucket, { after, signal }) {
  const text = await listing(bucket, { uploads: '', ...after }, signal);
  const items = blocks(text, 'Upload').map(block => ({ key: keyIn(block, 'Key'), uploadId: textIn(block, 'UploadId') }));
  return { items, next: markers(text, 'upload-id-marker', 'NextUploadIdMarker') };
}

/** Yields the items of each page of one of the three listings. */
export async function* pagesOf(list, bucket, options) {
  let after;
  do {
    const page = await retried(() => list(bucket, { ...options, after }));
    if (page.items.length) yield page.items;
    after = page.next;
  } while (after);
}

/** Deletes up to 1,000 objects or versions. Returns an error for each that stays. */
export async function deleteObjects(bucket, items, signal) {
  const names = items.map(({ key, versionId }) => `<Object>${tag('Key', key)}${versionId ? tag('VersionId', versionId) : ''}</Object>`);
  const answer = await sendDocument('POST', pathOf(bucket), { delete: '' }, `<Delete><Quiet>true</Quiet>${names.join('')}</Delete>`, signal);
  return all(parseXml(answer.body).ownerDocument, 'Error')
    .map(error => new StoreError(400, of(error, 'Code'), `${of(error, 'Key')}: ${wordsOf(error)}`, answer.header('x-amz-request-id')));

  // S3 does not say which right is missing. A lock has words of its own.
  function wordsOf(error) {
    const right = of(error, 'VersionId') ? 's3:DeleteObjectVersion' : 's3:DeleteObject';
    return /^Access Denied\.?$/.test(of(error, 'Message')) ? `Your key may not delete it. It needs ${right}.` : of(error, 'Message');
  }
}

export async function headObject(bucket, { key, versionId }) {
  try {
    return await send('HEAD', pathOf(bucket, key), { query: { versionId } });
  } catch (error) {
    // An answer to HEAD has no words, so let GET fail too.
    await send('GET', pathOf(bucket, key), { query: { versionId }, headers: { range: 'bytes=0-0' } });
    throw error;
  }
}

async function listing(bucket, query, signal) {
  const answer = await send('GET', pathOf(bucket), { query: { ...query, 'encoding-type': 'url' }, signal });
  if (/Result>\s*$/.test(answer.body)) return answer.body;
  throw new StoreError(502, '', 'The response is not a complete listing.', answer.header('x-amz-request-id'));
}

// Listings are cut up as text, because a DOM of 1,000 entries would hold up the scrolling. Their keys are URL-encoded and so contain no markup.
const blocks = (text, names) => text.match(new RegExp(`<(${names})>.*?</\\1>`, 'gs')) ?? [];
const keyIn = (text, name) => decodeURIComponent(rawIn(text, name));
const objectIn = block => ({ key: keyIn(block, 'Key'), bytes: Number(rawIn(block, 'Size')), changed: Date.parse(rawIn(block, 'LastModified')) });
const markers = (text, name, element) => textIn(text, 'IsTruncated') === 'true'
  && { 'key-marker': keyIn(text, 'NextKeyMarker'), [name]: textIn(text, element) || undefined };

// Copies the characters, because a slice would keep the whole answer in memory.
const textIn = (text, name) => [...rawIn(text, name)].join('');

function rawIn(text, name) {
  const open = text.indexOf(`<${name}>`);
  return open < 0 ? '' : text.slice(open + name.length + 2, text.indexOf('<', open + 1));
}
