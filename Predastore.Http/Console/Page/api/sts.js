// Gets the keys of a session from STS, for a sign-in without an access key.
import { postUnsigned } from './client.js';
import { of, parseXml } from './xml.js';

const DIRECTORY_SESSION_SECONDS = 12 * 3600;

/**
 * The parameters go into the body, because proxies log URLs.
 * @param {string} action
 * @param {Record<string, string>} parameters
 */
export async function sessionKeys(action, parameters) {
  const { body } = await postUnsigned(`/?Action=${action}`, 'application/x-www-form-urlencoded', new URLSearchParams(parameters));
  const made = parseXml(body);
  return { id: of(made, 'AccessKeyId'), secret: of(made, 'SecretAccessKey'), token: of(made, 'SessionToken') };
}

/** @type {() => Promise<boolean>} */
export const hasDirectory = async () => (await postUnsigned('/_/console/ldap', 'application/json', '{}')).json().configured;

/** @type {(name: string, password: string) => ReturnType<typeof sessionKeys>} */
export const directoryKeys = (name, password) => sessionKeys('AssumeRoleWithLDAPIdentity', {
  Version: '2011-06-15', LDAPUsername: name, LDAPPassword: password, DurationSeconds: String(DIRECTORY_SESSION_SECONDS),
});
