using Predastore.Actors.Metadata.Apply;
using Predastore.Actors.Metadata.Apply.Rewind;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Queries;

/// <summary>Answers the dry run of a rewind restore, and lists the keys that a real one left out.</summary>
internal static class RestoreQueries
{
    // A page ends after the step that reaches this many keys, so it has fewer than 1,000.
    private const int KeysPerPage = 500, StepsPerPage = 25;

    public static void AddLeftOut(MetadataReader rows, QueryResult result, ListLeftOut query)
        => LeftOutKeys.List(rows, query, result.Rewind, KeysPerPage);

    public static void AddPlan(MetadataReader rows, QueryResult result, PlanRestore query)
    {
        if (query.Cursor?.Open is { Best.Version: null } or { Best.Version.Position: null } or { Top.Position: null })
        {
            (result.Code, result.Message) = (ResultCode.ResultInvalidArgument, "The cursor is not that of a previous page.");
            return;
        }

        ulong index = rows.Applied().Index;
        if (RestorePlan.Create(rows, index, query.Request ?? new StartRestore(), out CommandResult refusal) is not { } plan)
        {
            (result.Code, result.Message) = (refusal.Code, refusal.Message);
            return;
        }

        (RestoreCounts counts, RestoreFindings findings) = (query.Counts?.Clone() ?? new(), query.Findings?.Clone() ?? new());
        (plan.Job.Cursor, plan.Job.Counts) = (query.Cursor?.Clone() ?? new(), counts);
        var tally = new RestoreTally(counts, findings, query.ListsAllKeys);
        for (int step = 0; step < StepsPerPage && tally.Keys.Count < KeysPerPage; step++)
        {
            if (plan.Job.State == RestoreState.Running)
                new RestoreStep(rows, index, plan, tally, writer: null).Run();
        }

        // At worst the undo writes all displaced objects before it removes any restored one.
        long added = counts.Deleted + (plan.Source.IsUnversioned ? 0 : counts.Overwritten);
        var planned = new Usage { Bytes = counts.AddedBytes, Objects = counts.AddedObjects + added - 1 };
        findings.UndoExceedsQuota = Quotas.Refusal(rows, plan.Target, findings.DisplacedBytes, added > 0, planned) is not null;
        (result.Bucket, result.Rewind.Findings) = (plan.Source.Bucket, findings);
        result.Rewind.Restores.Add(plan.Job);
        result.Rewind.Keys.Add(tally.Keys);
    }
}
