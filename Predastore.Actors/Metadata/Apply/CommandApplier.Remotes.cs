using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply;

/// <content>The other stores that an administrator has entered.</content>
internal sealed partial class CommandApplier
{
    private const int RemotesMax = 64;

    private CommandResult Put(RemoteRow remote)
    {
        if (remote.Name.Length == 0)
            return Refuse(ResultCode.ResultInvalidArgument, "A remote needs a name.");
        if (_rows.Remote(remote.Name) is null && _rows.Remotes().Count >= RemotesMax)
            return Refuse(ResultCode.ResultInvalidState, $"A cluster has at most {RemotesMax} remotes. Remove one first.");
        if (HeedWrapping(remote.Wrapped) is { } retired)
            return retired;
        _rows.Put(KeySchema.Remote(remote.Name), remote);
        return Ok();
    }

    private CommandResult Remove(RemoveRemote remove)
    {
        if (_rows.Remote(remove.Name) is null)
            return NoRemote(remove.Name);
        if (_rows.Moves().Find(row => row.Move.Remote == remove.Name && row.Move.Phase < MigrationPhase.Sweeping) is { } move)
        {
            return Refuse(
                ResultCode.ResultInvalidState,
                $"The bucket {move.Bucket} is being moved in from {remove.Name}. Finish or cancel the move first.");
        }

        if (_rows.Links().Find(row => row.Remote == remove.Name && row.State != ReplicationStreamState.Removed) is { } link)
        {
            return Refuse(
                ResultCode.ResultInvalidState,
                $"The bucket {link.Bucket} replicates to {remove.Name}. End that first, with "
                + (link.Site ? "'s3d admin site leave'." : "'s3d admin replication remove'."));
        }

        _rows.Delete(KeySchema.Remote(remove.Name));
        return Ok();
    }

    private static CommandResult NoRemote(string name)
        => Refuse(ResultCode.ResultNotFound, $"There is no remote {name}. Enter it with 's3d admin remote set'.");
}
