// Settings that say how a bucket keeps its objects. document.js explains the members.
import { addChild, all, at, of, setAt } from '../api/xml.js';

const days = (label, path, hint) => ({ label, path, hint, type: 'number' });

export const versioning = {
  title: 'Versioning', about: 'Keeps what is overwritten or deleted.', none: 'Off. A write replaces the old object.',
  query: 'versioning', root: 'VersioningConfiguration', right: 'BucketVersioning', isOn: root => of(root, 'Status') === 'Enabled',
  fields: [{ label: 'Versions', path: 'Status', choices: [['Enabled', 'Keep every version'], ['Suspended', 'Keep no new versions']] }],
};

export const objectLock = {
  title: 'Object lock', about: 'Protects versions from deletion. It needs versioning.', none: 'Off.',
  query: 'object-lock', root: 'ObjectLockConfiguration', right: 'BucketObjectLockConfiguration',
  fields: [
    { label: 'Object lock', path: 'ObjectLockEnabled', choices: [['Enabled', 'On']], hint: 'It cannot be disabled later.' },
    {
      label: 'New objects', path: 'Rule/DefaultRetention/Mode',
      choices: [['', 'Not locked'], ['GOVERNANCE', 'Governance: deletable with a special permission'], ['COMPLIANCE', 'Compliance: nobody can delete them']],
    },
    days('Days', 'Rule/DefaultRetention/Days'),
    days('Years', 'Rule/DefaultRetention/Years', 'Specify days or years.'),
  ],
};

export const lifecycle = {
  title: 'Lifecycle', about: 'Deletes objects when they are old enough.', none: 'Nothing expires.',
  query: 'lifecycle', root: 'LifecycleConfiguration', right: 'LifecycleConfiguration', rule: 'Rule', noun: 'rule', removal: 'delete', hasMore: true,
  isOn: root => all(root, 'Rule > Status').some(status => status.textContent === 'Enabled'),
  fields: [
    { label: 'Name', path: 'ID' },
    { label: 'State', path: 'Status', choices: [['Enabled', 'On'], ['Disabled', 'Off']] },
    { label: 'Prefix', hint: 'Without a prefix the rule applies to the whole bucket.', read: rule => all(rule, 'Prefix'), write: writePrefix },
    days('Expire objects after (days)', 'Expiration/Days', 'An object is deleted this many days after it was written.'),
    days('Expire noncurrent versions after (days)', 'NoncurrentVersionExpiration/NoncurrentDays', 'Counted from the day on which a version became noncurrent.'),
    days('Abort incomplete uploads after (days)', 'AbortIncompleteMultipartUpload/DaysAfterInitiation'),
  ],
  finish: rule => rule.querySelector('Filter, Prefix') ?? addChild(rule, 'Filter'),
};

export const encryption = {
  title: 'Encryption', about: 'The cluster encrypts every object. SSE-KMS adds a second layer of encryption.', none: 'New objects are encrypted only with the keys of the cluster.',
  query: 'encryption', root: 'ServerSideEncryptionConfiguration', right: 'EncryptionConfiguration', removal: 'delete',
  isOn: () => true, state: root => (/aws:kms/.test(root.textContent) ? 'on, with SSE-KMS' : 'always on'), quiet: 'BucketKeyEnabled, EncryptionType',
  fields: [
    {
      label: 'Default encryption', path: 'Rule/ApplyServerSideEncryptionByDefault/SSEAlgorithm',
      choices: [['AES256', 'The keys of the cluster (SSE-S3)'], ['aws:kms', 'A key from the built-in KMS or Vault (SSE-KMS)']],
    },
    { label: 'Key name', path: 'Rule/ApplyServerSideEncryptionByDefault/KMSMasterKeyID', hint: 'Only for SSE-KMS. Without a name it is aws/s3.' },
    {
      label: 'Customer keys (SSE-C)', path: 'Rule/BlockedEncryptionTypes/EncryptionType', choices: [['', 'Allowed'], ['SSE-C', 'Refused']],
      read: root => all(root, 'EncryptionType').filter(type => type.textContent !== 'NONE'),
    },
  ],
};

export const tags = {
  title: 'Tags', about: 'Labels for people, and for conditions in policies.', none: 'No tags.',
  query: 'tagging', root: 'Tagging', right: 'BucketTagging', rule: 'TagSet/Tag', noun: 'tag', removal: 'delete',
  fields: [{ label: 'Name', path: 'Key', required: true }, { label: 'Value', path: 'Value' }],
  finish: tag => at(tag, 'Value')[0] ?? addChild(tag, 'Value'),
};

// A filter with a second condition needs an And around both.
export function writePrefix(rule, [prefix = '']) {
  const old = rule.querySelector('Prefix');
  const lone = rule.querySelector('Filter > :not(And)');
  if (old) {
    old.textContent = prefix;
    return;
  }
  if (lone) addChild(lone.parentNode, 'And').append(lone);
  setAt(rule, rule.querySelector('And') ? 'Filter/And/Prefix' : 'Filter/Prefix', [prefix]);
}
