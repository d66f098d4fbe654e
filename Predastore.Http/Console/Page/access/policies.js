// The policies that users and groups can share.
import { iam, iamList } from '../api/iam.js';
import { iamArn, refusals } from '../api/rights.js';
import { of } from '../api/xml.js';
import { addButton, button, iconButton } from '../ui/controls.js';
import { confirmDialog, dialog, formDialog } from '../ui/dialogs.js';
import { el } from '../ui/dom.js';
import { badge, empty, filteredTable, heading, locked } from '../ui/layout.js';
import { nameField } from './holders.js';
import { EXAMPLE, policyEditor } from './policytext.js';

const isBuiltIn = policy => policy.Arn.includes('::aws:');
const OLDER_VERSIONS_MAX = 4;

export async function policiesView({ reload: done }) {
  const [policies, no] = await Promise.all([
    iamList('ListPolicies', 'Policies'),
    refusals(['iam:GetPolicyVersion', 'iam:CreatePolicy', 'iam:CreatePolicyVersion', 'iam:DeletePolicy'],
      iamArn('policy/'), true),
  ]);
  const add = () => formDialog('New policy', [nameField(), policyEditor(EXAMPLE)],
    { kind: 'wide', work: ({ name, text }) => iam('CreatePolicy', { PolicyName: name, PolicyDocument: text }), done });

  async function open(policy) {
    const stored = decodeURIComponent(of(await iam('GetPolicyVersion', { PolicyArn: policy.Arn, VersionId: policy.DefaultVersionId }), 'Document'));
    const refused = isBuiltIn(policy) ? 'Built-in policies cannot be changed.' : no('iam:CreatePolicyVersion');
    if (refused) dialog(policy.PolicyName, [locked(refused), policyEditor(stored, { isFixed: true })], { kind: 'wide' });
    else formDialog(policy.PolicyName, policyEditor(stored), { kind: 'wide', work: ({ text }) => saveVersion(policy.Arn, text), done });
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

// A policy has five versions at most, so the oldest makes way.
async function saveVersion(PolicyArn, PolicyDocument) {
  const older = await olderVersions(PolicyArn);
  if (older.length >= OLDER_VERSIONS_MAX) await iam('DeletePolicyVersion', { PolicyArn, VersionId: older[0] });
  await iam('CreatePolicyVersion', { PolicyArn, PolicyDocument, SetAsDefault: 'true' });
}

async function deletePolicy(PolicyArn) {
  for (const VersionId of await olderVersions(PolicyArn)) await iam('DeletePolicyVersion', { PolicyArn, VersionId });
  await iam('DeletePolicy', { PolicyArn });
}
