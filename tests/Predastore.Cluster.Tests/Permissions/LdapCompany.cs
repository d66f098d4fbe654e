using Predastore.Cluster.Tests.Clients;
using Predastore.Cluster.Tests.Migration;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Permissions;

/// <summary>The people of a directory, and the mc commands that give them policies and keys in either store.</summary>
internal static class LdapCompany
{
    public const string Secret = StorePair.UserSecret;

    /// <summary>More people: a DN with escapes, a user who will leave, and one without a policy.</summary>
    public const string Entries = $"""
        dn: cn=Jö\, R/D,{Slapd.People}
        objectClass: inetOrgPerson
        uid: jo
        sn: Example
        userPassword: jo-secret

        dn: uid=gone,{Slapd.People}
        objectClass: account
        objectClass: simpleSecurityObject
        userPassword: gone-secret

        dn: uid=guest,{Slapd.People}
        objectClass: account
        objectClass: simpleSecurityObject
        userPassword: guest-secret
        """;

    public const string Setup = $$$$"""
        document() { echo "{\"Version\":\"2012-10-17\",\"Statement\":[$1]}" | sed 's/@/arn:aws:s3:::/g' > policy.json; }
        policy() { document "$2"; mc admin policy create store "$1" policy.json; }
        key() { mc idp ldap accesskey create store "$1" --access-key "$2-key" --secret-key {{{{Secret}}}} "${@:3}"; }
        policy homes '{"Effect":"Allow","Action":"s3:*","Resource":["@files/ldap/${ldap:username}","@files/aws/${aws:username}"]},
          {"Effect":"Allow","Action":"s3:*","Resource":"@files/id/${aws:userid}"},
          {"Effect":"Allow","Action":"s3:PutObject","Resource":"@files/team",
           "Condition":{"ForAnyValue:StringEquals":{"ldap:groups":"{{{{Slapd.Developers}}}}"} } },
          {"Effect":"Deny","Action":"s3:GetObject","Resource":"@files/team",
           "Condition":{"StringEquals":{"aws:userid":"uid=bob,{{{{Slapd.People}}}}"} } }'
        policy guarded '{"Effect":"Deny","Action":"s3:*","Resource":"@files/secret"},
          {"Effect":"Deny","Action":["admin:CreateServiceAccount","admin:GetBucketQuota"],"Resource":"@other"}'
        policy narrow '{"Effect":"Allow","Action":["admin:ListGroups","admin:GetBucketQuota"],"Resource":"@other"},
          {"Effect":"Allow","Action":"admin:GetPolicy","Condition":{"IpAddress":{"aws:SourceIp":"192.0.2.0/24"} } },
          {"Effect":"Deny","Action":"s3:*","Resource":"@*"}'
        mc idp ldap policy attach store homes readonly --group 'CN=Developers, OU=Groups, DC=example, DC=org'
        mc idp ldap policy attach store consoleAdmin --group cn=admins,{{{{Slapd.Groups}}}}
        mc idp ldap policy attach store guarded --user 'UID=Bob, {{{{Slapd.People}}}}'
        mc idp ldap policy attach store narrow diagnostics --user dave
        mc idp ldap policy attach store consoleAdmin guarded --user jo
        mc idp ldap policy attach store readwrite --user gone
        for user in alice bob carol jo gone; do key $user $user; done
        mc admin user svcacct add store dave --access-key dave-key --secret-key {{{{Secret}}}}
        key alice disabled
        mc idp ldap accesskey disable store disabled-key
        key alice expiring --expiry-duration 1h
        document '{"Effect":"Allow","Action":"s3:GetObject","Resource":"@files/team"},
          {"Effect":"Allow","Action":["admin:ListGroups","admin:UpdateServiceAccount"]}'
        key carol limited --policy policy.json
        """;

    /// <summary>Runs a script that must succeed. The alias <c>store</c> has the caller's key.</summary>
    public static async Task<string> RequireMcAsync(Caller caller, string script)
    {
        (int code, string said) = await McAsync(caller, script);
        Assert.True(code == 0, said);
        return said;
    }

    public static async Task<(int Code, string Said)> McAsync(Caller caller, string script)
    {
        using var folder = new Testing.Disk.TemporaryFolder();
        return await ClientSpecs.RunAsync("bash", ["-ec", $"mc() {{ \"$MC\" \"$@\"; }}\n{script}"], folder.Path, new()
        {
            ["MC"] = OtherStore.Program("minio-mc"),
            ["MC_CONFIG_DIR"] = folder.Path,
            ["MC_UPDATE"] = "off",
            ["MC_HOST_store"] = caller.Url.Replace("//", $"//{caller.KeyId}:{caller.Secret}@", StringComparison.Ordinal),
            ["no_proxy"] = "*",
            ["NO_PROXY"] = "*",
        });
    }

    /// <summary>The same store with a key of <see cref="Setup"/>.</summary>
    public static Caller WithKey(this Caller store, string name) => store with { KeyId = $"{name}-key", Secret = Secret };
}
