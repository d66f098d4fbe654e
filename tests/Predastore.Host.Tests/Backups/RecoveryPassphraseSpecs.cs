using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Restores;
using Predastore.Http.Admin;
using Predastore.Http.Admin.MasterKeys;
using Predastore.Shards.Crypto;
using Predastore.Testing.Disk;

namespace Predastore.Host.Tests.Backups;

/// <summary>What a recovery passphrase opens, and who may set one.</summary>
public sealed class RecoveryPassphraseSpecs : FolderSpecs
{
    private const string Text = "six random words: très sûr";

    private static readonly byte[] Key = [.. Enumerable.Range(0, 32).Select(number => (byte)number)];
    private static readonly DateTimeOffset Now = DateTimeOffset.FromUnixTimeSeconds(1_800_000_000);

    [Fact]
    public void Keys_that_were_sealed_at_level_seven_should_open_only_undamaged_and_with_their_passphrase()
    {
        var passphrase = new RecoveryPassphrase(Text);
        using var masters = new MasterKeys(new MasterKey(Key));
        ClusterDefinition definition = ClusterDefinition.Decode(GoldenFile.Read(
            "definition-level-7",
            () => (Definition with { RecoveryKey = Convert.ToBase64String(passphrase.NewRecoveryKey()) }).Encode()));
        byte[] stored = GoldenFile.Read("sealed-keys-level-7", Seal);

        Assert.Equal(Key, Assert.Single(passphrase.Open(stored)));
        Assert.Equal(Key, Assert.Single(passphrase.Open(Seal())));
        Assert.Empty(new RecoveryPassphrase(Text + "!").Open(stored));
        foreach (int at in (int[])[0, 60, 150, 205, stored.Length - 1])
            Assert.Empty(passphrase.Open([.. stored[..at], (byte)~stored[at], .. stored[(at + 1)..]]));

        byte[] Seal() => masters.Seal(Convert.FromBase64String(definition.RecoveryKey!), [MasterKey.NameOf(masters.Current.Id)]);
    }

    [Theory]
    [InlineData("\n", "one line")]
    [InlineData("the first long line\nthe second", "one line")]
    [InlineData("a key file is no text\0", "zero byte")]
    [InlineData("fifteen letters\r\n", "at least 16")]
    public void Bad_passphrase_should_be_refused(string content, string message)
    {
        File.WriteAllText(Temp["passphrase"], content);

        Assert.Contains(
            message, Assert.Throws<StartupException>(() => RecoveryPassphrase.Read(Temp["passphrase"]).NewRecoveryKey()).Message);
    }

    [Fact]
    public void Change_should_need_a_recent_proof_of_the_current_master_key()
    {
        using var current = new MasterKey(Key);
        PassphraseChange change = PassphraseProof.Sign([1, 2], [new byte[32], Key], Now);

        PassphraseProof.Require(change, current, Now.AddMinutes(14));
        Assert.Contains("expired", Refusal(change, Now.AddMinutes(16)));
        Assert.Contains("outdated", Refusal(change with { At = Now.AddMinutes(16) }, Now.AddMinutes(16)));
        Assert.Contains("outdated", Refusal(change with { RecoveryKey = new byte[] { 1, 3 } }, Now));
        Assert.Contains("outdated", Refusal(PassphraseProof.Sign([1, 2], [new byte[32]], Now), Now));

        string Refusal(PassphraseChange one, DateTimeOffset now)
            => Assert.Throws<AdminException>(() => PassphraseProof.Require(one, current, now)).Message;
    }

    [Theory]
    [InlineData("old", null, false, true)]
    [InlineData("key", null, true, false)]
    [InlineData("old", null, true, true)]
    [InlineData("old", "recovery", false, true)]
    [InlineData("old", "recovery", true, false)]
    public void Status_should_ask_for_the_key_unless_it_is_saved_or_in_scheduled_backups(
        string saved, string? recoveryKey, bool hasSchedule, bool asks)
        => Assert.Equal(
            asks, (Definition with { SavedKeys = [saved], RecoveryKey = recoveryKey }).AsksToSave("key", hasSchedule));

    private static ClusterDefinition Definition => new("id", "us-east-1", 1, 0, SharedSettings.None) { IsAlone = true };
}
