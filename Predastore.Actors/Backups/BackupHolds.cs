using Predastore.Actors.Client;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Backups;

/// <summary>
/// Each running backup holds an open read, so that the shards of objects that are deleted meanwhile stay. A hold that nobody renews ends by itself.
/// Thread-safe.
/// </summary>
internal sealed class BackupHolds(SessionHolder sessions, TimeProvider time)
{
    private const int HoldsMax = 8;
    private static readonly TimeSpan Lease = TimeSpan.FromMinutes(3);

    private readonly Dictionary<Guid, (WriteSession Session, OpenRead Read, ITimer End)> _holds = [];

    /// <summary>Begins or renews a hold. Given the log index of the backup's snapshot, it keeps no newer data.</summary>
    /// <exception cref="StoreException">There is no session, or too many backups run.</exception>
    public void Renew(Guid id, ulong? snapshotIndex)
    {
        lock (_holds)
        {
            if (!_holds.TryGetValue(id, out var hold) || hold.Session.Closed)
            {
                Release(id);
                if (_holds.Count == HoldsMax)
                    throw new StoreException(StoreFailure.Busy, $"{HoldsMax} backups are running already; try again later.");
                WriteSession session = sessions.Require();
                ITimer end = time.CreateTimer(_ => Release(id), null, Lease, Timeout.InfiniteTimeSpan);
                _holds[id] = hold = (session, session.BeginRead(), end);

                // Repairs do not yield to a backup.
                session.SetPaused(hold.Read, true);
            }

            hold.End.Change(Lease, Timeout.InfiniteTimeSpan);
            if (snapshotIndex is { } index)
                hold.Read.PinSnapshot(index);
        }
    }

    public void Release(Guid id)
    {
        lock (_holds)
        {
            if (!_holds.Remove(id, out var hold))
                return;
            hold.End.Dispose();
            hold.Session.EndRead(hold.Read);
        }
    }
}
