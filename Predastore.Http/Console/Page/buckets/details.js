// One object or version: its preview, its facts, and links for others.
import { session } from '../api/client.js';
import { refusals, s3Arn } from '../api/rights.js';
import { folderOf, headObject, linkTo, nameOf } from '../api/s3.js';
import { download } from '../transfers/download.js';
import { button, copyField, field, form, submit } from '../ui/controls.js';
import { dialog } from '../ui/dialogs.js';
import { el, fill, href } from '../ui/dom.js';
import { count, size, time } from '../ui/format.js';
import { badge, facts, guarded } from '../ui/layout.js';
import { fail } from '../ui/messages.js';
import { lockDialog, tagsDialog, tagsOf } from './marks.js';
import { kindOf, preview } from './preview.js';

const UNITS = [[60, 'minutes'], [3600, 'hours'], [86_400, 'days']];
const LINK_SECONDS_MAX = 7 * 86_400;
const META = 'x-amz-meta-';
const REPLICATION = {
  PENDING: 'PENDING: waiting to be replicated', FAILED: 'FAILED: rejected by the target; will be retried',
  COMPLETED: 'COMPLETED: replicated', REPLICA: 'REPLICA: replicated from another cluster',
};

/** `actions` has `remove`, and `rename` if that can be done. Each takes the item. */
export function objectButton(bucket, item, name, actions) {
  const kind = kindOf(item.key);
  const picture = kind === 'picture' || kind === 'video' ? kind : 'file';
  return button(el('span', {}, name), () => objectDialog(bucket, item, actions), { kind: 'named', picture, title: item.key });
}

async function objectDialog(bucket, item, actions) {
  const [retag, remove] = item.versionId ? ['s3:PutObjectVersionTagging', 's3:DeleteObjectVersion'] : ['s3:PutObjectTagging', 's3:DeleteObject'];
  const [{ header, headers }, no] = await Promise.all([headObject(bucket, item), refusals([retag, remove, 's3:PutObjectRetention'], s3Arn(bucket, item.key))]);
  // The answer counts the tags only for somebody who may read them.
  const tags = header('x-amz-tagging-count') ? await tagsOf(bucket, item) : [];
  // The dialog locks the version that it shows, also if a newer one comes meanwhile.
  const version = { key: item.key, versionId: header('x-amz-version-id') ?? undefined };
  const leaving = work => () => {
    made.close();
    return work(item);
  };
  const again = leaving(() => objectDialog(bucket, item, actions).catch(fail));
  const closed = new AbortController();
  const shown = el('div.preview', {}, el('p.hint', {}, 'Loading…'));
  const made = dialog(nameOf(item.key) || item.key, [
    el('div.row', {},
      button('Download', () => download(bucket, item), { kind: 'main', picture: 'download' }),
      button('Share', () => shareDialog(bucket, item), { picture: 'link' }),
      !item.versionId && el('a.button', { href: href('versions', bucket, folderOf(item.key), nameOf(item.key)) }, 'Versions'),
      button('Tags', () => tagsDialog(bucket, item, again), { refused: no(retag) }),
      version.versionId && button('Lock', () => lockDialog(bucket, version, header, again), { refused: no('s3:PutObjectRetention') }),
      actions.rename && button('Rename', leaving(actions.rename), { refused: no(remove) }),
      button('Delete', leaving(actions.remove), { kind: 'risky', refused: no(remove) })),
    shown,
    facts([
      ['Address', `s3://${bucket}/${item.key}`],
      ['Size', item.bytes < 1024 ? count(item.bytes, 'byte') : `${size(item.bytes)} (${count(item.bytes, 'byte')})`],
      ['Type', header('content-type')],
      ['Changed', time(header('last-modified'))],
      ['ETag', header('etag')?.replaceAll('"', '')],
      ['Version', header('x-amz-version-id')],
      ['Tags', tags.length > 0 && el('div.row', {}, tags.map(([name, value]) => badge(value ? `${name}: ${value}` : name)))],
      ['Encryption key', header('x-amz-server-side-encryption-aws-kms-key-id')],
      ['Retention', header('x-amz-object-lock-mode')],
      ['Locked until', time(header('x-amz-object-lock-retain-until-date'))],
      ['Legal hold', header('x-amz-object-lock-legal-hold')],
      ['Replication', REPLICATION[header('x-amz-replication-status')]],
      ['Expires', time(header('x-amz-expiration')?.split('"')[1])],
      ...headers().filter(([name]) => name.startsWith(META)).map(([name, value]) => [name.slice(META.length), value]),
    ]),
  ], { kind: 'wide', onclose: () => closed.abort() });
  fill(shown, await guarded('', () => preview(bucket, item, header('content-type') ?? '', closed.signal)));
}

export async function shareDialog(bucket, item) {
  // A link has the rights of its maker, so it is of no use if he cannot read the object.
  await headObject(bucket, item);
  const result = el('div.stack.tight');
  const fields = el('div.pair', { oninput: () => fill(result) },
    field('Valid for', 'amount', { type: 'number', min: 1, value: 1, required: true }), field('Unit', 'unit', { choices: UNITS, value: 86_400 }));
  dialog(`Share ${nameOf(item.key)}`, [
    el('p.soft', {}, 'Anyone with the link can download this object.',
      session.hasCa && ' Their browser shows a certificate warning, unless it trusts the CA of this cluster.'),
    form(fields, submit('Create link'), async ({ amount, unit }) => {
      const seconds = amount * unit;
      if (seconds > LINK_SECONDS_MAX) throw new Error('A presigned URL is valid for at most 7 days. Choose a shorter time.');
      fill(result, copyField('Link', await linkTo(bucket, item, seconds)),
        el('p.hint', {}, `It works until ${time(Date.now() + seconds * 1000)}, or until your ${session.keys.token ? 'session' : 'key'} expires.`));
      result.querySelector('input').focus();
    }),
    result,
  ]);
}
