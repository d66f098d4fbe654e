using Predastore.Actors.Metadata;
using Predastore.Http.Requests;

namespace Predastore.Http.Admin.Rewind;

/// <summary>Runs the queries and commands of rewind, and turns their refusals into <see cref="AdminException"/>.</summary>
internal sealed class RewindMetadata(Gate gate)
{
    private readonly AdminRows _rows = new(gate, Feature.Rewind, "rewind");

    public static void Require(ResultCode code, string message)
    {
        if (code == ResultCode.ResultOk)
            return;
        throw code switch
        {
            ResultCode.ResultNoSuchBucket => new AdminException(AdminFault.NotFound, "The bucket no longer exists."),
            ResultCode.ResultInvalidArgument => RewindInput.Invalid(RewindViews.Sentence(message)),
            _ => new AdminException(AdminFault.Refused, RewindViews.Sentence(message.Length > 0 ? message : $"refused: {code}")),
        };
    }

    public async Task<RewindPage> QueryAsync(QueryRewind query, CancellationToken cancel)
    {
        QueryResult result = await _rows.QueryAsync(new Query { Rewind = query }, cancel);
        Require(result.Code, result.Message);
        return result.Rewind;
    }

    /// <summary>At least one bucket: the existing one first, then the deleted ones, newest first.</summary>
    public async Task<RewindPage> FindAsync(string? name, string? id, CancellationToken cancel)
    {
        if (name is "" || (name ?? id) is null)
            throw RewindInput.Invalid("Specify a bucket, by name or by ID.");
        ListRewind list = id is null ? new() { Name = name } : new() { BucketId = RewindInput.BucketId(id) };
        list.WithEarliest = true;
        QueryResult result = await _rows.QueryAsync(new Query { Rewind = new QueryRewind { Buckets = list } }, cancel);
        if (result.Rewind is not { Buckets: [{ Row: var row }, ..] } page)
        {
            throw new AdminException(AdminFault.NotFound, $"There is no bucket {(id is null ? name : $"with ID {id}")}, "
                + "and none in the rewind history. 's3d admin rewind status' lists the buckets that can be restored.");
        }

        return name is null || name == row.Name ? page : throw RewindInput.Invalid($"Bucket {id} is {row.Name}, not {name}.");
    }

    /// <summary>A page of the log. A team gets only the keys that it may see, and no client addresses.</summary>
    public async Task<RewindPage> LogAsync(ListPast list, TeamRights? team, CancellationToken cancel)
    {
        if (team is null)
            return await QueryAsync(new QueryRewind { Log = list }, cancel);

        // If the query had the prefix, the end of its page would tell whether hidden keys match.
        bool seesAll = team.MaySeeAll(list.Prefix);
        RewindPage page = await QueryAsync(
            new QueryRewind { Log = seesAll ? list : new ListPast(list) { Prefix = "", Limit = 0 } }, cancel);
        var visible = new RewindPage { Next = page.Next };
        foreach (PastRow row in page.Log.Where(row
            => seesAll || (row.Version.Key.StartsWith(list.Prefix, StringComparison.Ordinal) && team.MaySee(row.Version.Key))))
        {
            if (list.Limit > 0 && visible.Log.Count == list.Limit)
            {
                visible.Next = ListPast.CursorAt(row.Until, row.Number);
                break;
            }

            visible.Log.Add(new PastRow(row) { Address = "" });
        }

        return visible;
    }

    public async Task<IReadOnlyList<RestoreRow>> RestoresAsync(CancellationToken cancel)
        => (await QueryAsync(new QueryRewind { Restores = true }, cancel)).Restores;

    public async Task<SiteRole> SiteRoleAsync(CancellationToken cancel)
        => (await _rows.QueryAsync(new Query { GetSite = new GetSite() }, cancel)).Site?.Row?.Role ?? SiteRole.SiteNone;

    /// <summary>Runs a command with an audit entry. The caller has checked the feature level with a query.</summary>
    public Task<RewindPage> ChangeAsync(ChangeRewind change, string target, CancellationToken cancel)
        => ExecuteAsync(AdminAudit.Named(new Command { ChangeRewind = change }, action: null, target), cancel);

    /// <summary>Runs a further command of a change that already has its audit entry.</summary>
    public Task<RewindPage> ContinueAsync(ChangeRewind change, CancellationToken cancel)
        => ChangeScope.OutsideAsync(() => ExecuteAsync(new Command { ChangeRewind = change }, cancel));

    /// <summary>Returns once all buckets follow the default. The leader would get there by itself.</summary>
    public async Task SpreadDefaultAsync(CancellationToken cancel)
    {
        while (await _rows.QueryAsync(new() { GetSite = new() }, cancel) is { Site.Row.IsSpreadingRewindDefault: true })
            await ChangeScope.OutsideAsync(() => ExecuteAsync(Command.ResumeTasks(), cancel));
    }

    private async Task<RewindPage> ExecuteAsync(Command command, CancellationToken cancel)
    {
        try
        {
            CommandResult result = await gate.Store.ExecuteAsync(command, cancel);
            Require(result.Code, result.Message);
            return result.Rewind ?? new RewindPage();
        }
        catch (StoreException full) when (full.Failure == StoreFailure.Full)
        {
            throw new AdminException(
                AdminFault.Refused, $"{RewindViews.Sentence(full.Message)} Free space on the metadata disks, and try again.");
        }
    }
}
