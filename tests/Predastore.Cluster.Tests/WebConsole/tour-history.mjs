// The History page. HistoryTourSpecs has given the server its past.
import assert from 'node:assert/strict';
import { audit, click, follow, look, page, role, run, see, signIn, visit } from './browser.mjs';

/** @param {string} title */
const graph = title => role('region', title);

await run({
  async 'the last day has a graph for each figure, and a forecast'() {
    await signIn();
    await follow('History');
    await see(/the store will be full in about \d\d days/);
    await role('img', 'The highest value is 2.', graph('Server errors per second')).waitFor();
    await role('img', 'The highest value is 1,200.', graph('Heal backlog')).waitFor();
    assert.equal(await graph('Replication lag').count(), 0);
    await see(/1 object is lost/, graph('Problems in this range'));
    await audit('history-day');
  },

  async 'the pointer reads a value'() {
    const picture = graph('Heal backlog').getByRole('img');
    await picture.hover({ position: { x: (await picture.boundingBox()).width * (1 - 106 / 288), y: 50 } });
    await see(/^1,200$/, graph('Heal backlog').getByRole('list'));
  },

  async 'an outage is a gap'() {
    await follow('30 days');
    await see('Each point covers 3 hours.');
    assert.equal(await graph('Objects').locator('path.area').count(), 2);
    await look('history-month');
  },

  async 'earlier and later move the range'() {
    await follow('6 hours');
    await role('img', 'The highest value is 0.', graph('Server errors per second')).waitFor();
    await click('Earlier');
    await role('img', 'The highest value is 1,200.', graph('Heal backlog')).waitFor();
    await see('No problems', graph('Problems in this range'));
    await click('Later');
    await role('button', 'Pause').waitFor();
    assert.match(page.url(), /#\/history\/6h$/);
  },

  async 'an empty range and a wrong address say so'() {
    await visit(`history/1h/${new Date(Date.now() - 11 * 86_400_000).toISOString()}`);
    await see('Nothing was recorded in this range');
    await visit('history/1h/yesterday');
    await see('no valid time range');
  },
});
