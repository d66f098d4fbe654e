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

        (plan.Job.Cursor, plan.Job.Counts) = (query.Cursor?.Clone() ?? new(), query.Counts?.Clone() ?? new());
        for (int step = 0; step < StepsPerPage && plan.Job.State == RestoreState.Running; step++)
            new RestoreStep(rows, index, plan, writer: null).Run();
        result.Bucket = plan.Source.Bucket;
        result.Rewind.Restores.Add(plan.Job);
    }
}
