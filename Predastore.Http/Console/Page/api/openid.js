// Sign-in with an OpenID Connect provider: the code flow with PKCE, and then a session of a role from STS.
import { home, postUnsigned } from './client.js';
import { base64, digest, randomText, utf8 } from './hashes.js';
import { sessionKeys } from './sts.js';

/** @typedef {{ arn: string, name: string, seconds: number }} Role */
/** @typedef {{ token: string, roles: Role[] }} Identity */

const KEPT = 'openid';
const NAME_CHARACTERS_MAX = 64;

/** @type {(name: string, question?: object) => Promise<any>} */
const step = async (name, question = {}) => (
  await postUnsigned(`/_/console/openid/${name}`, 'application/json', JSON.stringify(question))).json();

/** @type {() => Promise<{ arn: string, name: string }[]>} */
export const providers = () => step('list');

/**
 * Leaves this page for that of the provider.
 * @param {string} provider Its ARN.
 */
export async function begin(provider) {
  const { url, client, scope } = await step('begin', { provider });
  const [verifier, state, nonce] = [randomText(), randomText(), randomText()];
  sessionStorage.setItem(KEPT, JSON.stringify({ provider, verifier, state, nonce, hash: location.hash }));
  const challenge = base64(await digest(utf8(verifier))).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
  const address = new URL(url);
  for (const [name, value] of Object.entries({
    response_type: 'code', client_id: client, redirect_uri: home, scope, state, nonce,
    code_challenge: challenge, code_challenge_method: 'S256',
  })) address.searchParams.set(name, value);
  location.assign(address);
}

/**
 * Ends a sign-in if the provider has just sent the browser back.
 * @returns {Promise<Identity | null>} Null if it has not.
 */
export async function finish() {
  const answer = new URLSearchParams(location.search);
  if (!answer.has('state')) return null;
  const kept = JSON.parse(sessionStorage.getItem(KEPT) ?? '{}');
  sessionStorage.removeItem(KEPT);
  // The code works once, and must not stay in the history.
  history.replaceState(null, '', `./${kept.hash ?? ''}`);
  if (answer.get('state') !== kept.state) throw new Error('This sign-in did not begin in this tab. Sign in again.');
  if (answer.has('error')) throw new Error(`Sign-in was refused: ${answer.get('error_description') ?? answer.get('error')}`);
  /** @type {Identity} */
  const identity = await step(
    'finish', { provider: kept.provider, verifier: kept.verifier, code: answer.get('code') ?? '', redirect: home });
  const claims = claimsOf(identity.token);
  if (claims.nonce !== kept.nonce) throw new Error('The ID token belongs to another sign-in. Sign in again.');
  if (identity.roles.length > 0) return identity;
  throw new Error(`None of your groups may use this store. Groups in your token: ${[claims.groups ?? 'none'].flat().join(', ')}. `
    + "An administrator allows a group with 's3d admin provider allow'.");
}

/**
 * Trades a token for the keys of a session.
 * @param {string} token
 * @param {Role} role
 */
export function assume(token, role) {
  const claims = claimsOf(token);
  const name = String(claims.preferred_username ?? claims.email ?? claims.sub).replace(/[^\w+=,.@-]/g, '-');
  return sessionKeys('AssumeRoleWithWebIdentity', {
    RoleArn: role.arn, RoleSessionName: name.slice(0, NAME_CHARACTERS_MAX).padEnd(2, '-'), WebIdentityToken: token,
    DurationSeconds: String(role.seconds),
  });
}

/**
 * The node has verified the token.
 * @param {string} token
 * @returns {Record<string, unknown>}
 */
function claimsOf(token) {
  const text = atob(token.split('.')[1].replaceAll('-', '+').replaceAll('_', '/'));
  return JSON.parse(new TextDecoder().decode(Uint8Array.from(text, one => one.charCodeAt(0))));
}
