using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;

namespace Predastore.Simulation.Tests.Raft;

/// <content>The history: it is slow, short, and sometimes fails.</content>
internal sealed partial class RaftSimulation
{
    private const int HistoryFailuresPerMille = 20;

    /// <summary>Requests that a history could answer.</summary>
    public int HistoryReads { get; private set; }

    private void ReadHistory(SimReplica replica, HistoryRequest request)
    {
        (int life, ulong start) = (replica.Life, replica.Node!.Log.BaseIndex);
        Check(request.After < start, $"{replica.Id} asks its history for entries after {request.After}, which its log has");
        After(Exponential(_healed ? 1 : _settings.DiskMs), () =>
        {
            if (replica.Life != life)
                return;
            bool kept = request.After + (ulong)_settings.HistoryEntries >= start && !Chance(HistoryFailuresPerMille);
            List<Entry> entries = [];
            int wanted = kept ? 1 + _random.Next(20) : 0;
            while (entries.Count < wanted && replica.History.TryGetValue(request.After + 1 + (ulong)entries.Count, out var old))
                entries.Add(old.Entry);
            HistoryReads += entries.Count > 0 ? 1 : 0;
            replica.Node!.HistoryRead(
                request, entries.Count > 0 ? new OldEntries(replica.History[request.After + 1].TermBefore, entries) : null);
            Pump(replica);
        });
    }
}
