using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Golden;
using Predastore.Shards.Crypto;
using Xunit;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>The change of the master key, as the state machine sees it.</summary>
public sealed class MasterKeySpecs : IDisposable
{
    private readonly Bench _bench = new();
    private readonly MasterKeys _old = new(Key(1));
    private readonly MasterKeys _new = new(Key(2), Key(1));

    public MasterKeySpecs() => Assert.Equal(ResultCode.ResultOk, _bench.Execute(new Command { RaiseLevel = new RaiseLevel { Level = 2 } }).Code);

    public void Dispose()
    {
        _bench.Dispose();
        _old.Dispose();
        _new.Dispose();
    }

    [Fact]
    public void Secrets_under_the_old_key_should_be_found_and_replaced_before_it_is_retired()
    {
        Create("bucket", _old);
        Identity("AKIA1", _old);
        Assert.Empty(Left());
        Assert.Equal(ResultCode.ResultConflict, Retire(_bench.Index).Code);
        Assert.Equal(ResultCode.ResultOk, Use().Code);
        Assert.Equal(ResultCode.ResultOk, Use().Code);

        List<WrappedSecret> left = Left();
        Assert.Equal(2, left.Count);
        Assert.Equal(ResultCode.ResultConflict, Retire(0).Code);
        ulong changed = _bench.Ask(new Query { FindIdentities = new FindIdentities { Account = "a" } }).IdentitiesChanged;
        foreach (WrappedSecret secret in left)
            secret.Renewed = ByteString.CopyFrom(_new.WrapAnew(secret.Blob.Span));
        _bench.Execute(new Command { FeatureLevel = 2, WrapAnew = new WrapAnew { Items = { left } } });

        Assert.Empty(Left());
        Assert.True(_new.IsCurrent(_bench.Ask(new Query { GetBucket = new GetBucket { Name = "bucket" } }).Bucket.Keys[0].Blob.Span));
        Assert.Equal(changed, _bench.Ask(new Query { FindIdentities = new FindIdentities { Account = "a" } }).IdentitiesChanged);
        Assert.Equal(ResultCode.ResultOk, Retire(_bench.Index).Code);
    }

    /// <summary>With <c>GOLDEN_LOGS</c> it writes the golden log of remotes with tokens and proxies.</summary>
    [Fact]
    public void Session_token_and_proxy_credentials_of_a_remote_should_be_wrapped_under_the_new_key()
    {
        _bench.Execute(new Command { RaiseLevel = new RaiseLevel { Level = 3, Origin = 7 } });
        _bench.Execute(new Command { RaiseLevel = new RaiseLevel { Level = 4 } });
        var row = new RemoteRow
        {
            Name = "old",
            Secret = Wrap(_old, "secret"),
            SessionToken = { Wrap(_old, "same"), Wrap(_old, "same"), Wrap(_old, "end") },
            VirtualHost = true,
            RequesterPays = true,
            Proxy = new RemoteProxy { Address = "https://proxy", Credentials = Wrap(_old, "a:b"), Ca = "pem" },
        };
        var put = new Command { FeatureLevel = Feature.RemoteOptions, PutRemote = row };
        Assert.Equal(Feature.RemoteOptions, CommandLevel.Of(put));
        Assert.Equal(ResultCode.ResultOk, _bench.Execute(put.Clone()).Code);
        Use();
        List<WrappedSecret> left = Left();
        left.ForEach(secret => secret.Renewed = ByteString.CopyFrom(_new.WrapAnew(secret.Blob.Span)));
        _bench.Execute(new Command { FeatureLevel = 3, WrapAnew = new WrapAnew { Items = { left } } });
        Assert.Equal(ResultCode.ResultOk, Retire(_bench.Index).Code);

        RemoteRow now = _bench.Ask(new Query { ListMoves = new ListMoves() }).Moves.Remotes[0];
        Assert.Equal([Wrap(_new, "same"), Wrap(_new, "same"), Wrap(_new, "end")], now.SessionToken);
        Assert.Equal((Wrap(_new, "secret"), Wrap(_new, "a:b")), (now.Secret, now.Proxy.Credentials));
        row.Secret = now.Secret;
        Assert.Equal(ResultCode.ResultConflict, _bench.Execute(put).Code);

        // Every golden log needs an object, whose usage is counted after an upgrade.
        _bench.Put(_bench.Bucket(), "k", "text");
        if (Environment.GetEnvironmentVariable("GOLDEN_LOGS") is { } folder)
            new GoldenLog(GoldenLog.HashOf(_bench.Store), _bench.Log).Write(Path.Combine(folder, "remote-options.log.gz"));

        static ByteString Wrap(MasterKeys keys, string text)
            => ByteString.CopyFrom(keys.Wrap(KeyPurpose.StoredSecret, Bench.Bytes(text).Span));
    }

    [Fact]
    public void Secret_that_changed_meanwhile_should_stay()
    {
        Identity("AKIA1", _old);
        Use();
        WrappedSecret read = Left().Single();
        read.Renewed = ByteString.CopyFrom(_new.WrapAnew(read.Blob.Span));
        byte[] other = _new.Wrap(KeyPurpose.StoredSecret, "another"u8);
        Identity("AKIA1", other);
        _bench.Execute(new Command { FeatureLevel = 2, WrapAnew = new WrapAnew { Items = { read } } });
        Assert.Equal(other, _bench.Ask(new Query { FindIdentities = new FindIdentities { Names = { new IdentityName { Kind = IdentityType.IdentityKey, Id = "AKIA1" } } } })
            .Identities[0].Secret.ToByteArray());
    }

    [Fact]
    public void Old_key_should_not_be_retired_while_a_node_still_wraps_under_it_and_never_be_used_afterwards()
    {
        Use();
        ulong looked = _bench.Index;
        Assert.Equal(ResultCode.ResultOk, Create("late", _old).Code);
        Assert.Equal(ResultCode.ResultConflict, Retire(looked).Code);
        WrappedSecret secret = Left().Single();
        secret.Renewed = ByteString.CopyFrom(_new.WrapAnew(secret.Blob.Span));
        _bench.Execute(new Command { FeatureLevel = 2, WrapAnew = new WrapAnew { Items = { secret } } });
        Assert.Equal(ResultCode.ResultOk, Retire(_bench.Index).Code);

        Assert.Equal(ResultCode.ResultConflict, Create("too-late", _old).Code);
        Assert.Equal(ResultCode.ResultConflict, Identity("AKIA2", _old).Code);
        Assert.Equal(ResultCode.ResultOk, Create("in-time", _new).Code);
    }

    [Fact]
    public void Node_should_be_compared_with_the_key_in_force()
    {
        Use();
        Command old = Bench.Init();
        (old.InitCluster.LevelMin, old.InitCluster.LevelMax) = (1, 2);
        CommandResult refused = _bench.Execute(old);
        Assert.Equal(ResultCode.ResultRefused, refused.Code);
        Assert.Contains(MasterKey.NameOf(_new.Current.Id), refused.Message, StringComparison.Ordinal);
        old.InitCluster.KeyFingerprint = Bench.Bytes("new key");
        Assert.Equal(ResultCode.ResultOk, _bench.Execute(old).Code);
    }

    [Fact]
    public void Cluster_should_go_back_to_a_retired_key()
    {
        Use();
        Retire(_bench.Index);
        Assert.Equal(ResultCode.ResultOk, _bench.Execute(new Command { FeatureLevel = 2, UseMasterKey = new UseMasterKey { Current = Row(_new, "new key"), Next = Row(_old, "key") } }).Code);
        Assert.Equal(ResultCode.ResultOk, Create("again", _old).Code);
        ClusterRow cluster = _bench.Ask(new Query { GetCluster = new GetCluster() }).Cluster;
        Assert.Equal([MasterKeyState.MasterKeyFormer, MasterKeyState.MasterKeyCurrent], cluster.MasterKeys.Select(key => key.State));
    }

    private static MasterKey Key(byte first) => new([.. Enumerable.Repeat(first, 32)]);

    private static MasterKeyRow Row(MasterKeys keys, string fingerprint)
        => new() { Fingerprint = Bench.Bytes(fingerprint), Id = keys.Current.Id, SecretsId = keys.Current.SecretsId };

    private CommandResult Use()
        => _bench.Execute(new Command { FeatureLevel = 2, UseMasterKey = new UseMasterKey { Current = Row(_old, "key"), Next = Row(_new, "new key") } });

    private CommandResult Retire(ulong index) => _bench.Execute(new Command { FeatureLevel = 2, RetireMasterKeys = new RetireMasterKeys { Checked = index } });

    private CommandResult Create(string name, MasterKeys keys)
    {
        using BucketKey key = BucketKey.Generate(1);
        return _bench.Execute(new Command { CreateBucket = new CreateBucket { Name = name, Owner = "me", Key = new WrappedKey { KeyVersion = 1, Blob = ByteString.CopyFrom(keys.WrapBucketKey(key)) } } });
    }

    private CommandResult Identity(string id, MasterKeys keys) => Identity(id, keys.Wrap(KeyPurpose.StoredSecret, "secret"u8));

    private CommandResult Identity(string id, byte[] secret) => _bench.Execute(new Command
    {
        FeatureLevel = 2,
        ChangeIdentities = new ChangeIdentities
        {
            Account = "a", Expected = _bench.Ask(new Query { FindIdentities = new FindIdentities { Account = "a" } }).IdentitiesChanged,
            Puts = { new IdentityRow { Kind = IdentityType.IdentityKey, Id = id, Name = id, Folded = id, Secret = ByteString.CopyFrom(secret) } },
        },
    });

    // One row a page, so that every kind of cursor is used.
    private List<WrappedSecret> Left()
    {
        var all = new List<WrappedSecret>();
        ByteString after = ByteString.Empty;
        while (true)
        {
            QueryResult page = _bench.Ask(new Query { WalkWrapped = new WalkWrapped { After = after, Limit = 1 } });
            all.AddRange(page.Wrapped);
            if (!page.Truncated) return all;
            after = page.NextCursor;
        }
    }
}
