using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Admin;

namespace Predastore.Host.Formation;

/// <summary>
/// The definition in the metadata. After a restore the hosts' copies are newer and replace it, so a restore brings back no
/// removed host, no spent token and no old address.
/// </summary>
internal sealed class DefinitionStore(IObjectStore store, LocalMember member)
{
    private const int AttemptsMax = 10;

    public bool IsAvailable => store.FeatureLevel >= Feature.ClusterDefinition;

    /// <summary>Merges the stored definition into this host's copy, and returns it as it is stored.</summary>
    public async Task<ClusterDefinition?> RefreshAsync(CancellationToken cancel)
    {
        if (!IsAvailable)
            throw new AdminException(AdminFault.Refused, "The upgrade is not finished. Run 's3d admin upgrade finish'.");
        if ((await store.QueryAsync(new Query { GetDefinition = new GetDefinition() }, cancel)).Definition is not { } row)
            return null;
        var stored = ClusterDefinition.Decode(row.Document.Span);
        member.Redefine(known => known.Id == stored.Id ? stored.Merge(known) : known);
        return stored;
    }

    /// <summary>Changes the newest definition. After a conflict, the change is called again.</summary>
    public async Task<ClusterDefinition> ChangeAsync(Func<ClusterDefinition, ClusterDefinition> change, CancellationToken cancel)
    {
        for (int attempt = 0; attempt < AttemptsMax; attempt++)
        {
            ClusterDefinition? stored = await RefreshAsync(cancel);
            ClusterDefinition next = change(member.Definition);
            if (next.IsSameAs(stored))
                return next;
            next = next with { Version = Math.Max(next.Version, stored?.Version ?? 0) + 1 };
            var row = new DefinitionRow { Version = next.Version, Document = ByteString.CopyFrom(next.Encode()) };
            if (row.Document.Length > ClusterDefinition.BytesMax)
                throw new AdminException(
                    AdminFault.Refused, "The list of hosts would be too large. Use shorter directory paths.");
            var command = new Command { SetDefinition = new SetDefinition { Row = row, IfVersion = stored?.Version ?? 0 } };
            if (await store.ExecuteAsync(command, cancel) is { Code: ResultCode.ResultOk })
            {
                member.Redefine(next.Merge);
                return next;
            }
        }

        throw new StoreException(StoreFailure.Unavailable, "Other nodes keep changing the list of hosts. Try again.");
    }
}
