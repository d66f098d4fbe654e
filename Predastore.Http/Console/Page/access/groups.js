// The list of groups, and one group.
import { button } from '../ui/controls.js';
import { confirmDialog } from '../ui/dialogs.js';
import { go, href } from '../ui/dom.js';
import { heading } from '../ui/layout.js';
import { deleteHolder, holdersView, readHolder, whyNotDeletable } from './holders.js';
import { endMemberships, membersCard } from './members.js';
import { permissionsCard } from './permissions.js';

export const groupsView = () => holdersView('Group', 'The members of a group have its permissions.');

export async function groupView(page, name) {
  const group = await readHolder('Group', name);
  const remove = () => confirmDialog(`Delete ${name}?`, 'Its members are kept, but lose the permissions of the group.',
    { work: () => deleteHolder(group, () => endMemberships(group)), done: () => go('groups') });
  const actions = button('Delete group', remove, { kind: 'risky', refused: whyNotDeletable(group) });
  return Promise.all([
    heading(name, { parent: ['Groups', href('groups')], about: group.arn, actions }), membersCard(group, page.reload), permissionsCard(group, page.reload),
  ]);
}
