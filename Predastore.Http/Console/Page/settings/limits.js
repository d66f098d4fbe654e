// The bounds that an administrator puts on a bucket.
import { admin } from '../api/client.js';
import { may } from '../api/routes.js';
import { quotaDialog, quotaOf, readUsage } from '../cluster/quotas.js';
import { button, field } from '../ui/controls.js';
import { formDialog } from '../ui/dialogs.js';
import { el } from '../ui/dom.js';
import { number } from '../ui/format.js';
import { facts } from '../ui/layout.js';
import { settingCard } from './document.js';

export const quotaCard = bucket => settingCard({ title: 'Quota', about: 'Refuses writes when the bucket is full.' }, '', async (done, mark) => {
  const [row] = (await readUsage({ bucket })).buckets;
  mark(Boolean(row.quota));
  return [quotaOf(row), may('quota/set') && el('div.row', {}, button('Edit', () => quotaDialog({ bucket }, row.quota, done)))];
});

export const rateCard = bucket => settingCard({ title: 'Rate limit', about: 'Throttles all clients of the bucket.' }, '', async (done, mark) => {
  const { result } = await admin('identity/read', { action: 'ListRequestLimits' });
  const { Requests = '', Bytes = '' } = [...result.Limits ?? []].find(limit => limit.Kind === 'bucket' && limit.Name === bucket) ?? {};
  mark(Boolean(Requests || Bytes));
  const edit = () => formDialog('Rate limit', [
    field('Requests per second', 'Requests', { value: Requests }),
    field('Bytes per second', 'Bytes', { value: Bytes, hint: 'Such as 50M or 1G. An empty field means no limit.' }),
  ], { work: values => admin('identity/change', { action: 'SetBucketLimits', parameters: { BucketName: bucket, ...values } }), done });
  return [
    Requests || Bytes ? facts([['Requests per second', Requests && number(Requests)], ['Bytes per second', Bytes && number(Bytes)]]) : el('p.soft', {}, 'No limit.'),
    el('div.row', {}, button('Edit', edit)),
  ];
});
