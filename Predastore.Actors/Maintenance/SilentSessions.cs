using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Finds silent sessions on the leader. If the renewal count of a session does not change for a minute on this leader's clock,
/// the session is closed. A second leader does no harm, because a close names the count that it saw. One call at a time.
/// </summary>
internal sealed class SilentSessions(IMetadata metadata, Func<bool> isLeader, TimeProvider time, ILogger log)
{
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(4);

    private readonly Dictionary<uint, (ulong Renewals, long Since)> _seen = [];

    /// <summary>It runs on every replica, because a follower must forget what it counted as the leader.</summary>
    public Job Job => new("search for silent write sessions", JobEffects.None, TimeSpan.FromSeconds(5), _ => LookAsync())
    {
        Tolerates = error => error is StoreException,
    };

    /// <summary>Counts, and closes those that were silent for too long.</summary>
    /// <exception cref="StoreException">The metadata group does not answer.</exception>
    public async Task LookAsync()
    {
        if (!isLeader())
        {
            // Forget what was counted before another node led. A new leader counts a full minute again.
            _seen.Clear();
            return;
        }

        QueryResult cluster = await metadata.QueryAsync(
            new Query { GetCluster = new GetCluster() }, RequestTimeout, CancellationToken.None).ConfigureAwait(false);
        SessionRow[] open = [.. cluster.Sessions.Where(session => !session.Closed)];
        foreach (uint gone in _seen.Keys.Except(open.Select(session => session.Id)).ToArray())
            _seen.Remove(gone);
        foreach (SessionRow session in open)
            await CountAsync(session).ConfigureAwait(false);
    }

    private async Task CountAsync(SessionRow session)
    {
        long now = time.GetTimestamp();
        if (!_seen.TryGetValue(session.Id, out (ulong Renewals, long Since) seen) || seen.Renewals != session.Renewals)
        {
            _seen[session.Id] = (session.Renewals, now);
            return;
        }

        if (time.GetElapsedTime(seen.Since, now) < SilenceMax)
            return;
        CommandResult result = await metadata.ProposeAsync(
            new Command
            {
                FeatureLevel = FeatureLevels.Min,
                CloseSession = new CloseSession { Session = session.Id, ExpectedRenewals = session.Renewals },
            },
            RequestTimeout,
            CancellationToken.None).ConfigureAwait(false);
        Log.SessionSilent(log, session.Id, session.Node, SilenceMax, result.Code);
    }
}
