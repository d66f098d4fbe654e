using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Replication;
using Predastore.Actors.Tests.Metadata;
using Predastore.Actors.Tests.Objects;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Tests.Sites;

/// <summary>
/// A store whose bytes all stand in rows, unsealed. An inner key "wrapped" by its keyring is the text of that key.
/// </summary>
internal class InlineStore(Bench bench, TimeProvider time) : NoStore, IReplicationStore, IReplicationKeyring
{
    /// <summary>That of the state machine, unless a test sets it.</summary>
    public override uint FeatureLevel
    {
        get => field != 0 ? field : bench.Ask(new Query { GetCluster = new() }).Cluster.FeatureLevel;
        set;
    }

    /// <summary>The one key of the keyring; null if it has none.</summary>
    public string? Keyring { get; set; } = "same";

    /// <summary>A wrapped key that the keyring cannot unwrap.</summary>
    public string? UnknownKey { get; set; }

    public static InlineData Of(ReadOnlySpan<byte> body)
        => new() { Size = (ulong)body.Length, Sealed = ByteString.CopyFrom(body) };

    public CommandResult Run(Command command)
    {
        (command.TimeMs, command.FeatureLevel) = (time.GetUtcNow().ToUnixTimeMilliseconds(), CommandLevel.Of(command));
        Assert.InRange(command.CalculateSize(), 0, 256 << 10);
        return bench.Execute(command);
    }

    public override Task<QueryResult> QueryAsync(Query query, CancellationToken cancel) => Task.FromResult(bench.Ask(query));

    public override Task<CommandResult> ExecuteAsync(Command command, CancellationToken cancel) => Task.FromResult(Run(command));

    public virtual Task<bool> IsReadableAsync(BucketRow bucket, DataRow data, CancellationToken cancel) => Task.FromResult(true);

    public virtual Task<CommandResult> ReplaceDataAsync(
        BucketRow bucket, DataRow damaged, Stream storedBytes, CancellationToken cancel)
        => throw new NotSupportedException();

    public byte[] Open(BucketRow bucket, InlineData inline) => inline.Sealed.ToByteArray();

    public InlineData? TrySeal(BucketRow bucket, ReadOnlySpan<byte> body) => Of(body);

    public Task<InnerSeal> ExportAsync(InnerSeal seal, RemoteRow remote, CancellationToken cancel)
        => seal.Key.ToStringUtf8() == UnknownKey
            ? throw new ReplicationException(ReplicationFaultKind.Key, "The key does not fit.")
            : Task.FromResult(seal);

    public Task<InnerSeal> ImportAsync(InnerSeal seal, ReplicationKeyRow key, CancellationToken cancel) => Task.FromResult(
        new InnerSeal(seal)
        {
            Key = ByteString.CopyFromUtf8(
                Keyring ?? throw new ReplicationException(ReplicationFaultKind.Key, "There is no such key.")),
        });

    public Task<InnerKey> OpenAsync(InnerSeal seal, CancellationToken cancel) => throw new NotSupportedException();

    public virtual Task<IObjectReader> OpenStoredAsync(GetVersion query, CancellationToken cancel)
        => throw new NotSupportedException();
}
