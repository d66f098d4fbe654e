using CsCheck;
using NATS.NKeys;
using Predastore.Host.Config;
using Predastore.Host.Features.Nats;
using Predastore.Testing;

namespace Predastore.Host.Tests.Config;

/// <summary>The login keys of <c>[nats]</c>, and their files.</summary>
public sealed class NatsTableSpecs
{
    [Theory]
    [InlineData("creds_file = 'a'\nnkey_file = 'b'", "creds_file contains complete credentials")]
    [InlineData("nkey_file = 'a'\nsecret_file = 'b'", "nkey_file contains complete credentials")]
    [InlineData("client_cert = 'a'", "add the private key")]
    [InlineData("client_key = 'a'", "add the certificate")]
    [InlineData("client_cert = 'a'\nclient_key = 'b'", "no effect without TLS")]
    public void Keys_that_do_not_fit_together_should_be_refused(string keys, string words)
        => Assert.Contains(
            words, Assert.Throws<ClusterFileException>(() => Read("nats", keys)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("creds_file = '/missing/a'", "[nats] creds_file")]
    [InlineData("nkey_file = '/missing/a'", "[nats] nkey_file")]
    [InlineData("client_cert = '/missing/a'\nclient_key = '/missing/b'", "[nats] client_cert")]
    public void Missing_file_should_stop_the_start(string keys, string words) => Assert.Contains(
        words, Assert.Throws<StartupException>(() => NatsLogin.Check(Read("tls", keys))).Message, StringComparison.Ordinal);

    [Fact]
    public void Damaged_seed_should_be_refused_without_being_quoted()
    {
        using var user = KeyPair.CreatePair(PrefixByte.User);
        string seed = user.GetSeed();
        Assert.Equal(user.GetPublicKey(), NatsLogin.Parse($"# a comment\n  {seed}\n", hasJwt: false).NKey);
        Gen.Select(Gen.Int[0, seed.Length - 2], Gen.Char["AZ27a1=ü \0"].Array[0, 20]).Seeded().Sample(
            (kept, rest) => Assert.DoesNotContain(
                seed[..8],
                Assert.Throws<InvalidDataException>(
                    () => NatsLogin.Parse(seed[..(kept / 2)] + new string(rest), hasJwt: false)).Message,
                StringComparison.Ordinal),
            iter: 1000);
    }

    private static SettingValues Read(string scheme, string keys)
        => SettingsFile.Parse($"[nats]\nurl = '{scheme}://127.0.0.1:4222'\naccess_key_id = 'key'\n{keys}\n", "file").Checked();
}
