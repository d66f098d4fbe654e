using System.IO.Pipelines;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Replication;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Tests.Sites;

/// <summary>A source asks to repair a readable replica whose data does not match the ETag that the source gave it.</summary>
public sealed class SharedDataRepairSpecs
{
    [Theory]
    [InlineData(false, 1, 1, true)]
    [InlineData(false, 2, 1, false)]
    [InlineData(false, 1, 2, false)] // The copy of a multipart object adds a key to each part, but no reference.
    [InlineData(false, 1, 1, false, 2)] // Within one bucket, it adds only a reference to the upload.
    [InlineData(true, 2, 2, true)]
    public async Task Only_a_primary_site_should_replace_data_that_copies_share(
        bool isSite, uint references, int buckets, bool replaced, uint uploadReferences = 1)
    {
        var rows = new QueryResult
        {
            Bucket = new() { Id = 1, Name = "replicas" },
            Version = new() { Key = "key", Position = new() { Index = 1 }, Replica = true, Size = 1, Etag = new('0', 32) },
            Data = new() { Size = 1, References = references },
            Upload = new() { References = uploadReferences },
        };
        for (int bucket = 1; bucket <= buckets; bucket++)
            rows.Data.Keys.Add(new WrappedKey { BucketId = (ulong)bucket });
        var store = new OneReplica(rows);
        var request = new ReplicationRequest
        {
            Repair = new() { Differs = true, Piece = new() { Version = rows.Version } },
            BodyBytes = 1 + ReplicationBody.TrailerBytes,
        };

        ReplicationResponse response = await TargetRepair.ReceiveAsync(
            store, new ReplicationKeyRow { Site = isSite }, rows.Bucket, request, Stream.Null, default);

        Assert.Equal((replaced, replaced), (store.WasReplaced, response.Same));
    }

    private sealed class OneReplica(QueryResult rows) : InlineStore(null!, TimeProvider.System), IObjectReader
    {
        public override uint FeatureLevel => FeatureLevels.Max;

        public bool WasReplaced { get; private set; }

        public QueryResult Version => rows;

        public InnerKey? Key { get; set; }

        public override Task<QueryResult> QueryAsync(Query query, CancellationToken cancel) => Task.FromResult(rows);

        public override Task<IObjectReader> OpenStoredAsync(GetVersion query, CancellationToken cancel)
            => Task.FromResult<IObjectReader>(this);

        public override Task<CommandResult> ReplaceDataAsync(
            BucketRow bucket, DataRow damaged, Stream storedBytes, CancellationToken cancel)
        {
            WasReplaced = true;
            return Task.FromResult(new CommandResult());
        }

        public Task StartAsync(long offset, long length, CancellationToken cancel) => Task.CompletedTask;

        public Task CopyToAsync(PipeWriter output, CancellationToken cancel) => output.WriteAsync(new byte[1], cancel).AsTask();

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
