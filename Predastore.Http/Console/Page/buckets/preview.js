// Shows pictures, video, sound, PDF and text. Nothing that is stored can run in this page.
import { send, session } from '../api/client.js';
import { linkTo, nameOf, pathOf } from '../api/s3.js';
import { el } from '../ui/dom.js';
import { size } from '../ui/format.js';
import { empty } from '../ui/layout.js';

const TEXT_BYTES_MAX = 256 << 10;
const BLOB_BYTES_MAX = 16 << 20;
const LINK_SECONDS = 6 * 3600;
const KINDS = [
  ['picture', /^image\//, /\.(png|jpe?g|gif|webp|avif|svg|bmp|ico)$/i],
  ['video', /^video\//, /\.(mp4|webm|mov|m4v|ogv)$/i],
  ['audio', /^audio\//, /\.(mp3|ogg|wav|flac|m4a|opus)$/i],
  ['pdf', /^application\/pdf/, /\.pdf$/i],
  ['text', /^text\/|[/+-](json|xml|yaml|toml|javascript|sh)(;|$)/, /\.(txt|md|log|csv|tsv|json|xml|ya?ml|toml|ini|conf|sh|py|js|cs|go|rs|sql|html|css)$/i],
];

/** The kind of an object, by its content type or else by its name. */
export const kindOf = (key, type = '') => (KINDS.find(([, types]) => types.test(type)) ?? KINDS.find(([, , names]) => names.test(key)))?.[0];

export async function preview(bucket, item, type, signal) {
  const kind = kindOf(item.key, type);
  if (!kind || item.bytes === 0) return empty('file', item.bytes ? 'There is no preview for this kind of file' : 'This file is empty');
  const read = async headers => (await send('GET', pathOf(bucket, item.key), { query: { versionId: item.versionId }, headers, signal, asBlob: true })).body;
  if (kind === 'text') {
    const isCut = item.bytes > TEXT_BYTES_MAX;
    const blob = await read(isCut ? { range: `bytes=0-${TEXT_BYTES_MAX - 1}` } : {});
    return [el('pre', { tabIndex: 0 }, await blob.slice(0, TEXT_BYTES_MAX).text()), isCut && el('p.hint', {}, `These are the first ${size(TEXT_BYTES_MAX)}.`)];
  }

  // The frame has the origin of S3, and the link makes the browser take the object for a PDF, whatever it is.
  if (kind === 'pdf') {
    const as = { 'response-content-type': 'application/pdf', 'response-content-disposition': 'inline' };
    return el('iframe', { src: await linkTo(bucket, item, LINK_SECONDS, as), title: `Preview of ${nameOf(item.key)}` });
  }

  // A blob has the origin of this page. So it gets a type that never opens as a document, and SVG, which needs its type, comes by a link.
  const isLinked = item.bytes > BLOB_BYTES_MAX || type.includes('svg');
  const src = isLinked ? await linkTo(bucket, item, LINK_SECONDS) : URL.createObjectURL(new Blob([await read()], { type: 'application/octet-stream' }));
  signal.addEventListener('abort', () => URL.revokeObjectURL(src));
  const onerror = event => event.target.replaceWith(empty('bad', 'The browser cannot show this file',
    `It does not support the format${isLinked ? `, or it cannot reach or does not trust ${session.endpoint}` : ''}.`));
  return kind === 'picture'
    ? el('img', { src, onerror, alt: `Preview of ${nameOf(item.key)}` })
    : el(kind, { src, onerror, controls: true, preload: 'metadata', ariaLabel: nameOf(item.key) });
}
