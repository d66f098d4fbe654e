// One Chromium with one tab, and the words that the tests are written in. They find controls by role and name, as a screen reader does.
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';

const { env } = process;
const require = createRequire(join(env.JS_PACKAGES, 'any.js'));
const DESKTOP = { width: 1360, height: 850 };
const LOOKS = [['dark', DESKTOP, 'dark'], ['phone', { width: 390, height: 800 }, 'light'], ['desktop', DESKTOP, 'light']];
const executablePath = env.PATH.split(delimiter).flatMap(folder => ['chromium', 'chromium-browser', 'google-chrome'].map(name => join(folder, name))).find(existsSync);
assert(executablePath, 'Chromium is not on the PATH.');

export const scratch = mkdtempSync(join(tmpdir(), 'predastore-console-'));
export const context = await require('playwright-core').chromium.launchPersistentContext(join(scratch, 'profile'), {
  executablePath, viewport: DESKTOP, locale: 'en-GB', downloadsPath: join(scratch, 'downloads'),
  args: [
    '--disable-gpu', '--disable-quic', '--disable-background-networking', '--disable-component-update', '--disable-sync', '--no-proxy-server',
    `--host-resolver-rules=MAP store.test ${env.CONSOLE_HOST ?? '~NOTFOUND'}, MAP * ~NOTFOUND, EXCLUDE 127.*`, '--ignore-certificate-errors',
  ],
});
export const [page] = context.pages();
context.setDefaultTimeout(Number(env.CONSOLE_WAIT_SECONDS ?? 90) * 1000);

const faults = [];
page.on('pageerror', error => faults.push(error.stack));
// They explain a step that fails, but some steps expect them.
const failedRequests = [];
page.on('requestfailed', request => failedRequests.push(`${request.failure().errorText} ${new URL(request.url()).pathname}`));
// Chromium's own report of broken XML has inline styles. The page never shows it.
page.on('console', message => /(?<!inline style) violates .*Content Security Policy/.test(message.text()) && faults.push(message.text()));

export const role = (kind, name, within = page) => within.getByRole(kind, { name, exact: true });
export const click = (name, within) => role('button', name, within).first().click();
export const follow = (name, within) => role('link', name, within).first().click();
export const see = (text, within = page) => within.getByText(text).filter({ visible: true }).first().waitFor();
export const gone = locator => locator.waitFor({ state: 'detached' });
export const dialog = page.locator('dialog[open]').last();
export const escape = () => page.keyboard.press('Escape');

/** Fills fields by their labels. `true` ticks a box, and a list chooses from a select. */
export async function enter(values, within = dialog) {
  for (const [label, value] of Object.entries(values)) {
    const control = within.getByLabel(label, { exact: true });
    await (value === true ? control.check() : Array.isArray(value) ? control.selectOption(value) : control.fill(value));
  }
}

/** Fills the dialog, presses its button, and waits until it has closed. */
export async function answer(action, values = {}) {
  await enter(values);
  await click(action, dialog);
  await gone(dialog);
}

export async function visit(address) {
  const old = await page.locator('h1').elementHandle();
  await page.evaluate(hash => (location.hash === hash ? dispatchEvent(new Event('hashchange')) : location.assign(hash)), `#/${address}`);
  await old.waitForElementState('hidden');
}

export async function signIn(id = env.AWS_ACCESS_KEY_ID, secret = env.AWS_SECRET_ACCESS_KEY) {
  await enter({ 'User name or access key': id, 'Secret key': secret }, page);
  await page.keyboard.press('Enter');
  await role('heading', 'Buckets').waitFor();
}

export async function choose(button, paths) {
  const [chooser] = await Promise.all([page.waitForEvent('filechooser'), click(button)]);
  await chooser.setFiles(paths);
}

/** Presses a button, and returns the path of the file that the browser then saves. */
export async function download(button, within) {
  const [saved] = await Promise.all([page.waitForEvent('download'), click(button, within)]);
  return saved.path();
}

export function file(name, content) {
  const path = join(scratch, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content);
  return path;
}

/** Sends a request past the user interface, and returns the body or the error code. */
export const s3 = (method, path, options) => page.evaluate(async request => {
  const { send } = await import('/_/console/api/client.js');
  return send(...request).then(({ body }) => body, error => error.code);
}, [method, path, options]);

/** A new store ignores public ACLs. */
export const honourPublicAcls = () => page.evaluate(async () => {
  const { admin } = await import('/_/console/api/client.js');
  await admin('public-access/set', { acls: 'honour' });
});

/** Takes a screenshot in each look, and notes what axe finds and what is wider than the screen. */
export const look = async name => env.CONSOLE_SHOTS && audit(name);

/** As look, but without CONSOLE_SHOTS it still checks the desktop look. */
export async function audit(name) {
  if (!await page.evaluate(() => 'axe' in window)) await page.evaluate(require('axe-core').source);
  await page.evaluate(() => document.querySelectorAll('#messages > .good').forEach(message => message.remove()));
  for (const [kind, viewport, colorScheme] of env.CONSOLE_SHOTS ? LOOKS : LOOKS.slice(-1)) {
    await page.setViewportSize(viewport);
    await page.emulateMedia({ colorScheme });
    await page.evaluate(() => scrollTo(0, 0));
    const path = env.CONSOLE_SHOTS && join(env.CONSOLE_SHOTS, `${name}-${kind}.png`);
    if (path) await page.screenshot({ path, caret: 'initial', fullPage: await dialog.count() === 0 });
    const found = await page.evaluate(async () => [
      ...(await axe.run({ resultTypes: ['violations'], preload: false })).violations.map(({ impact, id, nodes }) => `${impact} ${id}: ${nodes[0].html}`),
      ...(document.documentElement.scrollWidth > innerWidth ? ['the page is wider than the screen'] : []),
    ]);
    faults.push(...found.map(fault => `${name}, ${kind}: ${fault}`));
  }
}

/** Runs named steps in order, also after one has failed, and ends the browser. */
export async function run(steps) {
  await page.goto(env.CONSOLE_URL);
  for (const [name, step] of Object.entries(steps)) {
    failedRequests.length = 0;
    try {
      await step();
    } catch (error) {
      faults.push(error.stack, ...await page.getByRole('alert').allInnerTexts(), ...failedRequests.slice(0, 3));
      await page.reload();
    }
    console.log([`${faults.length ? 'FAILED' : 'ok'}: ${name}`, ...faults].join('\n  '));
    if (faults.splice(0).length) process.exitCode = 1;
  }
  await context.close();
  rmSync(scratch, { recursive: true, maxRetries: 5 });
}
