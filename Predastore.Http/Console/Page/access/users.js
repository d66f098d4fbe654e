// The list of users, and one user.
import { session } from '../api/client.js';
import { iam } from '../api/iam.js';
import { may, mayOpen } from '../api/routes.js';
import { button } from '../ui/controls.js';
import { confirmDialog } from '../ui/dialogs.js';
import { el, go, href } from '../ui/dom.js';
import { heading } from '../ui/layout.js';
import { deleteHolder, holdersView, isOfDirectory, readHolder, whyNotDeletable } from './holders.js';
import { createdField, keysCard, keysOf } from './keys.js';
import { endMemberships, membersCard } from './members.js';
import { newUserDialog } from './newuser.js';
import { permissionsCard } from './permissions.js';
import { effectiveCard } from './review.js';

export const usersView = () => holdersView('User', 'A new user has no permissions until you attach a policy.', may('identity AddUser') && newUserDialog);

export async function userView(page, name) {
  const user = await readHolder('User', name);
  const effect = 'All access keys of this user are deleted too. Programs that use them stop working.'
    + (isOfDirectory(name) ? ' They can still sign in while one of their directory groups has a policy.' : '');
  const remove = () => confirmDialog(`Delete ${name}?`, effect, {
    fields: createdField(true),
    work: choice => deleteHolder(user, async () => {
      for (const { AccessKeyId } of await keysOf(name)) await iam('DeleteAccessKey', { ...user.who, AccessKeyId, ...choice });
      await endMemberships(user);
    }, choice),
    done: () => go('users'),
  });
  const refused = user.arn === session.arn ? 'You cannot delete the user that you are signed in as.' : whyNotDeletable(user);
  const actions = [mayOpen('check') && el('a.button', { href: href('check', name) }, 'Check access'),
    button('Delete user', remove, { kind: 'risky', refused })];
  return Promise.all([
    heading(name, { parent: ['Users', href('users')], about: user.arn, actions }),
    may('access/user') && effectiveCard(page, name),
    keysCard(name, user.arn, page.reload), permissionsCard(user, page.reload), membersCard(user, page.reload),
  ]);
}
