using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Crypto;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Reads the shards of a row from start to end, in long steps. One damaged fragment fails the whole step of its shard, so a step
/// that lacks K shards is repeated fragment by fragment: data is lost only where too many shards are damaged in the same place.
/// </summary>
internal sealed class FragmentWalk(DataReader reader)
{
    /// <summary>Plain bytes of a shard in one step. Each read costs a hard disk a seek, so it is long.</summary>
    public const long StepBytes = 512 << 10;

    private readonly long _count = FragmentLayout.FragmentCount(reader.Layout.ShardBytes);
    private long _first, _narrowUntil;

    public bool HasMore => _first < _count;

    /// <summary>The fragments that <see cref="TryReadAsync"/> reads next.</summary>
    public IndexRange Next
        => new(_first, _first < _narrowUntil ? 1 : Math.Min(StepBytes / FragmentLayout.BodyBytesMax, _count - _first));

    /// <summary>The next fragments of some shards, which the caller disposes. Null if the step has to be shorter.</summary>
    /// <exception cref="StoreException">Fewer than K shards can give a fragment.</exception>
    public async Task<Dictionary<int, ShardRun>?> TryReadAsync(IEnumerable<int> shards, CancellationToken cancel)
    {
        IndexRange range = Next;
        try
        {
            Dictionary<int, ShardRun> runs = await reader.ReadShardsAsync(shards.ToDictionary(shard => shard, _ => range), cancel)
                .ConfigureAwait(false);
            _first = range.End;
            return runs;
        }
        catch (StoreException error) when (error.Failure == StoreFailure.Damaged && range.Count > 1)
        {
            _narrowUntil = range.End;
            return null;
        }
    }
}
