// A new user empties a bucket with the AWS CLI, and follows the first restore that the console offers.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { click, dialog, download, enter, follow, look, page, role, run, s3, see, signIn, visit } from './browser.mjs';

const INCIDENT = 'User ci-deploy deleted 1,500 objects under photos/';
const OFFER = { name: /undo|restore/i };
const { env } = process;

const iam = (...call) => page.evaluate(async words => {
  const root = await (await import('/_/console/api/iam.js')).iam(...words);
  return ['AccessKeyId', 'SecretAccessKey'].map(name => root.querySelector(name)?.textContent);
}, call);

async function createUser(UserName, Action) {
  const PolicyDocument = JSON.stringify({ Version: '2012-10-17', Statement: { Effect: 'Allow', Action, Resource: '*' } });
  await iam('CreateUser', { UserName });
  await iam('PutUserPolicy', { UserName, PolicyName: 'own', PolicyDocument });
  return iam('CreateAccessKey', { UserName });
}

async function switchTo(key) {
  await visit('buckets');
  await click('Sign out');
  await signIn(...key);
  await follow('media');
  await role('link', 'Versions').waitFor();
}

let deployer;
let before;
await run({
  async 'the first restore on offer brings back all that aws s3 rm --recursive deleted'() {
    await signIn();
    deployer = await createUser('ci-deploy', 's3:*');
    before = (Math.floor(Date.now() / 1000) + 1) * 1000;
    await page.waitForFunction(end => Date.now() > end, before);
    await promisify(execFile)('aws', ['--endpoint-url', env.S3_ENDPOINT, 's3', 'rm', '--recursive', '--quiet', 's3://media'],
      { env: { ...env, AWS_ACCESS_KEY_ID: deployer[0], AWS_SECRET_ACCESS_KEY: deployer[1] } });
    assert.doesNotMatch(await s3('GET', '/media'), /<Key>/);

    await visit('rewind/media');
    await look('incident-list');
    await page.getByRole('button', OFFER).first().click();
    await see(/^1,500 objects, /, dialog);

    await visit('buckets');
    await follow('media');
    await see('This bucket was emptied');
    await see(INCIDENT);
    await look('incident-emptied');
    await page.getByRole('button', OFFER).first().click();
    await dialog.getByText('Keys that will change').click();
    await see('photos/0.jpg', dialog);
    await look('incident-preview');
    await click('Restore', dialog);
    await see('The restore is done', dialog);
    await see(/^1,500 objects, /, dialog);
    await look('incident-done');
    await follow('Open the bucket');
    await follow('photos/');
    await follow('Rewind');
    await see(/^undone$/);
  },

  async 'a user with rewind:Read browses and downloads, and one with s3:* has no such tab'() {
    await switchTo(await createUser('reader', ['s3:List*', 's3:GetObject', 'rewind:Read']));
    const adminCalls = [];
    page.on('request', request => request.url().includes('/_/admin/') && adminCalls.push(request.url()));
    await follow('Rewind');
    await see('Read-only, as of');
    assert.equal(await page.getByRole('alert').count(), 0);
    await enter({ 'Point in time': new Date(before).toLocaleString('sv').replace(' ', 'T').replace(/:00$/, '') }, page);
    const old = await page.locator('h1').elementHandle();
    await click('Show');
    await old.waitForElementState('hidden');
    await follow('photos/');
    assert.equal(readFileSync(await download('Download 0.jpg'), 'utf8'), 'photo 0');
    await role('checkbox', 'Choose 0.jpg').check();
    await look('rewind-reader');
    assert.equal(await page.getByRole('button', OFFER).count(), 0);
    assert.doesNotMatch(await page.locator('main').innerText(), /ci-deploy|Deleted objects|Clone/);
    assert.deepEqual(adminCalls, []);
    assert.doesNotMatch(await s3('POST', '/_/admin/rewind/incidents', { body: '{"bucket":"media"}' }), /ci-deploy/);

    await switchTo(deployer);
    assert.equal(await role('link', 'Rewind').count(), 0);
  },
});
