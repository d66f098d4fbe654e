// Each kind of person signs in, and opens every page of their menu. No page may send a request that is denied.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import {
  answer, audit, click, dialog, enter, escape, follow, gone, page, role, run, s3, scratch, see, signIn, visit,
} from './browser.mjs';
import { signInAs, startProvider } from './provider.mjs';

const { env } = process;
const CLUSTER = ['Is my data safe?', 'Health', 'Alerts', 'Requests', 'History', 'Backups', 'Replication'];
const STORAGE = ['Recently deleted', 'Usage', 'Events'];
const ALL = ['Buckets', ...STORAGE, 'Users', 'Groups', 'Policies', 'Check access', 'Audit trail', 'My keys', ...CLUSTER,
  'Damaged objects'];
const SECRET = 'secret-of-the-key';
const TEAM = { 'MayWrite.member.1': 'media/team/', 'MayRestore.member.1': 'media' };

const denied = [];
const sent = [];
page.on('response', response => {
  // Only ListBuckets can tell the menu that no bucket policy lets the key in.
  const listsBuckets = response.url() === env.CONSOLE_URL && response.request().method() === 'GET';
  if (response.status() === 403 && !listsBuckets) denied.push(`${response.url()} ${response.request().postData()}`);
});
page.on('request', request => sent.push({ url: request.url(), body: request.postData() ?? '' }));

const api = (...call) => page.evaluate(async words => (await import('/_/console/api/client.js')).admin(...words), call);
const change = (action, parameters) => api('identity/change', { action, parameters });
const policy = (...Action) => JSON.stringify({ Version: '2012-10-17', Statement: [{ Effect: 'Allow', Action, Resource: '*' }] });
const attached = name => ({ 'Policies.member.1': name });
const addUser = (UserName, more) => change('SetUser', { UserName, AccessKeyId: UserName, SecretAccessKey: SECRET, ...more });
const links = name => role('navigation', name).getByRole('link');

/** Runs "s3d admin" with no other credentials than these. */
function admin(words, [id, secret] = [env.AWS_ACCESS_KEY_ID, env.AWS_SECRET_ACCESS_KEY]) {
  const others = Object.entries(env).filter(([name]) => !/_ROOT_(USER|PASSWORD)$/.test(name));
  return promisify(execFile)('sh',
    ['-c', `exec ${env.S3D_COMMAND} "$@"`, 's3d', 'admin', ...words, '--endpoint', env.S3_ENDPOINT],
    { timeout: 60_000, env: { ...Object.fromEntries(others), AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: secret } });
}

async function signOut() {
  await click('Sign out');
  await role('button', 'Use an access key').waitFor();
  denied.length = 0;
}

async function withKey(name) {
  await signOut();
  await click('Use an access key');
  await enter({ 'User name or access key': name, 'Secret key': SECRET }, page);
  await click('Sign in');
}

async function withPassword(name, password = `${name}-secret`) {
  await enter({ 'Directory user name': name, Password: password }, page);
  await click('Sign in');
}

/** Opens each link of a navigation, and returns the buttons of those pages. */
async function openAll(navigation, expected) {
  assert.deepEqual(await links(navigation).allInnerTexts(), expected);
  const buttons = new Set();
  for (const address of await links(navigation).evaluateAll(all => all.map(link => link.hash.slice(2)))) {
    await visit(address);
    assert.deepEqual([...await page.locator('[role=alert]').allInnerTexts(), ...denied], [], address);
    const names = await page.locator('main button').evaluateAll(all => all.map(one => one.ariaLabel ?? one.textContent));
    names.forEach(name => buttons.add(name));
  }
  return [...buttons].sort();
}

async function arrive(name, start, menu) {
  await role('heading', start).waitFor();
  assert.equal(await page.locator('.who strong').innerText(), name);
  return openAll('Main', menu);
}

// A user, unlike a role, also has a page with their own keys.
async function arriveReadOnly(name, isUser = false, more = []) {
  const buttons = await arrive(name, 'Health', [...STORAGE, ...isUser ? ['My keys'] : [], ...CLUSTER, ...more]);
  const ofKeys = isUser ? ['New key', 'Deactivate', `Delete ${name}`] : [];
  assert.deepEqual(
    buttons.filter(label => !label.startsWith('Copy') && !ofKeys.includes(label)),
    ['Check again', 'Earlier', 'Pause', 'Refresh']);
}

await run({
  async 'root sees everything, and its secret is not sent although there is a directory'() {
    await role('button', 'Use an access key').waitFor();
    await audit('sign-in-directory');
    await click('Use an access key');
    await signIn();
    for (const path of ['media', 'media/team/a.txt', 'media/team/b.txt', 'media/hr/pay.txt', 'old']) await s3('PUT', `/${path}`);
    for (const path of ['media/team/a.txt', 'media/hr/pay.txt', 'media/team/b.txt', 'old']) await s3('DELETE', `/${path}`);
    await api('identity/import', { items: [{ kind: 'policy', name: 'consoleAdmin', text: policy('admin:*', 's3:*') }] });
    await change('EnableAdminPolicy', { PolicyName: 'consoleAdmin' });
    for (const name of ['ListUsers', 'ExplainAccess', 'RewindRestore']) {
      await change('SetPolicy', { PolicyName: name, PolicyDocument: policy(`admin:${name}`) });
      await addUser(name, attached(name));
    }
    await addUser('imported', attached('consoleAdmin'));
    await addUser('monitor', attached('ClusterMonitoring'));
    await addUser('plain', { 'MayWrite.member.1': 'media' });
    await change('GrantRights', { GroupName: 'ldap:cn=developers,ou=groups,dc=example,dc=org', ...TEAM });
    await change('GrantRights', { UserName: 'ldap:bob', 'MayRead.member.1': 'media' });
    await change('GrantRights', { UserName: 'ldap:carol', ...attached('ClusterAdministrator') });
    assert.deepEqual(await links('Main').allInnerTexts(), ALL.filter(name => name !== 'My keys'));
    assert(!JSON.stringify(sent).includes(env.AWS_SECRET_ACCESS_KEY));
  },

  async 'monitoring starts at the health, and can change nothing'() {
    await withKey('monitor');
    await arriveReadOnly('monitor', true);
    await visit('deleted');
    await audit('monitoring');
  },

  async 'a policy with one action opens one page'() {
    await withKey('ExplainAccess');
    await arrive('ExplainAccess', 'Check access', ['Check access', 'My keys']);
    await withKey('ListUsers');
    await arrive('ListUsers', 'Users', ['Users', 'My keys']);
    await visit('users');
    assert(await role('button', 'New user').isDisabled());
    assert.equal(await page.locator('main a').count(), 0);
    await audit('one-action');
  },

  async 'a plain user sees no history'() {
    await withKey('plain');
    await arrive('plain', 'Buckets', ['Buckets', 'My keys']);
    await visit('objects/media');
    await openAll('Bucket', ['Objects', 'Versions']);
  },

  async 'an imported consoleAdmin manages users without any iam: permission'() {
    await withKey('imported');
    await arrive('imported', 'Buckets', ALL);
    await visit('objects/media');
    await openAll('Bucket', ['Objects', 'Versions', 'Rewind', 'Deleted objects', 'Access', 'Settings']);
    await visit('users');
    await click('New user');
    await enter({ Name: 'erin' });
    await click('Add user', dialog);
    await see('Copy the secret now.');
    await escape();
    await click('Allow a bucket');
    await answer('Allow', { Bucket: 'media', Folder: '100%' });
    await click('Edit read-media-100');
    assert.match(await dialog.getByLabel('Policy text').inputValue(), /media\/100%\/\*/);
    await escape();
    await click('Delete user');
    await answer('Delete');
    await role('heading', 'Users').waitFor();
    assert.equal(await role('link', 'erin').count(), 0);
    await page.getByRole('link', { name: /bob/ }).click();
    await see('cn=developers');
    assert.equal(await page.getByRole('button', { name: /^Leave/ }).count(), 0);
    await audit('directory-user');
    await click('Delete user');
    await answer('Delete');
    await role('heading', 'Users').waitFor();
    assert.deepEqual(denied, []);
  },

  async 'a directory user signs in as an administrator, but not with a wrong password'() {
    await signOut();
    await withPassword('carol', 'wrong');
    await see(/password/i, page.getByRole('alert'));
    await withPassword('carol');
    await arrive('carol', 'Buckets', ALL);
    await visit('keys');
    await click('New key');
    await see('Copy the secret now.');
    await escape();
    assert(sent.every(({ url }) => !url.includes('carol-secret')));
  },

  async 'a team from the directory undoes a deletion in its folder'() {
    await signOut();
    await withPassword('alice');
    await arrive('alice', 'Buckets', ['Buckets', 'Recently deleted', 'My keys']);
    await visit('objects/media/team%2F');
    await openAll('Bucket', ['Objects', 'Versions', 'Rewind', 'Deleted objects']);
    await visit('undelete/media');
    await see('team/a.txt');
    assert.doesNotMatch(await page.locator('main').innerText(), /pay/);
    assert(await role('button', 'Restore all').isDisabled());
    await visit('rewind/media');
    await see('deleted 2 objects under team/');
    await audit('team-incident');
    await click('Undo');
    await click('Restore', dialog);
    await see('The restore is done');
    await click('Done', dialog);
    assert.equal(await s3('GET', '/media/team/b.txt'), '');
    await visit(`rewind/media/team%2F///${new Date().toISOString()}`);
    await see('needs rewind:Read');
    assert.deepEqual([await role('button', 'Restore folder').isEnabled(), await role('button', 'Clone').count()], [true, 0]);
    await visit('deleted');
    await see(/alice/, role('table', 'Restores'));
    await audit('team-restores');
    assert.deepEqual(denied, []);
  },

  async 'she creates a key, restores with it from the CLI, and deletes it'() {
    await follow('My keys');
    await click('New key');
    const teamKey = await Promise.all(['Access key', 'Secret key'].map(label => role('textbox', label, dialog).inputValue()));
    await escape();
    await s3('DELETE', '/media/team/a.txt');
    const [{ id }] = (await api('rewind/incidents', { bucket: 'media' })).incidents;
    await admin(['rewind', 'undo', '--bucket', 'media', '--incident', id, '--yes'], teamKey);
    assert.equal(await s3('GET', '/media/team/a.txt'), '');
    await assert.rejects(admin(['rewind', 'restore', '--bucket', 'media', '--deleted', '--yes'], teamKey), /needs s3:GetObject/);
    await click(`Delete ${teamKey[0]}`);
    await answer('Delete');
    await gone(role('button', `Delete ${teamKey[0]}`));
    assert.deepEqual(denied, []);
  },

  async 'the CLI restores a deleted bucket with admin:RewindRestore alone'() {
    const { stdout } = await admin(['rewind', 'restore', '--bucket', 'old', '--deleted', '--yes'], ['RewindRestore', SECRET]);
    assert.match(stdout, /is done/);
  },

  async 'above her folder she gets advice instead of an error'() {
    await visit('versions/media');
    await see('Open one of your folders');
  },

  async 'an operator signs in with OpenID Connect'() {
    const { url, ca } = await startProvider(scratch, new URL(env.CONSOLE_URL).hostname, env.CONSOLE_URL);
    await admin(['provider', 'add', '--url', url, '--ca', ca, '--client-id', 'console', '--console']);
    await admin(['provider', 'allow', '--url', url, '--group', 'olga', '--policy', 'ClusterOperator']);
    await signOut();
    await signInAs('olga');
    await arriveReadOnly('olga', false, ['Damaged objects']);
  },
});
