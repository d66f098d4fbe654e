using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply.Replication;

/// <summary>
/// A <see cref="HistoryChain"/> belongs to one origin and one replication key. When either changes, a new chain begins, which
/// cannot show that the target was rolled back before it. Invariant: a stream relies on no acknowledgement from an earlier chain.
/// So it scans again, and the target takes what it lacks.
/// </summary>
internal static class NewChainRescan
{
    /// <summary>This cluster was restored or rolled back. Changes the stream in place.</summary>
    public static void AfterNewOrigin(MetadataReader rows, ReplicationStreamRow stream)
    {
        // A restored site sends nothing until its rejoin or promotion, and both scan.
        if (!stream.Site && ReliesOnChain(rows, stream))
            stream.RestartScan();
    }

    /// <summary>A remote has got another key.</summary>
    public static void AfterNewKey(MetadataReader rows, StreamCache streams, string remote)
    {
        // Until a rejoin ends, each backlog entry of the primary counts as a client's change, which overrules the other site's.
        bool awaitsRejoin = rows.Site() is { Rejoin: not RejoinPhase.RejoinNone };
        foreach (ReplicationStreamRow stream in rows.Streams().Where(stream => stream.Remote == remote))
        {
            if (!(stream.Site && awaitsRejoin) && ReliesOnChain(rows, stream))
                streams.Get(stream.Id).RestartScan();
        }
    }

    // A third-party S3 target has no chain, and might store each version a second time.
    private static bool ReliesOnChain(MetadataReader rows, ReplicationStreamRow stream)
        => rows.Cluster() is { FeatureLevel: >= Feature.RollbackDetection }
            && stream.State == ReplicationStreamState.Active && rows.Remote(stream.Remote) is { Merges: true };
}
