namespace Predastore.Host.Tests.Client;

/// <summary>The section of the admin API reference on the admin-only identity actions, which have no typed contracts.</summary>
internal static class IdentityActionReference
{
    public const string Text = """
        ## Identity actions

        `identity/change` takes an [IdentityCall](#identitycall) that names either an action of the IAM API or one of the
        admin-only actions below. `identity/read` accepts only actions whose names begin with `Get`, `List` or `Find`.
        The admin-only actions are not available through the IAM endpoint.

        ```json
        {
          "account": "123456789012",
          "action": "AddUser",
          "parameters": { "UserName": "ann", "MayRead.member.1": "photos", "MayWrite.member.1": "home/ann/" }
        }
        ```

        All parameters and result values are strings. As in the IAM API, a list parameter is written as `NAME.member.1`,
        `NAME.member.2` and so on. In the tables, parameters in brackets are optional, and *permissions* stands for four
        optional lists:

        - `Policies`: the names or ARNs of managed policies to attach.
        - `MayRead`: buckets, or `BUCKET/PREFIX`, that the identity may list and read.
        - `MayWrite`: buckets, or `BUCKET/PREFIX`, that the identity may list, read, write and delete in.
        - `MayRestore`: buckets in which the identity may restore what it may read and write.

        A prefix must end with `/` for a folder, or with `*` for all keys that begin so. Nothing else in it is special.

        The last three are stored as the inline policy `bucket-rights`. Actions that attach or store a managed
        policy return `Remarks`, a list of warnings about parts of the policy that have no effect.

        ### Account actions

        These actions apply to the whole cluster, and ignore the `account` field.

        | Action | Parameters | Description |
        |---|---|---|
        | `CreateAccount` | `AccountName`, [`Email`] | Create an account. Returns `Account`, which has its `AccountId`. |
        | `ListAccounts` | none | Return `Accounts`, including those of the cluster file. |
        | `DeleteAccount` | `AccountId` | Delete an account, with its root keys and identity providers. |
        | `SetPublicAccess` | `AccountId`, `Block` | Set the account's public access block to `all` or `none`. |

        An account can be deleted only if it has no buckets, users, roles, groups or policies.

        ### User, group and policy actions

        | Action | Parameters | Description |
        |---|---|---|
        | `AddUser` | `UserName`, [`Groups`], *permissions* | Create a user with a generated access key. |
        | `SetUser` | `UserName`, `AccessKeyId`, `SecretAccessKey`, *permissions* | Create or update a user with this key. |
        | `RemoveUser` | `UserName`, [`Created`] | Delete a user and their access keys. |
        | `AddGroup` | `GroupName`, *permissions* | Create a group. |
        | `RemoveGroup` | `GroupName` | Delete a group. Its members are kept. |
        | `SetUserStatus` | `UserName`, `Status`, [`Created`], [`WithCreated`] | Set a user to `Active` or `Inactive`. |
        | `GetPolicyDocument` | `PolicyName`, [`UserName` or `GroupName`] | Return a managed or inline `PolicyDocument`. |
        | `SetPolicy` | `PolicyName`, `PolicyDocument` | Create a managed policy, or replace its document. Returns `Arn`. |
        | `GrantRights` | `UserName` or `GroupName`, *permissions* | Add permissions to a user or group. |
        | `RevokePolicy` | `UserName` or `GroupName`, `PolicyName` | Delete an inline policy, or detach a managed one. |
        | `EnableAdminPolicy` | `PolicyName`, [`DryRun`], [`IfRevision`] | Enable admin actions. Returns `Holders`, `Revision`. |
        | `DisableAdminPolicy` | `PolicyName`, [`DryRun`], [`IfRevision`] | Withdraw them. |
        | `ListAdministrators` | none | Return `Administrators` of all accounts, each with `Arn` and `Policies`. |
        | `EndSessions` | `UserName`, `RoleName` or `Root` | Revoke the temporary credentials of a user, role or root. |

        `Groups` is a list of existing group names. `AddUser` returns `UserName`, `AccessKeyId` and `SecretAccessKey`.
        `SetUser` is idempotent: it replaces the user's attached policies and `bucket-rights`, and keeps their groups and
        other keys. To revoke the sessions of the account root, set `Root` to `true`.

        ### Access key actions

        | Action | Parameters | Description |
        |---|---|---|
        | `AddKey` | [`UserName`], [`AccessKeyId`, `SecretAccessKey`], [`Description`], [the `May` lists] | Add a key. |
        | `ImportAccessKey` | `AccessKeyId`, `SecretAccessKey`, and the options below | Store a key from another system. |
        | `SetKeyStatus` | `AccessKeyId`, `Status`, [`Created`], [`WithCreated`] | Set a key to `Active` or `Inactive`. |
        | `RemoveKey` | `AccessKeyId`, [`Created`] | Delete a key. |
        | `FindAccessKey` | `AccessKeyId` | Return the `AccountId`, `UserName` and `Description` of a key in any account. |
        | `ListKeysToReview` | none | Return `Keys`: keys in any account that had unintended permissions in version 0.2.0. |

        Without `UserName`, a key belongs to the account root. `AddKey` generates the key unless you supply one, and returns
        `UserName`, `AccessKeyId` and `SecretAccessKey`. Its `May` lists restrict the key; they do not add to
        the permissions of its user.

        `Created` is `revoke` or `keep`, and decides about [what a key or user has created](access.md#what-a-revocation-covers).
        With `Active`, `WithCreated` set to `true` also enables the keys that were disabled along with it.

        The options of `ImportAccessKey` are `UserName`, `Description`, `Status` (`Inactive` stores the key disabled),
        `Expires` (a time such as `2027-01-31T00:00:00Z`) and `PolicyDocument` (a policy that restricts the key).

        ### Single sign-on actions

        | Action | Parameters | Description |
        |---|---|---|
        | `AllowGroup` | `Url`, `Group`, [`Claim`], [`RoleName`], *permissions* | Give a group a role. Returns its `Arn`. |
        | `DisallowGroup` | `Url`, `Group`, [`Claim`], [`RoleName`] | Delete the role of a group. |

        `Url` is the issuer URL of a registered OpenID Connect provider. The role can be assumed with a token whose claim
        `Claim` (default `groups`) contains `Group`. `RoleName` defaults to the name of the group. If the role exists,
        `AllowGroup` replaces its attached policies and `bucket-rights`.

        ### KMS key actions

        These actions manage the built-in keys for SSE-KMS. They apply to the whole cluster. A key cannot be deleted,
        because its objects would become unreadable.

        | Action | Parameters | Description |
        |---|---|---|
        | `CreateEncryptionKey` | `KeyName` | Create a key. Returns `KeyName`. |
        | `ListEncryptionKeys` | none | Return `Keys`, each with `KeyName`, `Status` and `Created`. |
        | `SetEncryptionKeyStatus` | `KeyName`, `Status` | Set a key to `Enabled` or `Disabled`. |

        ### Rate limit actions

        | Action | Parameters | Description |
        |---|---|---|
        | `SetAccountLimits` | `AccountId`, [`Requests`], [`Bytes`] | Set the rate limits of an account. |
        | `SetUserLimits` | `UserName`, [`Requests`], [`Bytes`] | Set the rate limits of a user. |
        | `SetBucketLimits` | `BucketName`, [`Requests`], [`Bytes`] | Set the rate limits of a bucket. |
        | `ListRequestLimits` | none | Return `Limits` of all accounts, each with `Kind`, `Name`, `Requests` and `Bytes`. |

        `Requests` and `Bytes` are per second, and accept a suffix, as in `20K` or `100M`. `Bytes` must be at least `1M`.
        Each call replaces both limits, so an omitted parameter removes that limit.

        """;
}
