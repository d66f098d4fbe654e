// "Is my data safe?" on a standby that has scheduled backups, and loses its primary.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { look, page, role, run, see, signIn, visit } from './browser.mjs';

const { env } = process;
const WAIT_MS = 120_000;
const repository = join(env.SERVER_FOLDER, 'backups');
const verify = (...words) => promisify(execFile)(
  'sh', ['-c', `exec ${env.S3D_COMMAND} "$@"`, 's3d', 'admin', 'backup', 'verify', '--repository', repository, ...words]);

// Opens the page again and again, until a check says something.
async function until(title, text) {
  for (const end = Date.now() + WAIT_MS; ;) {
    await visit('safety');
    const card = role('region', title);
    if (await card.getByText(text).waitFor({ timeout: 2000 }).then(() => true, () => false)) return;
    assert(Date.now() < end, await card.innerText());
  }
}

const stateOf = (name, ...inputs) => page.evaluate(async ([check, values]) =>
  (await import('/_/console/safety/checks.js'))[check](...values).state, [name, inputs]);

await run({
  async 'a standby shows its lag'() {
    await signIn();
    await until('Replication', 'The lag is');
    process.kill(Number(env.PRIMARY_PID), 'SIGKILL');
  },

  async 'a backup counts as verified only after a verification, and until one fails'() {
    await until('Backup', /^not verified$/);
    await verify();
    await until('Backup', 'Only its checksums were verified.');
    await verify('--encryption-key-file', join(env.SERVER_FOLDER, 'data/_predastore/master.key'));
    await until('Backup', /^verified$/);
    await visit('backups');
    await see('decrypted', role('table', 'Snapshots'));
    await look('backups');
    for (const name of readdirSync(join(repository, 'tables'))) writeFileSync(join(repository, 'tables', name), 'damaged');
    await assert.rejects(verify(), /found damage/);
    await until('Backup', 'Snapshot 1 failed its verification');
  },

  async 'a verified backup is good only if it is undamaged, and away from the store'() {
    const began = new Date().toISOString();
    const snapshots = [{ number: 1, began, verification: 'decrypted' }];
    const findings = { verified: {}, damaged: { damage: 'it is gone' }, 'not separate': { exposure: 'it is on disk 1' } };
    for (const [state, found] of Object.entries(findings)) {
      const schedule = { state: 'on', lastGood: began, ...found };
      assert.equal(await stateOf('backupCheck', { schedule, snapshots }, Date.now()), state);
    }
  },

  async 'redundancy is good only if the objects and the metadata survive the loss of a host'() {
    const redundancy = { levels: [{ hosts: 1 }], hosts: 3, hostsSpared: 1, disksSpared: 1 };
    const storages = [1, 2, 3].map(id => ({ id, state: 'ok' }));
    const status = { health: 'ok', ring: { parity: 1 }, raft: { disksSpared: 1, hostsSpared: 1 }, redundancy, storages };
    for (const [state, change] of Object.entries({
      redundant: {},
      critical: { health: 'critical' },
      unknown: { redundancy: null },
      'disks only': { redundancy: { ...redundancy, levels: [{ hosts: 0 }, { hosts: 1 }] } },
      'one copy': { raft: { disksSpared: 0, hostsSpared: 0 } },
      'shared disk': { storages: storages.map(disk => ({ ...disk, fileSystem: 'root' })) },
    })) assert.equal(await stateOf('redundancyCheck', { ...status, ...change }), state);
  },

  async 'rewind is good only if the history has room for each bucket'() {
    const window = { keepSeconds: 86_400 };
    const status = { default: window, buckets: [{ name: 'photos', window }], notes: [] };
    for (const [state, roomBytes] of Object.entries({ on: 500, 'little room': 499, unknown: null })) {
      assert.equal(await stateOf('rewindCheck', status, [{ name: 'photos', used: { bytes: 500 } }], { roomBytes }), state);
    }
  },

  async 'replication is good only if every stream is current'() {
    const stream = { bucket: 'photos', state: 'current', lagSeconds: 0 };
    for (const [state, change] of Object.entries({ current: {}, behind: { lagSeconds: 301 }, paused: { state: 'paused' } })) {
      assert.equal(await stateOf('replicationCheck', { outgoing: [stream, { ...stream, ...change }], warnings: [] }), state);
    }
    const unreplicated = { count: 1, names: ['logs'] };
    assert.equal(await stateOf('replicationCheck', { outgoing: [stream], warnings: [], unreplicated }), 'partial');
  },

  async 'a standby that has lost its primary says what it may lack'() {
    await until('Replication', 'Fail over only if it is lost.');
    await look('safety-standby');
    await visit('health');
    await see('Something needs attention');
    await see('Later writes may be missing.');
    assert.doesNotMatch(await page.locator('main').innerText(), /All data is/);
    await look('health-standby');
  },
});
