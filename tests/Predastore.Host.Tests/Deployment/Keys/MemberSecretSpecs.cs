using System.Text;
using Microsoft.Extensions.Time.Testing;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Deployment.Keys;
using Predastore.Http.Admin;
using Predastore.Http.Admin.SharedSettings;
using Predastore.Shards.Crypto;
using Predastore.Shards.Transport;
using Predastore.Testing;

namespace Predastore.Host.Tests.Deployment.Keys;

public sealed class MemberSecretSpecs
{
    private static readonly byte[] First = [.. Enumerable.Repeat((byte)1, 32)], Second = [.. Enumerable.Repeat((byte)2, 32)];

    private readonly ClusterSecrets _secrets = new([7], new RootKey("root", "root-password", ""));
    private readonly ClusterAuthority _authority = new([7], First);

    [Fact]
    public void Scram_should_match_the_example_of_rfc_7677()
    {
        const string Nonce = "rOprNGfwEbeRWgbNEkqO", Nonces = Nonce + "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
        var scram = new Scram("user", "pencil", Convert.FromBase64String("W22ZaJ0SNY7soEsUEjb6gQ=="), 4096);

        Assert.Equal(
            ($"c=biws,r={Nonces},p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=",
                "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="),
            scram.Finals(Nonce, Nonces, "n,,"u8.ToArray()));
    }

    [Fact]
    public void Node_certificate_should_be_renewed_beyond_the_life_of_the_first_ca_certificate()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        using ClusterTrust own = ClusterAuthority.Issue(1, [_authority], time);
        time.Advance(TimeSpan.FromDays(4000));
        using ClusterTrust peer = ClusterAuthority.Issue(2, [new([7], First)], time);
        Assert.False(peer.TryValidatePeer(own.Certificate, 1, out _, out _));

        time.Advance(TimeSpan.FromDays(10));
        Assert.Equal((true, false), (CertificateRenewal.IsDue(own, time), CertificateRenewal.IsDue(peer, time)));
        own.Renew(ClusterAuthority.Issue(1, [_authority], time));
        Assert.True(peer.TryValidatePeer(own.Certificate, 1, out _, out string reason), reason);
        Assert.True(own.TryValidatePeer(peer.Certificate, 2, out _, out reason), reason);
    }

    [Fact]
    public void Restarted_node_should_derive_its_old_key_for_quic_resets()
    {
        Assert.Equal(KeyOf(1, _authority), KeyOf(1, new([7], First)));
        Assert.NotEqual(KeyOf(1, _authority), KeyOf(2, _authority));
        Assert.NotEqual(KeyOf(1, _authority), KeyOf(1, new([7], Second)));

        static byte[] KeyOf(uint node, ClusterAuthority authority)
        {
            using ClusterTrust trust = ClusterAuthority.Issue(node, [authority], TimeProvider.System);
            return Assert.IsType<byte[]>(trust.DeriveKey("reset"));
        }
    }

    [Fact]
    public void Certificate_of_an_old_master_key_should_work_only_until_that_key_is_removed()
    {
        var state = new MemberState(1, TestMembers.Cluster("a")) { MasterKey = new ClusterAuthority([], Second).KeyId };
        using ClusterTrust old = TrustOf(First), rotating = TrustOf([.. First, .. Second]), done = TrustOf(Second);

        Assert.Equal((true, true, false), (Accepts(rotating, old), Accepts(done, rotating), Accepts(done, old)));

        ClusterTrust TrustOf(byte[] keys)
            => ClusterAuthority.Issue(1, ClusterAuthority.AllOf(state, _secrets, keys), TimeProvider.System);

        static bool Accepts(ClusterTrust own, ClusterTrust peer) => own.TryValidatePeer(peer.Certificate, 1, out _, out _);
    }

    /// <summary>With <c>GOLDEN_LOGS</c> it writes the golden member file.</summary>
    [Fact]
    public void Member_file_of_level_4_should_open_with_either_master_key_and_no_other()
    {
        ClusterDefinition three =
            TestMembers.Cluster("a", "b", "c") with { SpentTokens = [new("t", "e")], Id = _authority.Pin() };
        byte[] fresh = new MemberState(2, three) { Secrets = _secrets.Encrypt([.. First, .. Second]) }.Encode();
        if (Environment.GetEnvironmentVariable("GOLDEN_LOGS") is { } folder)
            File.WriteAllBytes(Path.Combine(folder, "member-level-4"), fresh);
        byte[] golden = File.ReadAllBytes(
            Path.Combine(Checkout.Root, "tests", "Predastore.Host.Tests", "golden", "member-level-4"));

        Assert.All([fresh, golden], file =>
        {
            MemberState state = MemberState.TryDecode(file)!;
            Assert.Equal(("b", "t"), (state.Definition.Find(state.Node)!.Location.Host, state.Definition.SpentTokens[0].Id));
            Assert.All([First, Second], key => Assert.Equal(_secrets.Root, ClusterSecrets.Decrypt(state.Secrets, key)?.Root));
            Assert.Equal(state.Definition.Id, _authority.Pin());
            Assert.Null(ClusterSecrets.Decrypt(state.Secrets, new byte[32]));
            Assert.DoesNotContain("root-password", Encoding.Latin1.GetString([.. file, .. state.Secrets[0]]));
        });
    }

    [Theory]
    [InlineData("[s3]\naccess_log = \"../master.key\"")]
    [InlineData("[s3]\naudit_log = \"../master.key\"")]
    [InlineData("[s3]\ncert = \"a\"\nkey = \"b\"")]
    [InlineData("[vault]\naddress = \"https://vault.example.com\"\ntoken_file = \"/data/_predastore/master.key\"")]
    [InlineData("[nats]\nurl = \"tls://nats.example.com\"\naccess_key_id = \"root\"\nsecret_file = \"/proc/self/environ\"")]
    [InlineData("[backup]\nrepository = \"/data\"")]
    [InlineData("[transport]\nplain_reads_port = 9990")]
    public void Setting_that_names_a_file_should_need_a_fresh_proof_of_a_member_host(string toml)
    {
        var settings = new SharedSettings("", "/etc/settings.toml", "first");
        var change = new SettingsChange(toml, "first");
        SettingsChange proved = change with { Proof = SharedSettings.ProofOf(change, _authority) };

        SharedSettings changed = settings.Apply(proved, _authority);
        Assert.Contains("--data-dir DIR", Refusal(settings, change));
        Assert.Contains("another cluster", Refusal(settings, proved with { Path = "/data/x" }));
        Assert.Contains("just been changed", Refusal(changed, proved));
        var harmless = new SettingsChange($"{toml}\n[metrics]\nbuckets = 5", Path: "/data/x");
        Assert.Equal(settings.Source, changed.Apply(harmless, _authority).Source);
    }

    [Fact]
    public void Proof_of_a_key_file_should_need_the_current_master_key_and_fit_only_its_change()
    {
        using var current = new MasterKey(Second);
        var change = new SettingsChange("[backup]\nrepository = \"/data\"", SharedSettings.None.Revision);

        Assert.Equal(change.Toml, Apply(SharedSettings.ProofOf(change, [First, Second])).Toml);
        Assert.Throws<AdminException>(() => Apply(SharedSettings.ProofOf(change, [First])));
        Assert.Throws<AdminException>(() => Apply(SharedSettings.ProofOf(change with { Toml = "" }, [Second])));

        SharedSettings Apply(string proof)
            => SharedSettings.None.Apply(change with { Proof = proof }, _authority, current);
    }

    [Theory]
    [InlineData("", "keep_last = 1")]
    [InlineData("keep_last = 30", "keep_last = 30\nevery = \"1m\"")]
    public void Root_key_alone_should_not_prune_backups(string before, string after)
    {
        const string Table = "[backup]\nrepository = \"/backups\"\n";
        Assert.Contains("--data-dir", Refusal(new(Table + before, "/settings.toml", ""), new(Table + after)));
    }

    private string Refusal(SharedSettings settings, SettingsChange change)
        => Assert.Throws<AdminException>(() => settings.Apply(change, _authority)).Message;
}
