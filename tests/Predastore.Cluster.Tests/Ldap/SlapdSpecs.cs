using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Ldap;

/// <summary>A real slapd, and a server that gets it from MinIO's variables. The group developers may write the bucket.</summary>
public abstract class SlapdSpecs : IAsyncLifetime
{
    private protected OneServer Store { get; } = new() { Variables = { ["S3D_BUCKETS"] = LdapClient.Bucket } };

    protected Slapd Ldap { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        Ldap = await Slapd.StartAsync();
        foreach ((string name, string value) in Ldap.Variables)
            Store.Variables[name] = value;

        // It would make libldap accept any certificate.
        Store.Variables["LDAPTLS_REQCERT"] = "never";
        await File.WriteAllTextAsync(Store["password"], "lookup-secret\n");
        await File.WriteAllTextAsync(
            Store["settings.toml"], $"[s3]\naccess_log = '{Store["access.log"]}'\naudit_log = '{Store["audit.log"]}'\n");
        await Store.StartAsync(Store["data"], "--config", Store["settings.toml"]);
        await AdminAsync($"policy grant --group ldap:{Slapd.Developers.ToUpperInvariant()} --may-write {LdapClient.Bucket}");
    }

    public Task DisposeAsync()
    {
        Ldap.Dispose();
        Store.Dispose();
        return Task.CompletedTask;
    }

    protected Task<string> AdminAsync(string line, int exit = 0) => Store.TypeAsync($"admin {line}", exit);

    protected Task<string> SetAsync(string flags, int exit = 0)
        => AdminAsync($"ldap set --bind-dn cn=lookup,{Slapd.Suffix} --bind-password-file {Store["password"]} {flags}", exit);
}
