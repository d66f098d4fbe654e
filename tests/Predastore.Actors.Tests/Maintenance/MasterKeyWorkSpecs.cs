using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Tests.Maintenance;

public sealed class MasterKeyWorkSpecs : IDisposable
{
    private static readonly Guid Cluster = Guid.Parse("00112233-4455-6677-8899-aabbccddeeff");
    private readonly DirectMetadata _metadata = new();
    private readonly MasterKeys _old = new(Key(1));
    private readonly MasterKeys _both = new(Key(2), Key(1));
    private readonly FakeTimeProvider _time = new() { AutoAdvanceAmount = TimeSpan.Zero };

    public MasterKeyWorkSpecs()
    {
        var ring = new RingRow { DataShards = 1, Members = { new RingMember { StorageId = 1, Node = 1, Host = "h", Weight = 1 } } };
        Apply(new Command { InitCluster = new InitCluster { ClusterId = ByteString.CopyFrom(Cluster.ToByteArray(bigEndian: true)), Ring = ring, KeyFingerprint = Fingerprint(_old) } });
        Apply(new Command { RaiseLevel = new RaiseLevel { Level = 2 } });
        for (int i = 0; i < 100; i++)
        {
            using BucketKey key = BucketKey.Generate(1);
            Apply(new Command { CreateBucket = new CreateBucket { Name = $"b{i:000}", Key = new WrappedKey { KeyVersion = 1, Blob = ByteString.CopyFrom(_old.WrapBucketKey(key)) } } });
        }

        Apply(new Command
        {
            UseMasterKey = new UseMasterKey
            {
                Current = new MasterKeyRow { Fingerprint = Fingerprint(_old), Id = _old.Current.Id, SecretsId = _old.Current.SecretsId },
                Next = new MasterKeyRow { Fingerprint = Fingerprint(_both), Id = _both.Current.Id, SecretsId = _both.Current.SecretsId },
            },
        });
    }

    public void Dispose()
    {
        _metadata.Dispose();
        _old.Dispose();
        _both.Dispose();
    }

    [Fact]
    public async Task Everything_should_be_wrapped_anew_at_a_bounded_rate_and_the_old_key_retired_once_all_nodes_follow()
    {
        bool followed = false;
        var work = new MasterKeyWork(_metadata, _both, 10, _time) { HaveAllFollowed = _ => Task.FromResult(followed) };

        // The first 64 are wrapped, and then it rests for 6.4 s.
        Task<bool> pass = work.RunAsync(new(default));
        Assert.Equal((64UL, 36UL), (work.Report!.Done, work.Report.Left));
        _time.Advance(TimeSpan.FromSeconds(6.3));
        Assert.False(pass.IsCompleted);
        while (!pass.IsCompleted)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            await Task.Yield();
        }

        Assert.False(await pass);
        Assert.Equal((100UL, 0UL), (work.Report.Done, work.Report.Left));
        Assert.False(await work.RunAsync(new(default)));
        followed = true;
        Assert.True(await work.RunAsync(new(default)));
        using var after = new MasterKeys(Key(2));
        foreach (BucketRow bucket in _metadata.Ask(new Query { ListBuckets = new ListBuckets() }).Buckets)
            after.UnwrapBucketKey(bucket.Keys[0].Blob.Span, 1).Dispose();
    }

    [Fact]
    public async Task Node_without_the_old_key_should_say_so_and_retire_nothing()
    {
        using var lacking = new MasterKeys(Key(2));
        var work = new MasterKeyWork(_metadata, lacking, int.MaxValue, _time);
        Assert.False(await work.RunAsync(new(default)));
        Assert.False(await work.RunAsync(new(default)));
        Assert.Equal(100UL, work.Report!.Left);
        Assert.Contains("--encryption-key-file", work.Report.Trouble);
    }

    private static MasterKey Key(byte first) => new([.. Enumerable.Repeat(first, 32)]);

    private static ByteString Fingerprint(MasterKeys keys) => ByteString.CopyFrom(keys.Current.Fingerprint(Cluster));

    private void Apply(Command command)
    {
        command.FeatureLevel = CommandLevel.Of(command);
        Assert.Equal(ResultCode.ResultOk, _metadata.Apply(command).Code);
    }
}
