// One form for a user with their permissions and their key, as "s3d admin user add" makes them in one change.
import { admin, session } from '../api/client.js';
import { iamList } from '../api/iam.js';
import { may } from '../api/routes.js';
import { listBuckets } from '../api/s3.js';
import { field } from '../ui/controls.js';
import { formDialog } from '../ui/dialogs.js';
import { isOfDirectory, nameField } from './holders.js';
import { newKeyDialog } from './keys.js';

/** @typedef {Record<'name' | 'group' | 'place' | 'access', string>} Values */
/** @typedef {{ result: Record<string, string> }} Added */

const caller = /** @type {{ account: string, usesBuckets: boolean }} */ (session);

/** The field names a folder, also without the last slash. */
const folderOf = (/** @type {string} */ place) => place.trim().replace(/\/.*[^/*]$/, '$&/');

/** @param {(name: string) => void} added */
export async function newUserDialog(added) {
  // They are only suggestions, so the form does without them.
  const [groups, buckets] = await Promise.all([
    may('identity ListGroups') ? iamList('ListGroups', 'Groups').catch(() => []) : [],
    caller.usesBuckets ? listBuckets().catch(() => []) : [],
  ]);
  const local = groups.map(group => group.GroupName).filter(name => !isOfDirectory(name));
  formDialog('New user', [
    nameField(),
    local.length > 0 && field('Group', 'group', { choices: [['', 'None'], ...local] }),
    field('Bucket', 'place', {
      suggestions: buckets.map(bucket => bucket.name), hint: 'Optional. A bucket, or a folder such as reports/2026/.',
    }),
    field('Access', 'access', { choices: [['MayRead', 'List and read'], ['MayWrite', 'List, read, write and delete']] }),
  ], {
    action: 'Add user',
    work: (/** @type {Values} */ { name, group, place, access }) => admin('identity/change', {
      account: caller.account, action: 'AddUser',
      parameters: { UserName: name, 'Groups.member.1': group || undefined, [`${access}.member.1`]: folderOf(place) || undefined },
    }),
    done: (/** @type {Added} */ { result: { UserName, AccessKeyId, SecretAccessKey } }) => (
      newKeyDialog(UserName, AccessKeyId, SecretAccessKey, () => added(UserName))),
  });
}
