using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Simulation.Tests;

/// <summary>A database that remembers its last write batch.</summary>
internal sealed class WatchedKv(IOrderedKv inner) : KvWrapper(inner)
{
    /// <summary>As if every version were stored at its position. A sole version that only moves there is left out.</summary>
    public KvBatch Last { get; private set; } = new();

    public override void Write(KvBatch batch, bool sync)
    {
        var writes = new SortedDictionary<string, (byte[] Key, byte[]? Value)>(StringComparer.Ordinal);
        List<(byte[] Key, byte[] Value)> formerSoles = [];
        using (IKvView before = View())
        {
            foreach ((byte[] key, byte[]? value) in batch.Operations)
            {
                bool isSole = key[0] == KeySchema.VersionTable && key.AsSpan().EndsWith(KeySchema.SoleSuffix);
                if (isSole && before.Get(key) is { } old)
                    formerSoles.Add((PlaceOf(old), old));
                if (!isSole || value is not null)
                    writes[Convert.ToHexString(isSole ? PlaceOf(value!) : key)] = (isSole ? PlaceOf(value!) : key, value);
            }
        }

        foreach ((byte[] key, byte[] old) in formerSoles)
        {
            string name = Convert.ToHexString(key);
            if (!writes.TryAdd(name, (key, null)) && old.AsSpan().SequenceEqual(writes[name].Value)
                && batch.Operations.Any(write => write.Key.AsSpan().SequenceEqual(key)))
            {
                writes.Remove(name);
            }
        }

        Last = new KvBatch();
        foreach ((byte[] key, byte[]? value) in writes.Values)
            _ = value is null ? Last.Delete(key) : Last.Put(key, value);
        base.Write(batch, sync);
    }

    private static byte[] PlaceOf(byte[] version) => KeySchema.VersionAt(VersionRow.Parser.ParseFrom(version));
}
