using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply.Replication;

/// <summary>
/// A <see cref="HistoryChain"/> belongs to one origin and one replication key. When either changes, a new chain begins, which
/// cannot show that the target was rolled back before it. Invariant: a bucket's stream relies on no acknowledgement from an
/// earlier chain. So it scans again, and the target takes what it lacks. Sites need no such scan: they also compare the tokens of
/// former keys, and a restored site sends nothing before a rejoin.
/// </summary>
internal static class NewChainRescan
{
    /// <summary>This cluster was restored or rolled back. Changes the stream in place.</summary>
    public static void AfterNewOrigin(MetadataReader rows, ReplicationStreamRow stream)
    {
        if (ReliesOnChain(rows, stream))
            stream.RestartScan();
    }

    /// <summary>A remote has got another key.</summary>
    public static void AfterNewKey(MetadataReader rows, StreamCache streams, ReplicationStreamRow stored, string remote)
    {
        if (stored.Remote == remote && ReliesOnChain(rows, stored))
            streams.Get(stored.Id).RestartScan();
    }

    // A third-party S3 target has no chain, and might store each version a second time.
    private static bool ReliesOnChain(MetadataReader rows, ReplicationStreamRow stream)
        => rows.Cluster() is { FeatureLevel: >= Feature.RollbackDetection }
            && stream is { State: ReplicationStreamState.Active, Site: false }
            && rows.Remote(stream.Remote) is { Merges: true };
}
