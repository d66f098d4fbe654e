using Google.Protobuf;
using Predastore.Actors.Metadata.Apply.Replication;
using Predastore.Actors.Metadata.Apply.Rewind;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>
/// Metadata that was restored or rolled back has forgotten a part of its history, which disks and other systems still hold. From
/// now on it must reuse no id of that part, and neither delete nor send anything until an administrator has looked.
/// </summary>
internal static class HistoryFork
{
    private const int ReasonCharsMax = 500;

    // Shards are named by write ids, which come from sessions. A reused session id would overwrite shards of the forgotten part.
    private const uint SessionLeap = 1 << 20;
    private const long MsPerSession = 64;

    public static CommandResult Apply(ApplyContext context, MarkRollback mark)
    {
        (MetadataWriter rows, ulong index, long nowMs) = (context.Rows, context.Index, context.TimeMs);
        if (mark.Origin == 0 || mark.Reason.Length is 0 or > ReasonCharsMax)
            return new() { Code = ResultCode.ResultInvalidArgument, Message = "a rollback needs an origin and a reason" };
        if (mark.IfOrigin == rows.Counters().Origin)
        {
            rows.Counters().Origin = mark.Origin;
            if (!mark.WithDisks)
                RetireSessions(rows, nowMs);
            // If the disks went back too, they still have the shards of the history.
            RestoreJobs.AfterRecovery(rows, mark.WithDisks ? 0 : index, nowMs);
            Begin(rows, mark.Reason, nowMs, untilMs: 0);
            context.Core.StartTask(new StoreTask
            {
                Kind = StoreTaskKind.PauseAllStreams,
                Until = ByteString.CopyFrom(KeySchema.Stream(rows.Counters().LastLink)),
            });
        }

        return new CommandResult();
    }

    /// <summary>Closes all write sessions, and skips the ids that the forgotten part may have used.</summary>
    public static void RetireSessions(MetadataWriter rows, long nowMs)
    {
        foreach (SessionRow session in rows.Sessions())
        {
            session.Closed = true;
            rows.PutSession(session);
        }

        // The time keeps two attempts with the same backup apart.
        rows.Counters().LastSession += SessionLeap + (uint)((ulong)(nowMs / MsPerSession) % SessionLeap);
    }

    /// <summary>A restored copy must not send to the real targets. Its backlog may have been sent since.</summary>
    public static void Pause(MetadataReader rows, ReplicationStreamRow stream)
    {
        (stream.Paused, stream.Taken) = (true, stream.Changes);
        NewChainRescan.AfterNewOrigin(rows, stream);
    }

    /// <summary>Pauses all that deletes or sends, except the streams, which need <see cref="Pause"/>.</summary>
    /// <param name="rows">The rows, changed. The caller renews their origin.</param>
    /// <param name="reason">Why, for the status.</param>
    /// <param name="nowMs">Unix milliseconds.</param>
    /// <param name="untilMs">Up to when the rows know all changes; 0 if that is not known.</param>
    public static void Begin(MetadataWriter rows, string reason, long nowMs, long untilMs)
    {
        foreach (OutboxRow outbox in rows.Outboxes())
        {
            // The result of a delivery in progress would overwrite the pause, so it must be refused as outdated.
            (outbox.Error, outbox.Changed) = (OutboxRow.Paused, outbox.Changed + 1);
            rows.PutOutbox(outbox);
        }

        HoldRows.Place(rows, reason);
        if (rows.Cluster() is { FeatureLevel: >= Feature.RestoredDisks } cluster)
        {
            // Disks order histories by this time, so it grows even under a wrong clock.
            (cluster.RestoredMs, cluster.RestoredUntilMs) = (Math.Max(nowMs, cluster.RestoredMs + 1), untilMs);
            rows.PutCluster(cluster);
        }
    }
}
