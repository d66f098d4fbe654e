using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Sites;

namespace Predastore.Actors.Tests.Metadata;

public sealed class MinioOriginalSpecs : BenchSpecs
{
    // An original decides no request, and revocations would wait behind it.
    [Fact]
    public async Task Original_should_not_hold_up_the_settings_of_an_older_standby()
    {
        using var pair = new SitePair();
        pair.Upgrade();
        await pair.JoinAsync();
        pair.East.Must(new Command { RaiseLevel = new() { Level = Feature.MinioOriginals } });

        pair.East.SetKey("app", "its-secret", key => key.Minio = new MinioOriginal { KeyName = "" });
        await pair.RunAsync(withObjects: false);

        Assert.Equal("its-secret", pair.West.SecretOf("app"));
    }

    /// <summary>With <c>GOLDEN_LOGS</c> it writes their golden log.</summary>
    [Fact]
    public void Rows_should_keep_what_a_client_of_MinIO_wrote_in_its_order()
    {
        var original = new MinioOriginal { Policy = "{}", TranslationSha256 = ByteString.CopyFrom(1), KeyName = "" };
        var key = new IdentityRow { Kind = IdentityType.IdentityKey, Id = "key", Folded = "key", Minio = original };
        Command[] commands =
        [
            .. new uint[] { 2, 3, 4, 5 }.Select(level => new Command { RaiseLevel = new() { Level = level, Origin = 7 } }),
            new() { ChangeIdentities = new() { Account = "1", Puts = { key } } },
            new() { PutTarget = new() { Name = "hook", BytesMax = 1, DaysMax = 1, MinioSettings = { ["z"] = "1", ["a"] = "" } } },
            new() { PutRemote = new() { Name = "far", MinioSettings = { ["sourcebucket"] = "b" } } },
        ];

        Assert.All(commands, command => Assert.Equal(
            ResultCode.ResultOk, _bench.Execute(new Command(command) { FeatureLevel = CommandLevel.Of(command) }).Code));

        var find = new FindIdentities { Names = { new IdentityName { Kind = key.Kind, Id = key.Id } } };
        Assert.Equal(original, _bench.Ask(new Query { FindIdentities = find }).Identities[0].Minio);
        Assert.Equal(["z", "a"], _bench.Ask(new Query { ListOutboxes = new() }).Outboxes[0].Target.MinioSettings.Keys);
        Assert.Equal("b", _bench.Ask(new Query { ListLinks = new() }).Links.Remotes[0].MinioSourceBucket);
        _bench.WriteGoldenLog("minio-originals");
    }
}
