namespace Predastore.Actors.Metadata.Storage;

/// <summary>
/// Says which disks share a host. It keeps the newest ring, because each write asks, and a ring never changes. Not thread-safe.
/// </summary>
internal sealed class RingHosts
{
    private readonly Dictionary<uint, long> _ofStorage = [];
    private readonly Dictionary<uint, long> _ofNode = [];
    private ulong _epoch;

    /// <summary>A number for a storage id, the same for all of one host.</summary>
    public long Of(MetadataWriter rows, uint storageId)
    {
        ulong epoch = rows.SharedCluster!.Epoch;
        if (epoch != _epoch)
            Read(rows.Ring(epoch)!);
        if (_ofStorage.TryGetValue(storageId, out long host))
            return host;
        return rows.Storage(storageId)?.Node is { } node ? _ofNode.GetValueOrDefault(node, -1L - node) : -1;
    }

    private void Read(RingRow ring)
    {
        _ofStorage.Clear();
        _ofNode.Clear();
        foreach (IGrouping<(string, string), RingMember> host in ring.Members.GroupBy(member => (member.Zone, member.Host)))
        {
            foreach (RingMember member in host)
                _ofStorage[member.StorageId] = _ofNode[member.Node] = host.First().StorageId;
        }

        _epoch = ring.Epoch;
    }
}
