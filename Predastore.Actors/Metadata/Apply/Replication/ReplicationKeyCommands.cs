using Predastore.Actors.Metadata.Storage;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply.Replication;

/// <summary>Issues and revokes replication keys: the credentials with which other clusters send to this one.</summary>
internal static class ReplicationKeyCommands
{
    private const int KeysMax = 256;

    public static CommandResult Put(ApplyContext context, ReplicationKeyRow key)
    {
        MetadataWriter rows = context.Rows;
        if (!ReplicationKeyRow.IsId(key.Id) || key.Name.Length == 0)
            return Refuse(ResultCode.ResultInvalidArgument, "A link key needs an id and a name.");
        List<ReplicationKeyRow> others = rows.ReplicationKeys().FindAll(other => other.Id != key.Id);
        if (others.Exists(other => other.Name == key.Name))
            return Refuse(ResultCode.ResultTaken, $"Another key has the name {key.Name}.");
        if (others.Count >= KeysMax)
            return InvalidState($"A cluster has at most {KeysMax} link keys. Revoke one first.");
        if (context.MasterKeys.AdmitSecrets([key.Secret]) is { } refusal)
            return refusal;
        key.CreatedMs = rows.ReplicationKey(key.Id)?.CreatedMs ?? context.TimeMs;
        rows.Put(KeySchema.ReplicationKey(key.Id), key);
        return Ok();
    }

    public static CommandResult Remove(ApplyContext context, RemoveLinkKey remove)
    {
        MetadataWriter rows = context.Rows;
        if (rows.ReplicationKey(remove.Id) is not { } key)
            return Refuse(ResultCode.ResultNotFound);
        context.Core.StartTask(new StoreTask { Kind = StoreTaskKind.RemoveInboundOfKey, Name = remove.Id });
        HistoryChain.OnKeyRevoked(rows, key);
        rows.Delete(KeySchema.ReplicationKey(remove.Id));
        return Ok();
    }
}
