using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity.Providers;
using Predastore.Http.Identity.Vault;
using Predastore.Http.Tests.Wire;
using Predastore.Testing;

namespace Predastore.Http.Tests.Iam;

/// <summary>Which certificates the server of a provider may have.</summary>
public sealed class ProviderTrustSpecs(IamDoor door) : IClassFixture<IamDoor>
{
    private static readonly X509Certificate2 Root = Issue("root", null, isCa: true);
    private static readonly X509Certificate2 Middle = Issue("middle", Root, isCa: true);

    [Theory]
    [InlineData("good", "thumbprint of middle", "session")]
    [InlineData("good", "thumbprint of leaf", "session")]
    [InlineData("good", "ca of root", "session")]
    [InlineData("good", "ca of middle", "session")]
    [InlineData("good", "nothing", "signed by 'middle', which is not trusted")]
    [InlineData("good", "thumbprint of root", "only if the server sends that certificate")]
    [InlineData("forged", "thumbprint of middle", "was not signed by the CA that it names")]
    [InlineData("forged", "ca of root", "was not signed by the CA that it names")]
    [InlineData("expired", "thumbprint of middle", "is valid only from")]
    [InlineData("expired", "thumbprint of leaf", "is valid only from")]
    [InlineData("of another host", "thumbprint of leaf", "is for another host")]
    [InlineData("of a client", "thumbprint of middle", "NotValidForUsage")]
    public async Task Provider_should_count_only_with_a_valid_chain_to_what_is_trusted(
        string kind, string trusted, string outcome)
    {
        using X509Certificate2 leaf = Leaf(kind, Middle);
        await using FakeProvider provider = await FakeProvider.StartAsync(leaf, Middle);
        X509Certificate2 anchor = trusted.Split(' ')[^1] switch { "root" => Root, "middle" => Middle, _ => leaf };
        (string, string)[] trust = trusted.Split(' ')[0] switch
        {
            "thumbprint" => [("ThumbprintList.member.1", anchor.Thumbprint.ToLowerInvariant())],
            "ca" => [("Ca", anchor.ExportCertificatePem())],
            _ => [],
        };
        ProviderRole role = await ProviderRole.MakeAsync(door, provider, "", trust);
        Assert.Contains(outcome, await role.AssumeAsync(provider.Token()), StringComparison.Ordinal);
        Assert.Equal(outcome != "session", door.Door.Complaints.Any(line
            => line.Contains(provider.Issuer, StringComparison.Ordinal) && line.Contains(outcome, StringComparison.Ordinal)));
    }

    // The web server of these tests never sends a root; others do.
    [Theory]
    [InlineData("good", true)]
    [InlineData("forged", false)]
    [InlineData("expired", false)]
    [InlineData("signed by a server", false)]
    [InlineData("of a stranger", false)]
    public void Copy_of_the_pinned_root_should_prove_nothing_by_itself(string kind, bool isTrusted)
    {
        using X509Certificate2 server = Issue("server", Root);
        using X509Certificate2 leaf = Leaf(kind, kind == "signed by a server" ? server : Root);
        var provider = new IdentityRow { Thumbprints = { Root.Thumbprint } };
        string? fault = ProviderTrust.FaultOf(provider, leaf, [server, Root], SslPolicyErrors.RemoteCertificateChainErrors);
        Assert.True(isTrusted == fault is null, fault);
    }

    [Fact]
    public async Task Ca_should_apply_from_the_next_token_on_and_keep_no_private_key()
    {
        using X509Certificate2 leaf = Leaf("good", Root);
        await using FakeProvider provider = await FakeProvider.StartAsync(leaf);
        ProviderRole role = await ProviderRole.MakeAsync(door, provider);
        (string, string) arn = ("OpenIDConnectProviderArn", role.Provider);
        using ECDsa key = Root.GetECDsaPrivateKey()!;
        IamReply refused = await door.SendAsync(
            WireDoor.Main, "UpdateOpenIDConnectProviderCa", arn, ("Ca", key.ExportPkcs8PrivateKeyPem()));
        Assert.Contains("is a private key", refused["Message"], StringComparison.Ordinal);

        await door.AdminAsync(
            "UpdateOpenIDConnectProviderCa", arn, ("Ca", $"{key.ExportPkcs8PrivateKeyPem()}\n{Root.ExportCertificatePem()}"));
        Assert.Equal("session", await role.AssumeAsync(provider.Token()));
        Assert.StartsWith(
            "CN=root, until ", (await door.DoneAsync("GetOpenIDConnectProvider", arn))["CaList"], StringComparison.Ordinal);
        var query = new ListIdentities { Kind = IdentityType.IdentityProvider, Account = WireDoor.Main.Account.Id };
        QueryResult rows = await door.Door.Store.QueryAsync(new Query { ListIdentities = query }, CancellationToken.None);
        Assert.Equal(Root.ExportCertificatePem(), rows.Identities.Single(row => row.Url == provider.Issuer).Ca.ToStringUtf8());

        await door.AdminAsync("UpdateOpenIDConnectProviderCa", arn);
        Assert.StartsWith("400 IDPCommunicationError", await role.AssumeAsync(provider.Token()), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Ca_should_wait_for_the_end_of_an_upgrade()
    {
        uint level = door.Door.Store.FeatureLevel;
        door.Door.Store.FeatureLevel = Feature.ProviderCa - 1;
        IamReply reply = await door.SendAsync(
            WireDoor.Main, "CreateOpenIDConnectProvider", ("Url", "https://127.0.0.1:1"), ("Ca", Root.ExportCertificatePem()));
        door.Door.Store.FeatureLevel = level;
        Assert.Contains("upgrade finish", reply["Message"], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("good", "its response has no data")]
    [InlineData("forged", "certificate")]
    [InlineData("expired", "certificate")]
    [InlineData("of another host", "certificate")]
    [InlineData("of a client", "certificate")]
    public async Task Vault_should_be_held_to_the_same_rules(string kind, string outcome)
    {
        using X509Certificate2 leaf = Leaf(kind, Middle);
        await using FakeProvider server = await FakeProvider.StartAsync(leaf, Middle);
        string token = Path.GetTempFileName();
        await File.WriteAllTextAsync(token, "hvs.test");
        using var client = new VaultClient(new VaultSettings(new Uri(server.Issuer), "transit", token, [Root], null));
        StoreException refused = await Assert.ThrowsAsync<StoreException>(() => client.MakeAsync("reports"));
        File.Delete(token);
        Assert.Contains(outcome, refused.Message, StringComparison.Ordinal);
        Assert.Equal(kind == "good" ? 1 : 0, server.Fetches);
    }

    private static X509Certificate2 Leaf(string kind, X509Certificate2 ca) => kind switch
    {
        "forged" => Issue("leaf", Issue(ca.GetNameInfo(X509NameType.SimpleName, false), null, isCa: true)),
        "of a stranger" => Issue("leaf", Issue("stranger", null, isCa: true)),
        "expired" => Issue("leaf", ca, days: -1),
        "of another host" => Issue("leaf", ca, host: "127.0.0.2"),
        "of a client" => Issue("leaf", ca, usage: "1.3.6.1.5.5.7.3.2"),
        _ => Issue("leaf", ca),
    };

    private static X509Certificate2 Issue(
        string name, X509Certificate2? issuer, bool isCa = false, int days = 1,
        string host = "127.0.0.1", string usage = "1.3.6.1.5.5.7.3.1")
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using ECDsa? signer = issuer?.GetECDsaPrivateKey();
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isCa, false, 0, true));
        if (!isCa)
        {
            var names = new SubjectAlternativeNameBuilder();
            names.AddIpAddress(IPAddress.Parse(host));
            request.CertificateExtensions.Add(names.Build());
            request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(usage)], false));
        }

        using X509Certificate2 bare = request.Create(
            issuer?.SubjectName ?? request.SubjectName, X509SignatureGenerator.CreateForECDsa(signer ?? key),
            DateTimeOffset.UtcNow.AddDays(-2), DateTimeOffset.UtcNow.AddDays(days), [1, .. Noise.Next(8)]);
        return bare.CopyWithPrivateKey(key);
    }
}
