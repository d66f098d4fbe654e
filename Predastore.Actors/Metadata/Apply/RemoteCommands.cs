using Predastore.Actors.Metadata.Apply.Replication;
using Predastore.Actors.Metadata.Storage;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>Registers and removes remotes: the other stores that migrations read and replication streams write.</summary>
internal static class RemoteCommands
{
    private const int RemotesMax = 64;

    public static CommandResult Put(ApplyContext context, RemoteRow remote)
    {
        MetadataWriter rows = context.Rows;
        if (remote.Name.Length == 0)
            return Refuse(ResultCode.ResultInvalidArgument, "A remote needs a name.");
        RemoteRow? previous = rows.Remote(remote.Name);
        if (previous is null && rows.Remotes().Count >= RemotesMax)
            return InvalidState($"A cluster has at most {RemotesMax} remotes. Remove one first.");

        // The gateway has checked this, but the remote can delay its connection test until the join or the start is over.
        if (remote.NotForSite && rows.Site() is { Role: not SiteRole.SiteNone } site && site.Remote == remote.Name)
            return InvalidState($"The remote {remote.Name} is the other site. Only who may join sites can change it.");
        if (remote.NotForMigration && rows.Index.FirstMigrationFrom(remote.Name) is not null)
            return InvalidState($"The remote {remote.Name} is being migrated. Only who may start migrations can change it.");
        if (context.MasterKeys.AdmitSecrets(remote.Wrapped) is { } refusal)
            return refusal;
        rows.Put(KeySchema.Remote(remote.Name), remote);
        if (previous is not null && previous.KeyId != remote.KeyId)
        {
            HistoryChain.OnKeyReplaced(rows, previous);
            context.Core.StartTask(new StoreTask { Kind = StoreTaskKind.ScanRulesOfRemote, Name = remote.Name });
        }

        return Ok();
    }

    /// <summary>Refuses while a migration or a stream uses the remote, so their code may assume that it exists.</summary>
    public static CommandResult Remove(MetadataWriter rows, RemoveRemote remove)
    {
        string name = remove.Name;
        if (rows.Remote(name) is null)
            return NoRemote(name);
        if (rows.Index.FirstMigrationFrom(name) is { } migration)
            return InvalidState($"The bucket {migration.Bucket} is being moved in from {name}. Finish or cancel the move first.");
        if (rows.Index.StreamsAt(name).FirstOrDefault(row => row.State != ReplicationStreamState.Removed) is { } stream)
        {
            return InvalidState($"The bucket {stream.Bucket} replicates to {name}. End that first, with "
                + (stream.Site ? "'s3d admin site leave'." : "'s3d admin replication remove'."));
        }

        rows.Delete(KeySchema.Remote(name));
        return Ok();
    }
}
