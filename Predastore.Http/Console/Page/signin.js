// Asks for an access key or a directory password, or sends the user to a provider. The key lives as long as the tabs that use it.
import { consoleAsk, fetchSettings, session } from './api/client.js';
import { assume, begin, finish, providers } from './api/openid.js';
import { directoryKeys, hasDirectory } from './api/sts.js';
import { keysOfOtherTab, offerKeys, sharesSignIn, withdrawKeys } from './api/tabs.js';
import { button, field, form, submit } from './ui/controls.js';
import { el, fill } from './ui/dom.js';
import { notice, problem } from './ui/messages.js';

const PLAIN_WORDS = {
  SignatureDoesNotMatch: 'The secret key is wrong.',
  InvalidAccessKeyId: 'The access key is unknown, inactive or expired, or no user has this name and this secret key.',
  ExpiredToken: 'Your session has expired. Sign in again.',
  RequestTimeTooSkewed: 'The clock of this computer and that of the server differ by more than 15 minutes.',
};
const KEY = {
  offer: 'Use an access key', exposed: 'files',
  hint: `The secret signs your requests and is never sent. It stays in ${sharesSignIn ? 'your open tabs' : 'this tab'} until you sign out.`,
  fields: () => [
    field('User name or access key', 'id', { required: true, autocomplete: 'username' }),
    field('Secret key', 'secret', { required: true, type: 'password', autocomplete: 'current-password' }),
    el('details', {}, el('summary', {}, 'I have a session token'), field('Session token', 'token')),
  ],
  keysOf: ({ id, secret, token }) => ({ id: id.trim(), secret: secret.trim(), token: token.trim() }),
};
const DIRECTORY = {
  offer: 'Use a directory account', hint: 'The server checks your password with the directory, and does not store it.',
  exposed: 'password and your files',
  fields: () => [
    field('Directory user name', 'login', { required: true, autocomplete: 'section-directory username' }),
    field('Password', 'password', { required: true, type: 'password', autocomplete: 'section-directory current-password' }),
  ],
  keysOf: ({ login, password }) => directoryKeys(login.trim(), password),
};

/** Resolves when the server has accepted a key. */
export async function signIn(main) {
  document.title = 'Sign in · Predastore';
  const show = (about, ...content) => fill(main, el('section.card.signin', {},
    el('img', { src: './_/console/icon.svg', alt: '', width: 48, height: 48 }),
    el('h1', {}, 'Predastore'), el('p.soft', {}, about), content));
  let refusal;
  try {
    const identity = await finish();
    const kept = sessionStorage.getItem('keys');
    if (identity) return await enter(await assume(identity.token, await chooseRole(identity.roles, show)));
    if (kept) return await enter(JSON.parse(kept));
  } catch (error) {
    refusal = problem(error);
  }
  const choices = el('div.choices', { hidden: true });
  const offerAccounts = () => fill(main.querySelector('p.soft'), 'Sign in with your account or an access key.');
  // Keys work without the metadata, so their form does not wait for the other ways.
  providers().then(offered => {
    if (offered.length === 0 || !choices.isConnected) return;
    fill(choices, offered.map(({ arn, name }) => button(`Sign in with ${name}`, () => begin(arn), { kind: 'main' })));
    choices.hidden = false;
    offerAccounts();
    main.querySelector('form .main').classList.remove('main');
  }, () => {});
  return new Promise(resolve => {
    const current = el('div');
    const other = el('div.choices', { hidden: true });
    // Each way has its own form, so that a secret key is never sent as a password.
    function draw(way) {
      fill(current,
        form(way.fields(), submit('Sign in', choices.hidden ? 'main' : ''),
          async values => resolve(await enter(await way.keysOf(values)))),
        el('p.hint', {}, way.hint), !isSecureContext && notice('warn', 'bad',
          `This page was loaded over plain HTTP. Others on the network can read your ${way.exposed}, and change the page.`));
      current.querySelector('input').focus();
    }
    const offer = (way, back) => fill(other, button(way.offer, () => {
      offer(back, way);
      draw(way);
    }));
    show('Sign in with your user name or an access key.', refusal, choices, current, other);
    draw(KEY);
    // A refusal must stay visible, and must not be followed by somebody else's session.
    let isSubmitted = false;
    current.addEventListener('submit', () => { isSubmitted = true; });
    if (!refusal) keysOfOtherTab().then(keys => isSubmitted || enter(keys).then(resolve, () => {}));
    hasDirectory().then(isConfigured => {
      if (!isConfigured || !current.isConnected) return;
      offerAccounts();
      other.hidden = false;
      const isInUse = [...current.querySelectorAll('input')].some(one => one.value);
      if (!isInUse) draw(DIRECTORY);
      offer(...isInUse ? [DIRECTORY, KEY] : [KEY, DIRECTORY]);
    }, () => {});
  });
}

/** Also in the other tabs that use the key. */
export function signOut() {
  withdrawKeys(session.keys);
  leave();
}

// Loads the page anew, so that no upload goes on with the key.
function leave() {
  sessionStorage.clear();
  location.replace('./');
}

const chooseRole = (roles, show) => (roles.length === 1 ? roles[0] : new Promise(resolve => {
  show('Your groups allow several roles. Choose one for this session.', el('div.choices', {}, roles.map(role => button(role.name, () => resolve(role)))));
}));

async function enter(keys) {
  Object.assign(session, await fetchSettings(), { keys });
  try {
    Object.assign(session, await consoleAsk('caller').catch(asUser));
  } catch (error) {
    throw Object.assign(error, { message: PLAIN_WORDS[error.code] ?? error.message });
  }
  sessionStorage.setItem('keys', JSON.stringify(session.keys));
  offerKeys(session.keys, leave);
}

// Takes the ID for a user name, and asks which key of that user has the secret.
async function asUser(refusal) {
  if (session.keys.token || !['InvalidAccessKeyId', 'SignatureDoesNotMatch'].includes(refusal.code)) throw refusal;
  const { id } = await consoleAsk('key').catch(error => Promise.reject(error.status >= 500 || error.code === 'RequestTimeTooSkewed' ? error : refusal));
  session.keys = { ...session.keys, id };
  return consoleAsk('caller');
}
