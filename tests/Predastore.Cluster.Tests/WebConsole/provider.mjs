// A real OpenID Connect provider with one public client. Each name signs in with any password, and is in the group of that name.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { click, context, page } from './browser.mjs';

const require = createRequire(join(process.env.JS_PACKAGES, 'any.js'));
const { default: Provider } = await import(pathToFileURL(require.resolve('oidc-provider')));

export async function signInAs(name) {
  await context.clearCookies();
  await page.getByRole('button', { name: /^Sign in with/ }).click();
  await page.waitForURL('**/interaction/*');
  await page.locator('[name=login]').fill(name);
  await page.locator('[name=password]').fill('any');
  await click('Sign-in');
  await click('Continue');
}

export async function startProvider(folder, host, redirect) {
  const [ca, key] = [join(folder, 'provider.pem'), join(folder, 'provider.key')];
  execFileSync('openssl', [
    'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj', '/CN=provider',
    '-addext', `subjectAltName=IP:${host}`, '-keyout', key, '-out', ca,
  ], { stdio: 'ignore' });
  const url = `https://${host}:9443`;
  const provider = new Provider(url, {
    clients: [{ client_id: 'console', redirect_uris: [redirect], token_endpoint_auth_method: 'none' }],
    claims: { openid: ['sub'], profile: ['name'], email: ['email'], groups: ['groups'] },
    conformIdTokenClaims: false,
    findAccount: (_, name) => ({ accountId: name, claims: () => ({ sub: name, groups: ['staff', name] }) }),
  });
  createServer({ cert: readFileSync(ca), key: readFileSync(key) }, provider.callback()).listen(9443, host).unref();
  return { url, ca };
}
