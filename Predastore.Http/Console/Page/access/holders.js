// What users and groups have in common. `kind` is "User" or "Group", as in the actions of IAM.
import { iam, iamList } from '../api/iam.js';
import { iamArn, refusals } from '../api/rights.js';
import { of } from '../api/xml.js';
import { addButton, field } from '../ui/controls.js';
import { formDialog } from '../ui/dialogs.js';
import { go, href } from '../ui/dom.js';
import { time } from '../ui/format.js';
import { empty, filteredTable, heading, named } from '../ui/layout.js';

export const nameField = () => field('Name', 'name', { required: true, hint: 'Letters, digits and _ + = , . @ -' });

export async function holdersView(kind, about) {
  const view = kind.toLowerCase();
  const nameOf = holder => holder[`${kind}Name`];
  const [holders, no] = await Promise.all([iamList(`List${kind}s`, `${kind}s`), refusals([`iam:Create${kind}`], iamArn(`${view}/`), true)]);
  const add = () => formDialog(`New ${view}`, nameField(), {
    action: `Add ${view}`, work: ({ name }) => iam(`Create${kind}`, { [`${kind}Name`]: name }), done: (_, { name }) => go(view, name),
  });
  return [
    heading(`${kind}s`, { about, actions: addButton(`New ${view}`, add, no(`iam:Create${kind}`)) }),
    filteredTable(`${kind}s`, [
      ['Name', holder => named(view, nameOf(holder), href(view, nameOf(holder)))],
      ['ARN', holder => holder.Arn, 'extra.soft'],
      ['Created', holder => time(holder.CreateDate), 'number.soft'],
    ], holders, nameOf, empty(view, `No ${view}s yet`, `Add the first one with “New ${view}”.`)),
  ];
}

/** Returns { kind, name, arn, who, no }: `who` are the parameters that name it, and `no` knows the actions on it and on its policies. */
export async function readHolder(kind, name) {
  const who = { [`${kind}Name`]: name };
  const arn = of(await iam(`Get${kind}`, who), `${kind} > Arn`);
  const actions = [`Delete${kind}`, ...['Attach', 'Detach', 'Get', 'Put', 'Delete'].map(verb => `${verb}${kind}Policy`)];
  return { kind, name, arn, who, no: await refusals(actions.map(action => `iam:${action}`), arn) };
}

export const policiesOf = ({ kind, who }) => Promise.all([
  iamList(`ListAttached${kind}Policies`, 'AttachedPolicies', who), iamList(`List${kind}Policies`, 'PolicyNames', who),
]);

/** IAM deletes only what has no policies. */
export async function deleteHolder(holder) {
  const { kind, who } = holder;
  const [attached, inline] = await policiesOf(holder);
  for (const { PolicyArn } of attached) await iam(`Detach${kind}Policy`, { ...who, PolicyArn });
  for (const PolicyName of inline) await iam(`Delete${kind}Policy`, { ...who, PolicyName });
  await iam(`Delete${kind}`, who);
}
