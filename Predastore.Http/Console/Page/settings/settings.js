// All settings of a bucket.
import { admin } from '../api/client.js';
import { refusals, s3Arn } from '../api/rights.js';
import { may } from '../api/routes.js';
import { askToDeleteBucket, askToEmpty } from '../buckets/deleting.js';
import { bucketHeading } from '../buckets/frame.js';
import { VOLUME_REMOTE } from '../cluster/takeover.js';
import { rewindCard } from '../rewind/setting.js';
import { button } from '../ui/controls.js';
import { el } from '../ui/dom.js';
import { card, locked } from '../ui/layout.js';
import { grants, ownership, policyCard, publicAccess } from './access.js';
import { cors, logging, notifications, website } from './connections.js';
import { encryption, lifecycle, objectLock, tags, versioning } from './data.js';
import { documentCard, settingCard } from './document.js';
import { quotaCard, rateCard } from './limits.js';
import { replication } from './replication.js';

const EMPTYING = ['s3:ListBucketVersions', 's3:DeleteObjectVersion'];
const OTHER_RIGHTS = ['s3:GetBucketPolicy', 's3:PutBucketPolicy', 's3:DeleteBucketPolicy', 's3:DeleteBucket', website.removalRight, ...EMPTYING];

export async function settingsView(page, bucket) {
  const data = [versioning, lifecycle, objectLock, encryption, tags];
  const access = [publicAccess, ownership, grants];
  const [targets, destinations] = await Promise.all([targetArns(), destinationArns(bucket)]);
  const connections = [replication(destinations), notifications(targets), cors, website, logging];
  const rights = [...data, ...access, ...connections].flatMap(({ right }) => [`s3:Get${right}`, `s3:Put${right}`]);
  const no = await refusals([...rights, ...OTHER_RIGHTS], s3Arn(bucket, ''), true);
  const documents = settings => settings.map(setting => documentCard(bucket, setting, no));
  let isShortened = false;
  async function group(title, cards) {
    const shown = (await Promise.all(cards)).filter(Boolean);
    isShortened ||= shown.length < cards.length;
    return shown.length > 0 && card(title, null, shown);
  }
  const danger = (title, about, ask, refused) => settingCard({ title, about }, refused, () => el('div.row', {}, button(title, () => ask(bucket), { kind: 'risky' })));
  const parts = await Promise.all([
    bucketHeading('settings', bucket, ''),
    group('Data', [...may('rewind/status') ? [rewindCard(bucket)] : [], ...documents(data)]),
    group('Access', [policyCard(bucket, no), ...documents(access)]),
    group('Connections', documents(connections)),
    group('Limits', [
      ...may('usage/list') ? [quotaCard(bucket)] : [], ...may('identity ListRequestLimits') ? [rateCard(bucket)] : [],
    ]),
    group('Removal', [
      danger('Empty bucket', 'Deletes all objects, versions and incomplete multipart uploads.', askToEmpty, no(...EMPTYING)),
      danger('Delete bucket', 'Works only for an empty bucket.', askToDeleteBucket, no('s3:DeleteBucket')),
    ]),
  ]);
  return [parts, isShortened && locked('Settings that your key may not read are left out.')];
}

// They are only suggestions, so the page does without them.
const targetArns = () => (may('events/list')
  ? admin('events/list').then(({ targets }) => targets.map(target => target.arn), () => [])
  : []);
const destinationArns = bucket => (may('remote/list')
  ? admin('remote/list').then(({ remotes }) => remotes.filter(remote => remote.name !== VOLUME_REMOTE)
    .map(remote => `arn:aws:s3:::${remote.name}/${bucket}`), () => [])
  : []);
