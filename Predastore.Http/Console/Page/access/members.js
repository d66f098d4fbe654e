// Who is in which group, seen from a user or from a group.
import { iam, iamList } from '../api/iam.js';
import { iamArn, refusals } from '../api/rights.js';
import { button, field, iconButton } from '../ui/controls.js';
import { formDialog } from '../ui/dialogs.js';
import { href } from '../ui/dom.js';
import { card, empty, guarded, named, table } from '../ui/layout.js';
import { isOfDirectory } from './holders.js';

const SIDES = {
  User: { other: 'Group', listing: 'ListGroupsForUser', title: 'Groups', add: 'Add to group', none: 'In no group', leave: 'Leave' },
  Group: { other: 'User', listing: 'GetGroup', title: 'Members', add: 'Add member', none: 'No members', leave: 'Remove' },
};

const namesOf = async (action, kind, who) => (await iamList(action, `${kind}s`, who)).map(one => one[`${kind}Name`]);
export const partnersOf = ({ kind, who }) => namesOf(SIDES[kind].listing, SIDES[kind].other, who);
const change = (action, { kind, who }, name) => iam(action, { ...who, [`${SIDES[kind].other}Name`]: name });

export async function endMemberships(holder) {
  for (const name of await partnersOf(holder)) await change('RemoveUserFromGroup', holder, name);
}

export async function membersCard(holder, done) {
  const { other, title, add, none, leave } = SIDES[holder.kind];
  const view = other.toLowerCase();
  const isUser = holder.kind === 'User';
  const no = await refusals(['iam:AddUserToGroup', 'iam:RemoveUserFromGroup'], isUser ? iamArn('group/') : holder.arn, isUser);
  const join = async () => formDialog(add, field(other, 'name', { required: true, suggestions: await namesOf(`List${other}s`, other).catch(() => []) }),
    { action: 'Add', work: ({ name }) => change('AddUserToGroup', holder, name), done });
  const remove = name => change('RemoveUserFromGroup', holder, name).then(done);
  const hidden = holder.no(`iam:${SIDES[holder.kind].listing}`);
  const opens = !(await refusals([`iam:Get${other}`], iamArn(`${view}/`), true))(`iam:Get${other}`);
  // The directory decides who is in its groups.
  const isFixed = partner => isOfDirectory(isUser ? partner : holder.name);
  const adding = !isFixed('') && button(add, join, { refused: no('iam:AddUserToGroup') });
  return card(title, adding, await guarded(hidden, async () => table(title, [
    ['Name', name => named(view, name, opens ? href(view, name) : undefined)],
    ['Actions', name => !isFixed(name)
      && iconButton('close', `${leave} ${name}`, () => remove(name), { refused: no('iam:RemoveUserFromGroup') }), 'actions'],
  ], await partnersOf(holder), empty('group', none))));
}
