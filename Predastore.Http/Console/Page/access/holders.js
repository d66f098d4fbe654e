// What users and groups have in common. `kind` is "User" or "Group", as in the actions of IAM.
import { admin, session } from '../api/client.js';
import { iam, iamList } from '../api/iam.js';
import { iamArn, refusals } from '../api/rights.js';
import { may } from '../api/routes.js';
import { of } from '../api/xml.js';
import { addButton, field } from '../ui/controls.js';
import { formDialog } from '../ui/dialogs.js';
import { go, href } from '../ui/dom.js';
import { time } from '../ui/format.js';
import { empty, filteredTable, heading, named } from '../ui/layout.js';

export const nameField = () => field('Name', 'name', { required: true, hint: 'Letters, digits and _ + = , . @ -' });

/** `richDialog` replaces the form that asks only for a name. It gets the function to call with the new name. */
export async function holdersView(kind, about, richDialog) {
  const view = kind.toLowerCase();
  const nameOf = holder => holder[`${kind}Name`];
  const [holders, no] = await Promise.all([
    iamList(`List${kind}s`, `${kind}s`), refusals([`iam:Create${kind}`, `iam:Get${kind}`], iamArn(`${view}/`), true),
  ]);
  const opens = !no(`iam:Get${kind}`);
  const added = name => (opens ? go(view, name) : dispatchEvent(new Event('reload')));
  const add = richDialog ? () => richDialog(added) : () => formDialog(`New ${view}`, nameField(), {
    action: `Add ${view}`, work: ({ name }) => iam(`Create${kind}`, { [`${kind}Name`]: name }), done: (_, { name }) => added(name),
  });
  return [
    heading(`${kind}s`, { about, actions: addButton(`New ${view}`, add, no(`iam:Create${kind}`)) }),
    filteredTable(`${kind}s`, [
      ['Name', holder => named(view, nameOf(holder), opens ? href(view, nameOf(holder)) : undefined)],
      ['ARN', holder => holder.Arn, 'extra.soft'],
      ['Created', holder => time(holder.CreateDate), 'number.soft'],
    ], holders, nameOf, empty(view, `No ${view}s yet`, `Add the first one with “New ${view}”.`)),
  ];
}

/** Returns { kind, name, arn, who, no }: `who` are the parameters that name it, and `no` knows the actions on it and on its policies. */
export async function readHolder(kind, name) {
  const who = { [`${kind}Name`]: name };
  const arn = of(await iam(`Get${kind}`, who), `${kind} > Arn`);
  const actions = [
    `Delete${kind}`, `List${kind}Policies`, `ListAttached${kind}Policies`, 'ListGroupsForUser',
    ...['Attach', 'Detach', 'Get', 'Put', 'Delete'].map(verb => `${verb}${kind}Policy`),
  ];
  return { kind, name, arn, who, no: await refusals(actions.map(action => `iam:${action}`), arn) };
}

export const policiesOf = ({ kind, who }) => Promise.all([
  iamList(`ListAttached${kind}Policies`, 'AttachedPolicies', who), iamList(`List${kind}Policies`, 'PolicyNames', who),
]);

export const isOfDirectory = name => name.startsWith('ldap:');

export function whyNotDeletable({ kind, name, no }) {
  if (may(`identity Remove${kind}`)) return '';
  return isOfDirectory(name) ? 'Only an administrator can remove a user or group of the directory.' : no(`iam:Delete${kind}`);
}

/** IAM deletes only what nothing refers to. `release` removes the keys and memberships. */
export async function deleteHolder(holder, release, choice = {}) {
  const { kind, who } = holder;
  // One atomic change, which needs only one permission.
  if (may(`identity Remove${kind}`)) {
    await admin('identity/change', { account: session.account, action: `Remove${kind}`, parameters: { ...who, ...choice } });
    return;
  }
  await release();
  const [attached, inline] = await policiesOf(holder);
  for (const { PolicyArn } of attached) await iam(`Detach${kind}Policy`, { ...who, PolicyArn });
  for (const PolicyName of inline) await iam(`Delete${kind}Policy`, { ...who, PolicyName });
  await iam(`Delete${kind}`, { ...who, ...choice });
}
