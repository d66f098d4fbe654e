// Users, groups, keys and policies, and the console as an ordinary user sees it.
import assert from 'node:assert/strict';
import { answer, choose, click, enter, escape, file, follow, gone, look, page, role, see, signIn, visit } from './browser.mjs';

const policy = Action => JSON.stringify({ Version: '2012-10-17', Statement: [{ Effect: 'Allow', Action, Resource: '*' }] }, null, 2);
let key;

/** What another administrator does meanwhile. */
const replacePolicy = (PolicyName, PolicyDocument) => page.evaluate(async parameters => {
  const { admin } = await import('/_/console/api/client.js');
  await admin('identity/change', { action: 'SetPolicy', parameters });
}, { PolicyName, PolicyDocument });

export default {
  async 'add a user with a key, a group and policies'() {
    await visit('policies');
    await click('New policy');
    await enter({ Name: 'see-keys', 'Policy text': '{\n  "Version" 1\n}' });
    await see(/Line 2, column/);
    await answer('Save', { 'Policy text': policy('iam:GetUser') });
    await role('button', 'see-keys').waitFor();
    await replacePolicy('see-keys', policy('iam:ListUsers'));
    await click('see-keys');
    assert.match(await role('textbox', 'Policy text').inputValue(), /iam:ListUsers/);
    await replacePolicy('see-keys', policy('iam:ListGroups'));
    await click('Save');
    await see('Somebody has changed this policy since you opened it');
    await escape();
    await click('see-keys');
    await answer('Save', { 'Policy text': policy('iam:ListAccessKeys') });
    await look('policies');
    await follow('Groups');
    await click('New group');
    await answer('Add group', { Name: 'staff' });
    await click('Allow a bucket');
    await answer('Allow', { Bucket: 'photos' });
    await see('read-photos');
    await follow('Users');
    await click('New user');
    await enter({ Name: 'ann' });
    await click('Add user');
    key = [await role('textbox', 'Access key').inputValue(), await role('textbox', 'Secret key').inputValue()];
    await look('new-key');
    await escape();
    await see('active');
    await click('Attach policy');
    await answer('Attach', { Policy: ['see-keys'] });
    await see('attached');
    await click('Allow a bucket');
    await answer('Allow', { Bucket: 'backups', Folder: 'ann', Access: ['write'] });
    await click('Edit write-backups-ann');
    await see('No errors found');
    await escape();
    await click('Add to group');
    await answer('Add', { Group: 'staff' });
    await role('link', 'staff').waitFor();
    await see('from group staff', page.getByRole('row', { name: 'read-photos' }));
    await look('user');
  },

  async 'may this user do that, and why not'() {
    await visit('check/ann');
    await enter({ Action: 's3:GetObject', Resource: 'photos/notes.md' }, page);
    await click('Check');
    await see(/may perform s3:GetObject .*read-photos.* allows it/);
    await enter({ Action: 's3:ListBucket', Resource: 'backups/ann/' }, page);
    await click('Check');
    await see('may perform s3:ListBucket');
    await enter({ Action: 's3:PutObject', Resource: 'photos/new.png' }, page);
    await click('Check');
    await see(/may not perform s3:PutObject .* no statement/);
    await look('check');
  },

  async 'an ordinary user sees only what she may, and is told beforehand what she may not'() {
    await click('Sign out');
    await signIn(...key);
    assert.deepEqual(await role('navigation', 'Main').getByRole('link').allInnerTexts(), ['Buckets', 'My keys']);
    assert.deepEqual(await page.locator('td .named').allInnerTexts(), ['backups', 'photos']);
    assert(await role('button', 'New bucket').isDisabled());
    await follow('photos');
    await see('Your key may not upload or delete here.');
    await role('button', 'Upload files').press('Enter');
    await see('It needs s3:PutObject.');
    await look('reader');
    await click('Close this message');
    assert.deepEqual(await role('navigation', 'Bucket').getByRole('link').allInnerTexts(), ['Objects', 'Versions']);
    await visit('objects/backups');
    await role('link', 'ann/').waitFor();
    assert.equal(await page.getByRole('alert').count(), 0);
    assert(await role('button', 'Upload files').isDisabled());
    await look('denied');
    await follow('ann/');
    await see('No objects');
    await choose('Upload files', file('mine.txt', 'mine'));
    await role('button', 'mine.txt').waitFor();
    await follow('My keys');
    await see(key[0]);
    assert(await role('button', 'New key').isEnabled());
    await visit('health');
    await see('Your key may not see this');
  },

  async 'switch off a key, and delete user, group and policy'() {
    await click('Sign out');
    await signIn();
    await visit('user/ann');
    await click('Deactivate');
    await answer('Deactivate');
    await click('Activate');
    await see('active');
    await follow('staff');
    await click('Delete group');
    await answer('Delete');
    await see('No groups yet');
    await visit('user/ann');
    await click('Delete user');
    await answer('Delete');
    await see('No users yet');
    await follow('Policies');
    await click('Delete see-keys');
    await answer('Delete');
    await gone(role('button', 'see-keys'));
  },
};
