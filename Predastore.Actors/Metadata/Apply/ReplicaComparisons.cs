using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>
/// Raft compares logs, not states, so a bug or bad memory could make a replica diverge unnoticed. Each replica therefore hashes
/// its state at the entry that begins a comparison, and reports the hash through the log. The verdict uses only these reports, so
/// a diverged replica or leader reaches it too. Invariant: a suspect stays one until it agrees with a majority, or has left the
/// group and a majority of the rest agrees. A replica that reports no hash never becomes a suspect. <see cref="StateRanges"/>
/// chooses the keys.
/// </summary>
internal static class ReplicaComparisons
{
    public static CommandResult Apply(ApplyContext context, CompareReplicas command)
    {
        ReplicaComparisonRow row = context.Rows.ReplicaComparison();
        if (command.Index != row.Index)
            return Refuse(ResultCode.ResultConflict, "another comparison of the replicas has begun");

        if (command is { Begin.Count: > 0, Report: null })
        {
            StateRange? range = command.BytesMax > 0 ? StateRanges.Next(row, command.BytesMax, context) : null;
            row = new() { Index = context.Index, BeganMs = context.TimeMs, Divergence = row.Divergence, Range = range };
            row.Replicas.Add(command.Begin.Select(one => new ReplicaHash { Node = one.Node, Incarnation = one.Incarnation }));
            context.Rows.BeganComparison = true;
        }
        else if (command is { Begin.Count: 0, Report: { } report } && Find(row, report) is { HasHash: false } replica)
        {
            (replica.Hash, replica.End) = (report.Hash, report.End);
            Divergence? verdict = Judge(row);

            // The rest of a comparison is bookkeeping, which wakes no data disk.
            if (!Equals(verdict, row.Divergence))
                context.Rows.Changes++;
            row.Divergence = verdict;
        }
        else
        {
            return Refuse(ResultCode.ResultConflict, "the comparison expects no such report");
        }

        context.Rows.Put(KeySchema.ReplicaComparison, row);
        return Ok();
    }

    private static Divergence? Judge(ReplicaComparisonRow row)
    {
        List<ReplicaHash> hashed = [.. row.Replicas.Where(one => !one.Hash.IsEmpty)];
        bool agree = hashed.TrueForAll(one => one.Hash == hashed[0].Hash);
        if (agree && hashed.Count == row.Replicas.Count)
            return null;

        // An outvoted replica has no vote. Its snapshot may have spread its state, and must not outvote the last sound replica.
        List<ReplicaHash> outvoted = row.Divergence is { Outvoted: true, Suspects: var suspects }
            ? [.. suspects.Select(one => Find(row, one)).OfType<ReplicaHash>()]
            : [];
        List<ReplicaHash> voting = hashed.FindAll(one => !outvoted.Contains(one));
        ByteString? majority = voting.Find(one => voting.Count(other => other.Hash == one.Hash) > row.Replicas.Count / 2)?.Hash;
        if (majority is null && outvoted.Count > 0 && !agree)
        {
            IEnumerable<ReplicaHash> alike = voting.Where(one => outvoted.Exists(other => other.Hash == one.Hash));
            return new Divergence { Index = row.Divergence!.Index, Outvoted = true, Suspects = { outvoted.Concat(alike) } };
        }

        // Without a majority, the remaining reports may still confirm the earlier verdict.
        bool mayBeConfirmed = row.Divergence is not null && hashed.Count < row.Replicas.Count;
        if (majority is null && (mayBeConfirmed || agree))
            return row.Divergence;

        var found = new Divergence { Index = row.Divergence?.Index ?? row.Index, InOneRange = StateRanges.IsPartial(row) };
        found.Outvoted = majority is not null && !found.InOneRange;
        found.Suspects.AddRange(hashed.Where(one => one.Hash != majority));
        found.Suspects.AddRange(row.Divergence?.Suspects.Where(one => Find(row, one) is { Hash.IsEmpty: true }) ?? []);
        return found.Suspects.Count > 0 ? found : null;
    }

    private static ReplicaHash? Find(ReplicaComparisonRow row, ReplicaHash replica)
        => row.Replicas.FirstOrDefault(one => (one.Node, one.Incarnation) == (replica.Node, replica.Incarnation));
}
