using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Host.Deployment.Definition;
using Predastore.Http.Admin;

namespace Predastore.Host.Deployment.Members;

/// <summary>
/// The definition in the metadata. After a restore the hosts' copies are newer and replace it, so a restore brings back no
/// removed host, no spent token and no old address.
/// </summary>
internal sealed class DefinitionStore(IObjectStore store, LocalMember member)
{
    private const int AttemptsMax = 10;

    public bool IsAvailable => store.FeatureLevel >= member.Definition.StoredFromLevel;

    /// <summary>Merges the stored definition into this host's copy, and returns it. A provisional one is imported.</summary>
    public async Task<ClusterDefinition?> RefreshAsync(CancellationToken cancel)
    {
        if (!IsAvailable)
            throw new AdminException(AdminFault.Refused, "The upgrade is not finished. Run 's3d admin upgrade finish'.");
        for (int attempt = 0; attempt < AttemptsMax; attempt++)
        {
            QueryResult rows = await store.QueryAsync(new Query { GetDefinition = new GetDefinition() }, cancel);
            ClusterDefinition? stored = rows.Definition is { } row ? ClusterDefinition.Decode(row.Document.Span) : null;
            if (stored is not null && (stored.Id == member.Definition.Id || member.Input.Describes(stored)))
            {
                member.Adopt(stored);
                member.Redefine(known => member.Input.Announce(stored.Merge(known)));
            }

            if (!member.IsProvisional)
                return stored;
            ClusterDefinition first = await member.Input.ImportAsync(member.Definition, store, cancel);
            await TryWriteAsync(DefinitionImport.Replace(stored, first), stored, "", cancel);
        }

        throw Contended();
    }

    /// <summary>Changes the newest definition. After a conflict, the change is called again.</summary>
    public Task<ClusterDefinition> ChangeAsync(Func<ClusterDefinition, ClusterDefinition> change, CancellationToken cancel)
        => ChangeAsync(known => Task.FromResult((change(known), "")), cancel);

    /// <summary>The same for a change that has to wait, and that says in its audit row what it does.</summary>
    public async Task<ClusterDefinition> ChangeAsync(
        Func<ClusterDefinition, Task<(ClusterDefinition Next, string Detail)>> change, CancellationToken cancel)
    {
        for (int attempt = 0; attempt < AttemptsMax; attempt++)
        {
            ClusterDefinition? stored = await RefreshAsync(cancel);
            (ClusterDefinition next, string detail) = await change(member.Definition);
            if (next.IsSameAs(stored))
                return next;
            if (await TryWriteAsync(next, stored, detail, cancel) is { } written)
            {
                member.Redefine(written.Merge);
                return written;
            }
        }

        throw Contended();
    }

    private static StoreException Contended()
        => new(StoreFailure.Unavailable, "Other nodes keep changing the list of hosts. Try again.");

    private async Task<ClusterDefinition?> TryWriteAsync(
        ClusterDefinition next, ClusterDefinition? stored, string detail, CancellationToken cancel)
    {
        next = next with { Version = Math.Max(next.Version, stored?.Version ?? 0) + 1 };
        var row = new DefinitionRow { Version = next.Version, Document = ByteString.CopyFrom(next.Encode()) };
        if (row.Document.Length > ClusterDefinition.BytesMax)
            throw new AdminException(AdminFault.Refused, "The list of hosts would be too large. Use shorter directory paths.");
        var command = new Command { SetDefinition = new SetDefinition { Row = row, IfVersion = stored?.Version ?? 0 } };
        if (detail is not "")
            command = AdminAudit.WithDetail(command, detail);
        return await store.ExecuteAsync(command, cancel) is { Code: ResultCode.ResultOk } ? next : null;
    }
}
