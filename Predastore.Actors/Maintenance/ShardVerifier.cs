using System.Buffers;
using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Says whether sealed bytes are the shard that a row names: every fragment opens, and the digest over their tags is the row's. They are given
/// step by step, in order; one use.
/// </summary>
/// <param name="row">The row.</param>
/// <param name="shard">Index of the shard.</param>
/// <param name="key">The data key of the row; stays the caller's.</param>
internal sealed class ShardVerifier(DataRow row, uint shard, DataKey key) : IDisposable
{
    /// <summary>Sealed bytes of a step at most.</summary>
    public const int StepBytesMax = FragmentsPerStep * FragmentLayout.FragmentBytesMax;

    private const int FragmentsPerStep = 64;

    private readonly long _shardBytes = row.Layout.ShardBytes;

    private readonly FragmentOpener _opener = new(key, new ObjectHash(row.ObjectHash.Span), row.WriteId);
    private readonly ShardDigest _digest = new();
    private readonly byte[] _plain = ArrayPool<byte>.Shared.Rent(FragmentsPerStep * FragmentLayout.BodyBytesMax);
    private long _next;

    /// <summary>Sealed bytes of the whole shard.</summary>
    public long Length => FragmentLayout.SealedBytes(_shardBytes);

    /// <summary>Where the bytes of the next step lie in the sealed shard; none are left after the last.</summary>
    public (long Offset, int Length) NextStep
    {
        get
        {
            (long offset, long length) = FragmentLayout.SealedRange(_shardBytes, Fragments);
            return (offset, (int)length);
        }
    }

    private IndexRange Fragments => new(_next, Math.Min(FragmentsPerStep, FragmentLayout.FragmentCount(_shardBytes) - _next));

    /// <summary>Takes the bytes of <see cref="NextStep"/>. Null if all of their fragments open; else what is wrong, in one line.</summary>
    public string? Take(ReadOnlySpan<byte> sealedBytes)
    {
        IndexRange fragments = Fragments;
        FragmentRunResult opened = _opener.OpenShardRun(shard, fragments.First, (int)fragments.Count, _shardBytes, sealedBytes, _plain);
        if (!opened.Ok)
            return $"fragment {fragments.First + opened.Opened} is damaged ({opened.Fault})";
        _digest.AppendFragments(sealedBytes);
        _next = fragments.End;
        return null;
    }

    /// <summary>After the last step: null if the shard is what was written.</summary>
    public string? Finish() => _digest.Finish().AsSpan().SequenceEqual(row.Digests[(int)shard].Span) ? null : "its digest does not match the metadata record";

    /// <inheritdoc/>
    public void Dispose()
    {
        _opener.Dispose();
        _digest.Dispose();
        // Clear the buffer before it returns to the pool, because it holds plain bytes of an object.
        ArrayPool<byte>.Shared.Return(_plain, clearArray: true);
    }
}
