using Predastore.Shards.Crypto;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Objects;

/// <summary>
/// The runs that one read has received. Decryption and reconstruction wait until bytes are asked for, so that they can write
/// straight into a response, or run on another thread. Only authenticated bytes come out; for others a member throws
/// <see cref="DeferredDecryptionException"/>. One caller at a time.
/// </summary>
/// <param name="layout">How the object is cut.</param>
/// <param name="wanted">The fragments that are needed of each shard, or null.</param>
internal sealed class ShardRuns(StripeLayout layout, IndexRange?[] wanted) : IDisposable
{
    private readonly ShardRun?[] _runs = new ShardRun?[wanted.Length];
    private ReadOnlyMemory<byte>[]? _cells;

    /// <summary>The fragments that a run must cover to help with a reconstruction.</summary>
    public IndexRange Union { get; } = UnionOf(wanted);

    /// <summary>Needed if a run is still encrypted. It is disposed with the runs.</summary>
    public FragmentOpener? Opener { get; set; }

    public bool HasEncrypted => Array.Exists(_runs, static run => run is { IsEncrypted: true });

    /// <summary>True if nothing must be reconstructed.</summary>
    public bool HasAllWanted
    {
        get
        {
            for (int shard = 0; shard < _runs.Length; shard++)
                if (IsAbsent(shard))
                    return false;
            return true;
        }
    }

    /// <summary>How many runs cover <see cref="Union"/>.</summary>
    public int Sources { get; private set; }

    public bool IsSufficient => Sources >= layout.Geometry.K || HasAllWanted;

    public bool Has(int shard) => _runs[shard] is not null;

    public bool IsSource(int shard) => _runs[shard]?.Covers(Union) == true;

    /// <summary>Takes a run over. Of a shard that was read twice, it keeps the longer one.</summary>
    public void Add(int shard, ShardRun run)
    {
        if (IsSource(shard))
        {
            run.Dispose();
            return;
        }

        _runs[shard]?.Dispose();
        _runs[shard] = run;
        if (IsSource(shard))
            Sources++;
    }

    /// <summary>Decrypts and reconstructs all wanted shards now.</summary>
    public void Decode()
    {
        DecryptAll();
        if (HasAllWanted)
            return;
        int[] absent = [.. Enumerable.Range(0, _runs.Length).Where(IsAbsent)];
        ShardRun[] computed = [.. absent.Select(shard => new ShardRun(shard, Union, layout.ShardBytes, isEncrypted: false))];
        Reconstruct(Union.First * FragmentLayout.BodyBytesMax, absent, [.. computed.Select(run => run.Bodies)]);
        for (int at = 0; at < absent.Length; at++)
            Add(absent[at], computed[at]);
    }

    /// <summary>Hands over a wanted run after <see cref="Decode"/>. The caller disposes it.</summary>
    public ShardRun Take(int shard) => Interlocked.Exchange(ref _runs[shard], null)!;

    /// <summary>A range of the plaintext of a wanted shard.</summary>
    public ReadOnlyMemory<byte> Slice(int shard, long offset, int count)
    {
        if (!Has(shard))
            Decode();
        Decrypt(_runs[shard]);
        return _runs[shard]!.Slice(offset, count);
    }

    /// <summary>Fills the destination with such a range, if possible without a copy.</summary>
    public void CopyTo(int shard, long offset, Memory<byte> destination)
    {
        // Reconstruction needs the plaintext of its sources, which would otherwise be decrypted twice.
        if (!HasAllWanted)
            DecryptAll();
        if (_runs[shard] is not { } run)
            Reconstruct(offset, [shard], [destination]);
        else if (!run.IsEncrypted || !run.IsAligned(offset, destination.Length))
            Slice(shard, offset, destination.Length).CopyTo(destination);
        else if (!run.TryDecryptTo(Opener!, offset, destination.Span))
            throw new DeferredDecryptionException();
    }

    public void Dispose()
    {
        Opener?.Dispose();
        foreach (ShardRun? run in _runs)
            run?.Dispose();
    }

    private static IndexRange UnionOf(IndexRange?[] ranges)
    {
        (long first, long end) = (long.MaxValue, 0);
        foreach (IndexRange? range in ranges)
            (first, end) = (Math.Min(first, range?.First ?? first), Math.Max(end, range?.End ?? end));
        return new IndexRange(first, end - first);
    }

    private bool IsAbsent(int shard) => wanted[shard] is not null && !Has(shard);

    private void DecryptAll()
    {
        foreach (ShardRun? run in _runs)
            Decrypt(run);
    }

    private void Decrypt(ShardRun? run)
    {
        if (run is { IsEncrypted: true } && !run.Decrypt(Opener!).Ok)
            throw new DeferredDecryptionException();
    }

    private void Reconstruct(long offset, ReadOnlySpan<int> shards, ReadOnlySpan<Memory<byte>> outputs)
    {
        _cells ??= new ReadOnlyMemory<byte>[_runs.Length];
        uint present = 0;
        for (int shard = 0; shard < _runs.Length; shard++)
        {
            if (!IsSource(shard))
                continue;
            _cells[shard] = _runs[shard]!.Slice(offset, outputs[0].Length);
            present |= 1u << shard;
        }

        layout.Geometry.Code.Reconstruct(_cells, present, shards, outputs);
    }
}

/// <summary>A fragment of <see cref="ShardRuns"/> is damaged. The download repeats the read without deferring.</summary>
internal sealed class DeferredDecryptionException() : Exception("A fragment failed authentication.");
