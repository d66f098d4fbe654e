// The policies that users and groups can share.
import { iam, iamList } from '../api/iam.js';
import { iamArn, refusals } from '../api/rights.js';
import { sha256 } from '../api/signing.js';
import { of } from '../api/xml.js';
import { addButton, button, iconButton } from '../ui/controls.js';
import { confirmDialog, dialog, formDialog } from '../ui/dialogs.js';
import { el } from '../ui/dom.js';
import { badge, empty, filteredTable, heading, locked } from '../ui/layout.js';
import { nameField } from './holders.js';
import { EXAMPLE, policyEditor } from './policytext.js';

const isBuiltIn = policy => policy.Arn.includes('::aws:');

export async function policiesView({ reload: done }) {
  const [policies, no] = await Promise.all([
    iamList('ListPolicies', 'Policies'),
    refusals(['iam:GetPolicyVersion', 'iam:CreatePolicy', 'iam:CreatePolicyVersion', 'iam:DeletePolicy'],
      iamArn('policy/'), true),
  ]);
  const add = () => formDialog('New policy', [nameField(), policyEditor(EXAMPLE)],
    { kind: 'wide', work: ({ name, text }) => iam('CreatePolicy', { PolicyName: name, PolicyDocument: text }), done });

  async function open(listed) {
    // The list may be hours old.
    const policy = (await iamList('ListPolicies', 'Policies')).find(one => one.Arn === listed.Arn) ?? listed;
    const stored = decodeURIComponent(of(await iam('GetPolicyVersion', { PolicyArn: policy.Arn, VersionId: policy.DefaultVersionId }), 'Document'));
    const refused = isBuiltIn(policy) ? 'Built-in policies cannot be changed.' : no('iam:CreatePolicyVersion');
    if (refused) dialog(policy.PolicyName, [locked(refused), policyEditor(stored, { isFixed: true })], { kind: 'wide' });
    else formDialog(policy.PolicyName, policyEditor(stored),
      { kind: 'wide', work: ({ text }) => saveVersion(policy.Arn, text, stored), done });
  }

  const removal = ({ PolicyName, Arn, AttachmentCount }) => iconButton('trash', `Delete ${PolicyName}`,
    () => confirmDialog(`Delete ${PolicyName}?`, 'All versions of the policy are permanently deleted.', { work: () => deletePolicy(Arn), done }),
    { refused: no('iam:DeletePolicy') || (AttachmentCount > 0 && 'This policy is in use. Detach it from its users, groups and roles first.') });

  return [
    heading('Policies', { about: 'A policy defines permissions. Attach it to users or groups.', actions: addButton('New policy', add, no('iam:CreatePolicy')) }),
    filteredTable('Policies', [
      ['Name', policy => button(el('span', {}, policy.PolicyName), () => open(policy),
        { kind: 'named', picture: 'shield', refused: no('iam:GetPolicyVersion') })],
      ['Kind', policy => (isBuiltIn(policy) ? badge('built in') : badge('your own', 'good')), 'extra'],
      ['Attached to', policy => !isBuiltIn(policy) && policy.AttachmentCount, 'number.extra'],
      ['Actions', policy => !isBuiltIn(policy) && removal(policy), 'actions'],
    ], policies.sort((a, b) => isBuiltIn(a) - isBuiltIn(b)), policy => policy.PolicyName, empty('shield', 'No policies yet')),
  ];
}

// The ids of the versions that are not in force, oldest first.
const olderVersions = async PolicyArn => (await iamList('ListPolicyVersions', 'Versions', { PolicyArn }))
  .filter(version => version.IsDefaultVersion !== 'true').map(version => version.VersionId).sort((a, b) => a.slice(1) - b.slice(1));

// The oldest version makes way only if nothing but their number is wrong. The admin API has no code for that.
async function saveVersion(PolicyArn, PolicyDocument, opened) {
  const IfSha256 = await sha256(opened);
  const save = () => iam('CreatePolicyVersion', { PolicyArn, PolicyDocument, SetAsDefault: 'true', IfSha256 });
  await save().catch(async error => {
    if (!error.message.includes('can have up to 5 versions')) throw error;
    await iam('DeletePolicyVersion', { PolicyArn, VersionId: (await olderVersions(PolicyArn))[0] });
    await save();
  });
}

async function deletePolicy(PolicyArn) {
  for (const VersionId of await olderVersions(PolicyArn)) await iam('DeletePolicyVersion', { PolicyArn, VersionId });
  await iam('DeletePolicy', { PolicyArn });
}
