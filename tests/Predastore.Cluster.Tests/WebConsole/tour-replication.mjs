// Replication rules, and the page that shows how far they are. The cluster is its own remote.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { answer, click, dialog, escape, look, page, role, s3, see, visit } from './browser.mjs';

const { LAST_NODE_URL, NODE_EXTRA_CA_CERTS } = process.env;
const TITLE = 'letters to dr/copies';
const OLD = encodeURIComponent('<b>old.txt');
const card = role('region', TITLE);

const admin = (...call) => page.evaluate(async asked => (await import('/_/console/api/client.js')).admin(...asked), call);

async function addRemote() {
  const { region, account } = await page.evaluate(async () => (await import('/_/console/api/client.js')).session);
  const { key, secret } = await admin('remote/accept', { name: 'self', buckets: ['copies'], deletes: true });
  await admin('remote/set', {
    name: 'dr', address: LAST_NODE_URL, keyId: key.keyId, secret, region, ca: readFileSync(NODE_EXTRA_CA_CERTS, 'utf8'),
    allow: [{ account, pattern: 'copies' }],
  });
}

export default {
  async 'add a replication rule, and see an existing object arrive'() {
    await addRemote();
    await s3('PUT', '/letters');
    await s3('PUT', '/copies');
    await s3('PUT', `/letters/${OLD}`, { body: 'old' });
    await visit('replication');
    await see('Nothing is replicated');
    await visit('settings/letters');
    await click('Add rule', role('region', 'Replication'));
    await look('new-replication-rule');
    await answer('Save', { Destination: 'arn:aws:s3:::dr/copies' });
    await see('arn:aws:s3:::dr/copies', role('region', 'Replication'));
    await visit('replication');
    await see('current', card);
    await see('self/letters', role('region', 'From other clusters'));
    assert.equal(await s3('GET', `/copies/${OLD}`), 'old');
  },

  async 'pause and resume, and see the state of an object'() {
    await click(`Pause: ${TITLE}`);
    await see('is paused for 1 bucket');
    await s3('PUT', '/letters/new.txt', { body: 'new' });
    await see(/Waiting\s*1 version, 3 B/, card);
    await visit('objects/letters');
    await click('new.txt');
    await see('PENDING', dialog);
    await escape();
    await visit('replication');
    await click(`Resume: ${TITLE}`);
    await see(/Waiting\s*Nothing/, card);
    assert.equal(await s3('GET', '/copies/new.txt'), 'new');
  },

  async 'verify, and see findings and failures'() {
    await s3('DELETE', `/copies/${OLD}`);
    await click(`Verify: ${TITLE}`);
    await answer('Verify');
    await see('1 sent again', card);
    await click(`Findings: ${TITLE}`);
    await see('<b>old.txt', dialog);
    await look('replication-findings');
    await escape();
    await admin('quota/set', { bucket: 'copies', bytes: 20 });
    await s3('PUT', '/letters/large.txt', { body: 'x'.repeat(100) });
    await see('letters/large.txt', card);
    await look('replication');
  },

  async 'remove the replication rule'() {
    await visit('settings/letters');
    await click('Remove rule 1', role('region', 'Replication'));
    await answer('Remove');
    await admin('remote/revoke', { name: 'self' });
    await visit('replication');
    await see('Nothing is replicated');
  },
};
