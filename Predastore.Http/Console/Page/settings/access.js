// Settings that say who may use a bucket. document.js explains the members.
import { policyEditor, policyText } from '../access/policytext.js';
import { s3Arn } from '../api/rights.js';
import { addChild, all, of } from '../api/xml.js';
import { button } from '../ui/controls.js';
import { confirmDialog, formDialog } from '../ui/dialogs.js';
import { el } from '../ui/dom.js';
import { badge } from '../ui/layout.js';
import { readSetting, settingCard, writeSetting } from './document.js';

const GROUPS = 'http://acs.amazonaws.com/groups/';
const GROUP_NAMES = new Map([
  [GROUPS + 'global/AllUsers', 'Everybody'], [GROUPS + 'global/AuthenticatedUsers', 'Authenticated users'], [GROUPS + 's3/LogDelivery', 'Access logs'],
]);
const flag = (label, path) => ({ label, path, isFlag: true, initial: 'true' });

export const publicAccess = {
  title: 'Block public access', about: 'Keeps the bucket private, whatever its policy and grants say.', none: 'Nothing is blocked.',
  query: 'publicAccessBlock', root: 'PublicAccessBlockConfiguration', right: 'BucketPublicAccessBlock', removal: 'delete',
  isOn: root => root.textContent.includes('true'),
  fields: [
    flag('Refuse public grants', 'BlockPublicAcls'), flag('Ignore public grants', 'IgnorePublicAcls'),
    flag('Refuse public policies', 'BlockPublicPolicy'), flag('Ignore public policies', 'RestrictPublicBuckets'),
  ],
};

export const ownership = {
  title: 'Ownership', about: 'Controls who owns the objects that other accounts upload.', none: 'An object belongs to its writer, and the owner of the bucket has full access to it.',
  query: 'ownershipControls', root: 'OwnershipControls', right: 'BucketOwnershipControls', removal: 'delete',
  fields: [{
    label: 'Objects belong to', path: 'Rule/ObjectOwnership',
    choices: [
      ['BucketOwnerEnforced', 'The owner of the bucket; ACLs are disabled'],
      ['BucketOwnerPreferred', 'The owner of the bucket, if the writer agrees'],
      ['ObjectWriter', 'Their writer'],
    ],
  }],
};

export const grants = {
  title: 'Access control list', about: 'The legacy way to grant access to other accounts.', none: 'No grants.',
  query: 'acl', root: 'AccessControlPolicy', right: 'BucketAcl', rule: 'AccessControlList/Grant', noun: 'grant', quiet: 'DisplayName',
  isOn: root => all(root, 'Grant').some(grant => of(grant, 'ID') !== of(root, 'Owner > ID')),
  fields: [
    {
      label: 'Who', required: true, hint: 'The canonical id or the e-mail address of an account, or a group from the list.',
      suggestions: [...GROUP_NAMES], words: grant => GROUP_NAMES.get(of(grant, 'URI')) ?? of(grant, 'DisplayName'),
      read: grant => all(grant, 'ID, URI, EmailAddress').slice(0, 1), write: writeGrantee,
    },
    {
      label: 'May', path: 'Permission',
      choices: [['READ', 'List objects'], ['WRITE', 'Write objects'], ['READ_ACP', 'Read grants'], ['WRITE_ACP', 'Change grants'], ['FULL_CONTROL', 'Full control']],
    },
  ],
};

export function policyCard(bucket, no) {
  return settingCard({ title: 'Bucket policy', about: 'Controls access to the bucket, in the AWS policy language.' }, no('s3:GetBucketPolicy'), async (done, mark) => {
    const before = await readSetting(bucket, 'policy');
    mark(Boolean(before));
    const status = before && await readSetting(bucket, 'policyStatus').catch(() => '');
    const example = policyText([{ Effect: 'Allow', Principal: '*', Action: 's3:GetObject', Resource: s3Arn(bucket, 'public/*') }]);
    const edit = () => formDialog('Bucket policy', [
      !before && el('p.soft', {}, 'This example lets everybody read the folder public/.'),
      policyEditor(before || example, { bucket }),
    ], { kind: 'wide', work: ({ text }) => writeSetting(bucket, 'policy', before, text), done });
    const remove = () => confirmDialog('Remove the policy?', 'Its Allow and Deny statements stop applying immediately.',
      { action: 'Remove', work: () => writeSetting(bucket, 'policy', before, null), done });
    return [
      />true</i.test(status) && el('p', {}, badge('public', 'warn'), ' This bucket is public, unless public access is blocked.'),
      before ? policyEditor(before, { isFixed: true }) : el('p.soft', {}, 'No policy.'),
      el('div.row', {}, button('Edit', edit, { refused: no('s3:PutBucketPolicy') }), before && button('Remove', remove, { refused: no('s3:DeleteBucketPolicy') })),
    ];
  });
}

function writeGrantee(grant, [who]) {
  const [type, name] = who.startsWith(GROUPS) ? ['Group', 'URI'] : who.includes('@') ? ['AmazonCustomerByEmail', 'EmailAddress'] : ['CanonicalUser', 'ID'];
  grant.querySelector('Grantee')?.remove();
  const grantee = addChild(grant, 'Grantee');
  grantee.setAttribute('xmlns:xsi', 'http://www.w3.org/2001/XMLSchema-instance');
  grantee.setAttribute('xsi:type', type);
  addChild(grantee, name).textContent = who;
}
