// The policies of one user or group.
import { iam, iamList } from '../api/iam.js';
import { iamArn, refusals } from '../api/rights.js';
import { listBuckets } from '../api/s3.js';
import { sha256 } from '../api/signing.js';
import { of } from '../api/xml.js';
import { button, field, iconButton } from '../ui/controls.js';
import { confirmDialog, formDialog } from '../ui/dialogs.js';
import { href } from '../ui/dom.js';
import { badge, card, empty, guarded, locked, named, table } from '../ui/layout.js';
import { nameField, policiesOf } from './holders.js';
import { partnersOf } from './members.js';
import { bucketStatements, EXAMPLE, policyEditor, policyText } from './policytext.js';

const NAME_LENGTH_MAX = 120;

export async function permissionsCard(holder, done) {
  const { kind, who, no } = holder;
  const call = (verb, parameters) => iam(`${verb}${kind}Policy`, { ...who, ...parameters });
  const needs = verb => ({ refused: no(`iam:${verb}${kind}Policy`) });
  const put = (PolicyName, PolicyDocument) => call('Put', { PolicyName, PolicyDocument });

  // IAM would replace a policy of the same name without a word.
  async function putNew(name, text) {
    const taken = (await iamList(`List${kind}Policies`, 'PolicyNames', who)).map(one => one.toLowerCase());
    let free = name;
    for (let number = 2; taken.includes(free.toLowerCase()); number++) free = `${name}-${number}`;
    await put(free, text);
  }

  const allow = async () => formDialog('Allow a bucket', [
    field('Bucket', 'bucket', { required: true, suggestions: (await listBuckets().catch(() => [])).map(bucket => bucket.name) }),
    field('Folder', 'folder', { hint: 'Leave it empty for the whole bucket.' }),
    field('Access', 'access', { choices: [['read', 'List and read'], ['write', 'List, read, write and delete']] }),
  ], {
    action: 'Allow', done,
    work: ({ bucket, folder, access }) => putNew(`${access} ${bucket} ${folder}`.match(/[\w.]+/g).join('-').slice(0, NAME_LENGTH_MAX),
      policyText(bucketStatements(bucket.trim(), folder.replace(/[^/]$/, '$&/'), access === 'write'))),
  });

  async function attach() {
    const choices = [['', 'Choose…'], ...(await iamList('ListPolicies', 'Policies')).map(policy => [policy.Arn, policy.PolicyName])];
    formDialog('Attach a policy', field('Policy', 'PolicyArn', { choices, required: true }), { action: 'Attach', work: values => call('Attach', values), done });
  }

  const write = () => formDialog(`New policy of ${holder.name}`, [nameField(), policyEditor(EXAMPLE)], { kind: 'wide', work: ({ name, text }) => putNew(name, text), done });

  async function edit(PolicyName) {
    const stored = decodeURIComponent(of(await call('Get', { PolicyName }), 'PolicyDocument'));
    const work = async ({ text }) => call('Put', { PolicyName, PolicyDocument: text, IfSha256: await sha256(stored) });
    formDialog(PolicyName, policyEditor(stored), { kind: 'wide', work, done });
  }

  const remove = PolicyName => confirmDialog(`Delete ${PolicyName}?`, 'The policy document is permanently deleted.', { work: () => call('Delete', { PolicyName }), done });
  const actionsOf = ({ PolicyName, PolicyArn }) => (PolicyArn
    ? iconButton('close', `Detach ${PolicyName}`, () => call('Detach', { PolicyArn }).then(done), needs('Detach'))
    : [iconButton('pen', `Edit ${PolicyName}`, () => edit(PolicyName), needs('Get')), iconButton('trash', `Delete ${PolicyName}`, () => remove(PolicyName), needs('Delete'))]);

  const actions = [button('Allow a bucket', allow, needs('Put')), button('Attach policy', attach, needs('Attach')), button('Write policy', write, needs('Put'))];
  const hidden = no(`iam:List${kind}Policies`, `iam:ListAttached${kind}Policies`);
  return card('Permissions', actions, await guarded(hidden, async () => {
    const [own, ofGroups] = await Promise.all([rowsOf(holder), kind === 'User' ? groupRowsOf(holder) : []]);
    return [
      table('Policies', [
        ['Policy', ({ PolicyName, group }) => named('shield', PolicyName, group && href('group', group))],
        ['Kind', ({ PolicyArn, group }) => badge(group ? `from group ${group}` : PolicyArn ? 'attached' : `only this ${kind.toLowerCase()}`, 'plain.wraps')],
        ['Actions', policy => !policy.group && actionsOf(policy), 'actions'],
      ], [...own, ...ofGroups ?? []], empty('shield', 'No policies')),
      !ofGroups && locked('Your key may not read the policies of groups, so this user may have more.'),
    ];
  }));
}

async function rowsOf(holder) {
  const [attached, inline] = await policiesOf(holder);
  return [...attached, ...inline.map(PolicyName => ({ PolicyName }))];
}

// Null if the key may not read them.
async function groupRowsOf(user) {
  const needed = ['iam:ListGroupPolicies', 'iam:ListAttachedGroupPolicies'];
  if (user.no('iam:ListGroupsForUser') || (await refusals(needed, iamArn('group/'), true))(...needed)) return null;
  // A group of the directory does not exist in the store until it has a policy.
  const ofGroup = group => rowsOf({ kind: 'Group', who: { GroupName: group } })
    .then(rows => rows.map(row => ({ ...row, group })), error => (error.status === 404 ? [] : Promise.reject(error)));
  return partnersOf(user).then(groups => Promise.all(groups.map(ofGroup)))
    .then(rows => rows.flat(), error => (error.status === 403 ? null : Promise.reject(error)));
}
