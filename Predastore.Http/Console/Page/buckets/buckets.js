// The list of buckets.
import { send, session } from '../api/client.js';
import { refusals, s3Arn } from '../api/rights.js';
import { may } from '../api/routes.js';
import { listBuckets, pathOf } from '../api/s3.js';
import { tag } from '../api/xml.js';
import { readUsage, usedBytes } from '../cluster/quotas.js';
import { deletedNotice } from '../rewind/deleted.js';
import { addButton, button, field } from '../ui/controls.js';
import { formDialog } from '../ui/dialogs.js';
import { el, go, href } from '../ui/dom.js';
import { count, number, size, time } from '../ui/format.js';
import { icon } from '../ui/icons.js';
import { empty, filteredTable, guarded, heading, named } from '../ui/layout.js';
import { hasSettings } from './access.js';
import { accessCells } from './exposure.js';

export async function bucketsView(page) {
  const [no, list, deleted] = await Promise.all([
    refusals(['s3:CreateBucket'], s3Arn(''), true), guarded('', () => bucketTable(page.signal)), deletedNotice(),
  ]);
  const actions = [button('Open by name', openByName), addButton('New bucket', newBucket, no('s3:CreateBucket'))];
  return [heading('Buckets', { about: 'The buckets of your account that your key may use.', actions }), deleted, list];
}

async function bucketTable(signal) {
  // The list is of use without the figures, and the page Usage shows why they are missing.
  const [buckets, usage] = await Promise.all([
    listBuckets().catch(error => (error.code === 'AccessDenied' ? null : Promise.reject(error))),
    may('usage/list') && readUsage({ account: session.account }).catch(() => null),
  ]);
  if (!buckets) return el('div.card', {}, empty('lock', 'Your key may not list any bucket', 'Ask an administrator for access.'));
  const showsSettings = await hasSettings();
  const accessOf = accessCells(signal);
  const rows = new Map(usage ? usage.buckets.map(row => [row.name, row]) : []);
  const figure = show => ({ name }) => rows.has(name) && show(rows.get(name));
  return filteredTable('Buckets', [
    ['Name', ({ name }) => named('bucket', name, href('objects', name))],
    ['Access', ({ name }) => accessOf(name)],
    usage && ['Objects', figure(row => number(row.used.objects)), 'number.extra'],
    usage && ['Size', figure(row => size(usedBytes(row))), 'number.extra'],
    ['Created', ({ made }) => time(made), 'number.extra.soft'],
    showsSettings && ['Actions', ({ name }) => el('a.bare', { href: href('settings', name), ariaLabel: `Settings of ${name}`, title: 'Settings' }, icon('sliders')), 'actions'],
  ], buckets, bucket => bucket.name, empty('bucket', 'No buckets yet', 'A bucket holds your objects. Create the first one with “New bucket”.'));
}

function openByName() {
  const place = field('Bucket', 'place', { required: true, hint: 'A bucket of another account, or a folder such as reports/2026/.' });
  formDialog('Open a bucket', place, { action: 'Open', done: (_, values) => go('objects', ...values.place.trim().split(/\/(.*)/, 2)) });
}

function checked(name) {
  const odd = name.match(/[^a-z0-9.-]/u)?.[0];
  const fault = (odd && `has ${odd === ' ' ? 'a space' : `“${odd}”`}. Use only lower-case letters, digits, dots and hyphens`)
    || ((name.length < 3 || name.length > 63) && `has ${count(name.length, 'character')}. It needs 3 to 63`)
    || (/^[.-]|[.-]$/.test(name) && 'must begin and end with a letter or a digit')
    || (/\.[.-]|-\./.test(name) && 'has a dot next to a dot or a hyphen. Put a letter or a digit between them')
    || (/^\d+(\.\d+){3}$/.test(name) && 'looks like an IP address. Add a letter');
  if (fault) throw new Error(`The name ${fault}.`);
  return name;
}

function newBucket() {
  formDialog('New bucket', [
    field('Name', 'name', { required: true, hint: '3 to 63 lower-case letters, digits, dots and hyphens.' }),
    field('Object lock', 'lock', { type: 'checkbox', hint: 'Keeps versions, and lets you protect them from deletion. It cannot be disabled later.' }),
  ], {
    action: 'Create bucket',
    work: ({ name, lock }) => send('PUT', pathOf(checked(name)), {
      headers: lock ? { 'x-amz-bucket-object-lock-enabled': 'true' } : {},
      body: session.region === 'us-east-1' ? '' : `<CreateBucketConfiguration>${tag('LocationConstraint', session.region)}</CreateBucketConfiguration>`,
    }),
    done: (_, { name }) => go('objects', name),
  });
}
