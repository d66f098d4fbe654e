// Buckets, objects, transfers and versions.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { answer, choose, click, context, dialog, download, enter, escape, file, follow, gone, look, page, role, s3, scratch, see, signIn, visit } from './browser.mjs';
import { fillBucket, keyOf } from './keys.mjs';

const NOTES = '# Notes\n\n<b>This stays text.</b>\nGrüße aus Köln\n';
const ODD_NAME = 'a+b & <c> 100% ü?#.txt';
const focused = text => page.waitForFunction(expected => document.activeElement.textContent === expected, text);

// Returns a PNG and a WebM.
const drawMedia = () => page.evaluate(async () => {
  const canvas = Object.assign(document.createElement('canvas'), { width: 640, height: 360 });
  const pen = canvas.getContext('2d');
  const recorder = new MediaRecorder(canvas.captureStream());
  const chunks = [];
  recorder.ondataavailable = event => chunks.push(event.data);
  recorder.start(100);
  for (let frame = 0; frame < 18 || new Blob(chunks).size < 1000; frame++) {
    pen.fillStyle = `hsl(${220 + frame % 18 * 10} 70% 60%)`;
    pen.fillRect(0, frame % 18 * 20, 640, 20);
    await new Promise(resolve => setTimeout(resolve, 50));
  }
  await new Promise(resolve => Object.assign(recorder, { onstop: resolve }).stop());
  return Promise.all([await new Promise(resolve => canvas.toBlob(resolve)), new Blob(chunks)].map(async blob => [...new Uint8Array(await blob.arrayBuffer())]));
});

export default {
  async 'a wrong secret is refused, and the right one is never sent'() {
    await look('signin');
    await enter({ 'User name or access key': process.env.AWS_ACCESS_KEY_ID, 'Secret key': 'wrong' }, page);
    await click('Sign in');
    await see(/SignatureDoesNotMatch · request [0-9A-F]{16}/);
    const sent = [];
    const note = request => sent.push(request.url(), request.postData(), ...Object.values(request.headers()));
    page.on('request', note);
    await signIn();
    page.off('request', note);
    assert(!sent.join().includes(process.env.AWS_SECRET_ACCESS_KEY));
    assert.deepEqual(await context.cookies(), []);
  },

  async 'make buckets'() {
    await click('New bucket');
    await enter({ Name: 'Not_Valid' });
    await click('Create bucket');
    await see(/has “N”/, dialog);
    await look('new-bucket');
    await answer('Create bucket', { Name: 'photos' });
    await see('No objects');
    for (const name of ['backups', 'reports', 'logs']) assert.equal(await s3('PUT', `/${name}`), '');
  },

  async 'upload files and a folder, drop a folder, and download them'() {
    const [png, webm] = (await drawMedia()).map(bytes => Buffer.from(bytes));
    await choose('Upload files', [
      file('sunset.png', png), file('clip.webm', webm), file('film.webm', Buffer.concat([webm], 17 << 20)), file('notes.md', NOTES), file(ODD_NAME, 'odd'),
      file('logo.svg', '<svg xmlns="http://www.w3.org/2000/svg" width="64" height="64"><circle r="64"/></svg>'),
    ]);
    await see('Uploaded 6 files');
    for (const [name, bytes] of [['empty', 0], ['día 1/beach.jpg', 3_000_000], ['día 2/hills.jpg', 70_000]]) file(`holiday/${name}`, randomBytes(bytes));
    await choose('Upload folder', join(scratch, 'holiday'));
    await see('Uploaded holiday');
    // A drop is lost while the list is drawn anew.
    await role('link', 'holiday/').waitFor();
    file('drafts/old/plan.txt', 'plan');
    const devtools = await context.newCDPSession(page);
    for (const type of ['dragEnter', 'dragOver', 'drop']) {
      await devtools.send('Input.dispatchDragEvent', { type, x: 600, y: 640, data: { items: [], files: [join(scratch, 'drafts')], dragOperationsMask: 1 } });
    }
    await role('link', 'drafts/').waitFor();
    assert.equal(await s3('GET', '/photos/drafts/old/plan.txt'), 'plan');
    await look('objects');
    assert.equal(readFileSync(await download(`Download ${ODD_NAME}`), 'utf8'), 'odd');
    execFileSync('python3', ['-m', 'zipfile', '-e', await download('Download holiday/'), join(scratch, 'back')]);
    execFileSync('diff', ['-r', join(scratch, 'holiday'), join(scratch, 'back/holiday')]);
  },

  async 'preview pictures, text and video'() {
    for (const [name, width] of [['logo.svg', 64], ['clip.webm', 640], ['film.webm', 640], ['sunset.png', 640]]) {
      await click(name);
      await page.waitForFunction(expected => [...document.querySelectorAll('.preview > *')].some(one => (one.naturalWidth ?? one.videoWidth) === expected), width);
      if (name === 'sunset.png') await look('preview');
      await escape();
    }
    await click('notes.md');
    assert.equal(await dialog.locator('pre').textContent(), NOTES);
    await escape();
  },

  async 'share a link for a chosen time'() {
    await click('Share notes.md');
    await enter({ 'Valid for': '8' });
    await click('Create link');
    await see('at most 7 days');
    await enter({ 'Valid for': '90', Unit: ['minutes'] });
    await click('Create link');
    const link = await role('textbox', 'Link').inputValue();
    assert.match(link, /X-Amz-Expires=5400&/);
    assert.equal(await (await fetch(link)).text(), NOTES);
    await look('share');
    await escape();
  },

  async 'a key with dots names its own object'() {
    await s3('PUT', '/photos/drafts%2F..%2Fnotes.md', { body: 'other notes' });
    await visit('objects/photos/drafts%2F..%2F');
    assert.equal(readFileSync(await download('Download notes.md'), 'utf8'), 'other notes');
  },

  async 'an upload goes on after a reload, and sends only what is missing'() {
    const content = randomBytes(40 << 20);
    file('nightly/dump.bin', content);
    file('nightly/about.txt', 'about');
    await visit('objects/backups');
    await page.route(/partNumber=3/, () => {});
    const stored = Promise.all([1, 2].map(part => page.waitForResponse(new RegExp(`partNumber=${part}`))));
    await choose('Upload folder', join(scratch, 'nightly'));
    await stored;
    await see('1 of 2 files · 32 MiB of 40 MiB');
    await look('uploading');
    await page.reload();
    await page.unroute(/partNumber=3/);
    await choose('Resume', join(scratch, 'holiday'));
    await see('These are not the files');
    await click('Close this message');
    const puts = [];
    page.on('request', request => request.method() === 'PUT' && puts.push(new URL(request.url()).searchParams.get('partNumber')));
    await choose('Resume', join(scratch, 'nightly'));
    await see('Uploaded nightly');
    assert.deepEqual(puts, ['3']);
    await follow('nightly/');
    assert(readFileSync(await download('Download dump.bin')).equals(content));
  },

  async 'a paused upload that is discarded leaves no parts'() {
    await page.route(/partNumber=2/, () => {});
    await Promise.all([page.waitForResponse(/partNumber=1/), choose('Upload files', join(scratch, 'film.webm'))]);
    await click('Pause');
    await click('Discard');
    await gone(role('group', 'Upload of film.webm'));
    await page.unroute(/partNumber=2/);
    assert.doesNotMatch(await s3('GET', '/backups', { query: { uploads: '' } }), /<Upload>/);
  },

  async 'search a long list, and walk through it by keyboard'() {
    await fillBucket('sensors', 2200);
    await visit('objects/sensors');
    await see('2,200 items');
    assert(await page.getByRole('row').count() < 50);
    await role('button', 'Sort by changed').focus();
    for (const key of ['Tab', 'ArrowRight', 'ArrowDown']) await page.keyboard.press(key);
    await focused(keyOf(1));
    await page.keyboard.press('End');
    await focused(keyOf(2199));
    await page.keyboard.press('Enter');
    await see('This file is empty', dialog);
    await escape();
    await focused(keyOf(2199));
    await enter({ 'Search by prefix': 'key-000150' }, page);
    await see(/^10 items/);
  },

  async 'an error is no empty list'() {
    await visit('objects/missing');
    await see(/NoSuchBucket · request [0-9A-F]{16}/);
    assert.equal(await page.getByText('No objects').count(), 0);
    await context.setOffline(true);
    await visit('objects/photos');
    await see('The server does not respond');
    await context.setOffline(false);
    await click('Try again');
    await see('sunset.png');
  },

  async 'make a folder, and delete chosen objects and folders'() {
    await click('New folder');
    await answer('Create folder', { Name: 'family' });
    await see('No objects');
    await follow('photos');
    await enter({ 'Choose drafts/': true, [`Choose ${ODD_NAME}`]: true }, page);
    await look('chosen');
    await click('Delete');
    await answer('Delete');
    await see('Deleted 3 objects.');
    assert.equal(await s3('GET', '/photos/drafts/old/plan.txt'), 'NoSuchKey');
    assert.equal(await s3('GET', '/photos/notes.md'), NOTES);
  },

  async 'see, restore and delete versions'() {
    await visit('settings/reports');
    await click('Edit', role('region', 'Versioning'));
    await answer('Save');
    for (const body of ['first', 'second']) await s3('PUT', '/reports/budget.txt', { body });
    await s3('DELETE', '/reports/budget.txt');
    await follow('Versions');
    await click('Undelete budget.txt');
    await see('2 versions');
    assert.equal(await s3('GET', '/reports/budget.txt'), 'second');
    await click(/^Restore budget/);
    await answer('Restore');
    await see('3 versions');
    assert.equal(await s3('GET', '/reports/budget.txt'), 'first');
    await look('versions');
    await click(/^Delete budget/);
    await answer('Delete');
    assert.equal(await s3('GET', '/reports/budget.txt'), 'second');
  },

  async 'tag and lock a PDF of a public bucket'() {
    await s3('PUT', '/papers', { headers: { 'x-amz-bucket-object-lock-enabled': 'true' } });
    const open = { Effect: 'Allow', Principal: '*', Action: 's3:GetObject', Resource: 'arn:aws:s3:::papers/*' };
    await s3('PUT', '/papers', { query: { policy: '' }, body: JSON.stringify({ Version: '2012-10-17', Statement: [open] }) });
    await s3('PUT', '/papers/deed.pdf', { headers: { 'content-type': 'application/pdf' }, body: '%PDF-1.4' });
    await visit('objects/papers');
    await see(/^public$/i);
    await click('deed.pdf');
    await dialog.getByTitle('Preview of deed.pdf').waitFor();
    await click('Tags', dialog);
    await enter({ 'Name 1': 'year', 'Value 1': '2026' });
    await look('tags');
    await click('Save', dialog);
    await see('year: 2026');
    await click('Lock', dialog);
    await enter({ Retention: ['GOVERNANCE'], 'Until the end of': '2099-01-02', 'Legal hold': true });
    await look('lock');
    await click('Save', dialog);
    await see('Locked until');
    assert.match(await s3('GET', '/papers/deed.pdf', { query: { retention: '' } }), /GOVERNANCE.*2099-01-02T23:59:59/);
    assert.match(await s3('GET', '/papers/deed.pdf', { query: { 'legal-hold': '' } }), />ON</);
    await escape();
  },

  async 'empty and delete a bucket'() {
    await s3('PUT', '/sensors', { query: { versioning: '' }, body: '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>' });
    await s3('DELETE', `/sensors/${keyOf(7)}`);
    await s3('POST', '/sensors/open', { query: { uploads: '' } });
    await visit('settings/sensors');
    await click('Delete bucket');
    await click('Delete', dialog);
    await see(/BucketNotEmpty · request/);
    await escape();
    await click('Empty bucket');
    await answer('Empty bucket', { 'Type the name of the bucket': 'sensors' });
    await see('Deleted 2,201 objects.');
    assert.doesNotMatch(await s3('GET', '/sensors', { query: { uploads: '' } }), /<Upload>/);
    await click('Delete bucket');
    await answer('Delete');
    await role('link', 'photos').waitFor();
    assert.equal(await s3('GET', '/sensors'), 'NoSuchBucket');
    await look('buckets');
  },
};
