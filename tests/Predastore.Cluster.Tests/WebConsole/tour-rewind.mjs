// A new user of "s3d server" deletes and overwrites data, and gets it back in the console.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import {
  answer, click, dialog, download, enter, file, follow, gone, look, page, role, run, s3, scratch, see, signIn, visit,
} from './browser.mjs';

const MARKUP = '<img src=x>.txt';
const CORS = '<CORSConfiguration><CORSRule><AllowedMethod>GET</AllowedMethod><AllowedOrigin>*</AllowedOrigin></CORSRule>'
  + '</CORSConfiguration>';
const exec = promisify(execFile);
const aws = (...words) => exec('aws', ['--endpoint-url', process.env.S3_ENDPOINT, 's3', ...words]);
const admin = (action, request) => s3('POST', `/_/admin/${action}`, { body: JSON.stringify(request) });

// Waits for the start of a second, and returns it as the picker takes it.
async function nextSecond() {
  const ms = (Math.floor(Date.now() / 1000) + 1) * 1000;
  await page.waitForFunction(end => Date.now() > end, ms);
  return new Date(ms).toLocaleString('sv').replace(' ', 'T').replace(/:00$/, '');
}

// The page is drawn again after a restore, which would discard a selection or a typed time.
async function confirm(action, result = 'The restore is done') {
  await see('Nothing has changed yet', dialog);
  const old = await page.locator('h1').elementHandle();
  await click(action, dialog);
  await see(result, dialog);
  await old.waitForElementState('hidden');
}

async function pick(time) {
  await enter({ 'Point in time': time }, page);
  await click('Show');
}

async function save(values) {
  await enter(values);
  await click('Save', dialog);
}

await run({
  async 'get everything back after aws s3 rb --force'() {
    // More keys than one step of a restore takes, so that the console must follow its progress.
    for (let n = 0; n < 201; n++) file(`photos/notes/${n}.txt`, `note ${n}`);
    file('photos/2026/cat.jpg', randomBytes(9 << 20));
    file(`photos/${MARKUP}`, 'markup');
    await signIn();
    await s3('PUT', '/photos');
    await s3('PUT', '/photos', { query: { cors: '' }, body: CORS });
    await aws('sync', join(scratch, 'photos'), 's3://photos');
    await aws('rb', '--force', 's3://photos');
    await visit('buckets');
    await see('1 deleted bucket can still be restored');
    await look('rewind-no-buckets');
    await follow('Show deleted buckets');
    await role('button', 'Restore photos').waitFor();
    await look('rewind-deleted');
    await click('Restore photos');
    await click('Preview', dialog);
    await see('203 objects, 9 MiB', dialog);
    assert.equal(await s3('GET', '/photos'), 'NoSuchBucket');
    await see(/cors.*does not come back/i, dialog);
    await look('rewind-dry-run');
    await role('checkbox', 'Keep the bucket settings').click();
    await see(/cors.*comes back/i, dialog);
    await confirm('Restore');
    assert.match(await s3('GET', '/photos', { query: { cors: '' } }), /AllowedOrigin/);
    await look('rewind-done');
    await follow('Open the bucket');
    await role('link', 'notes/').waitFor();
    await aws('sync', 's3://photos', join(scratch, 'back'));
    await exec('diff', ['-r', join(scratch, 'photos'), join(scratch, 'back')]);
  },

  async 'restore more chosen objects than one request takes, and then the rest'() {
    await visit('objects/photos');
    await role('checkbox', 'Choose notes/').check();
    await click('Delete');
    await answer('Delete');
    await gone(role('checkbox', 'Choose notes/'));
    await s3('DELETE', `/photos/${encodeURIComponent(MARKUP)}`);
    await follow('Deleted objects');
    await see('202 deleted objects');
    await see(MARKUP);
    await role('checkbox', 'Select all').check();
    await see('202 chosen');
    await role('checkbox', `Choose ${MARKUP}`).uncheck();
    await look('rewind-deleted-objects');
    await click('Restore');
    await confirm('Restore');
    await see('201 objects', dialog);
    await answer('Done');
    await see(/^1 deleted object$/);
    await admin('quota/set', { bucket: 'photos', objects: 202 });
    await click('Restore all');
    await see(/quota/i, page.getByRole('alert'));
    await admin('quota/set', { bucket: 'photos' });
    await click('Restore all');
    await confirm('Restore');
    await answer('Done');
    await see('No deleted objects');
  },

  async 'pick a time, download, clone, and restore only the open folder'() {
    const before = await nextSecond();
    await s3('PUT', '/photos/notes/0.txt', { body: 'overwritten' });
    await s3('PUT', '/photos/notes/new.txt', { body: 'new' });
    await s3('PUT', '/photos/outside.txt', { body: 'stays' });
    await visit('rewind/photos');
    await pick('2020-01-01T00:00');
    await see(/window/, page.getByRole('alert'));
    await look('rewind-outside');
    await pick(before);
    await follow('notes/');
    await see('201 items');
    await look('rewind-browse');
    assert.equal(readFileSync(await download('Download 0.txt'), 'utf8'), 'note 0');
    await click('Clone');
    await enter({ 'Name of the new bucket': 'copy' });
    await click('Preview', dialog);
    await confirm('Clone');
    await answer('Done');
    assert.equal(await s3('GET', '/copy/notes/0.txt'), 'note 0');
    await click('Restore folder');
    await enter({ 'Also delete the objects created since': true });
    await click('Preview', dialog);
    await see('1 object created since that time', dialog);
    await look('rewind-exact');
    await confirm('Restore');
    await answer('Done');
    const keys = ['notes/0.txt', 'notes/new.txt', 'outside.txt'];
    assert.deepEqual(await Promise.all(keys.map(key => s3('GET', `/photos/${key}`))), ['note 0', 'NoSuchKey', 'stays']);
  },

  async 'find an overwrite, restore it, and undo the restore'() {
    await s3('PUT', '/photos/outside.txt', { body: 'newer' });
    await visit('rewind/photos');
    await see('The root user overwrote');
    await look('rewind-incidents');
    await follow('Show single changes');
    await see(/^overwritten$/);
    await look('rewind-changes');
    await click('Restore outside.txt as it was before');
    await confirm('Restore');
    assert.equal(await s3('GET', '/photos/outside.txt'), 'stays');
    await click('Undo restore', dialog);
    await confirm('Restore');
    assert.equal(await s3('GET', '/photos/outside.txt'), 'newer');
  },

  async 'be told which keys an undo leaves out'() {
    for (const key of ['1.txt', '2.txt']) await s3('DELETE', `/copy/notes/${key}`);
    await s3('PUT', '/copy/notes/2.txt', { body: 'recreated' });
    await visit('rewind/copy');
    await click('Undo');
    await see('notes/2.txt', role('list', '1 key will be left out'));
    await confirm('Restore', 'The restore left out 1 key');
    await see('notes/2.txt', role('list', '1 key left out'));
    await look('rewind-left-out');
  },

  async 'see what was evicted'() {
    await page.route('**/_/admin/rewind/{status,log}', async route => {
      const json = await (await route.fetch()).json();
      for (const row of json.buckets ?? json.changes) row.evicted = json.now ?? true;
      await route.fulfill({ json });
    }, { times: 2 });
    await visit('undelete/photos');
    await see('history was evicted to free space');
    await see(/^evicted$/);
    assert(await role('button', 'Restore notes/new.txt').isDisabled());
    await look('rewind-evicted');
  },

  async 'browse a deleted bucket whose name is taken, and restore it under another'() {
    await s3('PUT', '/docs');
    await s3('PUT', '/docs/plan.txt', { body: 'the plan' });
    await nextSecond();
    await s3('DELETE', '/docs/plan.txt');
    await s3('DELETE', '/docs');
    await s3('PUT', '/docs');
    await visit('objects/docs');
    await see('A bucket with this name was deleted');
    await visit('deleted');
    await follow('docs', role('region', 'Deleted buckets'));
    await follow('Browse before');
    assert.equal(readFileSync(await download('Download plan.txt'), 'utf8'), 'the plan');
    await click('Restore bucket');
    await click('Preview', dialog);
    await see(/docs/, dialog.getByRole('alert'));
    await look('rewind-name-taken');
    await enter({ Name: 'old-docs' });
    await click('Preview', dialog);
    await confirm('Restore');
    assert.equal(await s3('GET', '/old-docs/plan.txt'), 'the plan');
  },

  async 'be told if less comes back than the dry run found'() {
    await s3('DELETE', '/copy/notes/0.txt');
    await visit('undelete/copy');
    await click('Restore all');
    await see('Nothing has changed yet', dialog);
    await admin('rewind/purge', { bucket: 'copy', key: 'notes/0.txt' });
    await click('Restore', dialog);
    await see('The restore is incomplete', dialog);
    await see('No deleted objects');
  },

  async 'split the usage'() {
    const body = '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>';
    await s3('PUT', '/docs/a', { body: 'x'.repeat(700) });
    await s3('PUT', '/docs/a', { body: 'x'.repeat(50) });
    await s3('PUT', '/docs', { query: { versioning: '' }, body });
    await s3('PUT', '/docs/a', { body: 'xxx' });
    await visit('usage');
    await page.getByRole('row', { name: 'docs 2 53 B 3 B 50 B 700 B' }).waitFor();
    await see(/\d+% of the logical size/, role('group', 'Compression'));
    await look('usage-split');
  },

  async 'change a window, and see it on the safety page and in the audit log'() {
    await visit('safety');
    await see('Every bucket keeps deleted and overwritten objects for 1 day.');
    await see('The failure of one disk loses data.');
    await see(/iB more history fits/);
    await see('--advertise THIS_HOST');
    await see('s3d admin master-key export');
    await see('No backups are scheduled.');
    await look('safety');
    await visit('backups');
    await see('Set up backups');
    await look('backups-off');
    await visit('settings/docs');
    const setting = role('region', 'Rewind');
    await click('Edit', setting);
    await role('checkbox', 'Follow the default').uncheck();
    await look('rewind-setting');
    await save({ Window: '36', Unit: ['hours'], 'Lock the window': true });
    await answer('Change the lock');
    await see('36 hours, locked', setting);
    await click('Edit', setting);
    await save({ 'Follow the default': true });
    await answer('Erase history');
    await see('1 day, not before', setting);
    await visit('deleted');
    await look('rewind-restores');
    await click('Set the default window');
    await save({ Unit: ['seconds'] });
    await see('from 1 day to 1 second?', dialog);
    await look('rewind-shorten');
    await answer('Cancel');
    assert.equal(JSON.parse(await admin('rewind/status', {})).default.keepSeconds, 86_400);
    await click('Set the default window');
    await save({ Window: '0' });
    await answer('Erase history');
    await see('The default window is off.');
    await visit('safety');
    await see('unlocked or shortened for docs. Rewind is off for copy, old-docs, photos.');
    await visit('audit');
    await see(/rewind/i, role('table', 'Entries'));
    await look('audit');
  },
});
