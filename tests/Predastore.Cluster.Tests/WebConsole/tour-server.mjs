// The console of "s3d server" over plain HTTP: a user of an OpenID Connect provider works in her one folder.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import {
  answer, choose, click, dialog, download, escape, file, follow, gone, look, page, role, run, s3, scratch, see,
} from './browser.mjs';
import { signInAs, startProvider } from './provider.mjs';

const { env } = process;
const admin = (...words) =>
  promisify(execFile)(
    'sh', ['-c', `exec ${env.S3D_COMMAND} "$@"`, 's3d', 'admin', ...words, '--endpoint', `http://${env.CONSOLE_HOST}:9000`]);
const { url, ca } = await startProvider(scratch, env.CONSOLE_HOST, 'http://store.test:9001/');
await admin('provider', 'add', '--url', url, '--ca', ca, '--client-id', 'console', '--console');
await admin('provider', 'allow', '--url', url, '--group', 'ann', '--may-write', 'home/ann/');

await run({
  async 'somebody whose groups have no rights is told so'() {
    assert.equal(await page.evaluate(() => isSecureContext), false);
    await see('Sign in with your account');
    await look('sign-in-provider');
    await signInAs('bob');
    await see('None of your groups may use this store');
  },

  async 'a member of a group sees her folder and nothing else'() {
    await signInAs('ann');
    await follow('home');
    await see('You see only the folders that your key may open.');
    await look('own-folders');
    await follow('ann/');
    await see('No objects');
    assert.equal(await s3('PUT', '/home/bob/file'), 'AccessDenied');
  },

  async 'she uploads, replaces, sorts and renames'() {
    await choose('Upload files', [file('a.txt', 'long text'), file('b.txt', 'b'), file('c.bin', Buffer.alloc(300_000))]);
    await role('checkbox', 'Choose c.bin').waitFor();
    await choose('Upload files', [file('a.txt', 'the new text')]);
    await see('Replace 1 file?', dialog);
    await look('replace');
    await answer('Replace');
    await see('12 B');
    assert.equal(readFileSync(await download('Download a.txt'), 'utf8'), 'the new text');
    await click('Sort by size');
    await page.waitForFunction(() => document.querySelector('.window .choose input')?.ariaLabel === 'Choose b.txt');
    await click('b.txt');
    await click('Rename', dialog);
    await answer('Rename', { 'New name': 'd.txt' });
    await gone(role('checkbox', 'Choose b.txt'));
    await click('d.txt');
    await see('Download', dialog);
    await look('object');
    await escape();
  },

  async 'she selects all and deletes'() {
    await role('checkbox', 'Select all').check();
    await see('3 chosen');
    await look('select-all');
    await click('Delete');
    await answer('Delete');
    await see('No objects');
    await look('deleted');
  },
});
