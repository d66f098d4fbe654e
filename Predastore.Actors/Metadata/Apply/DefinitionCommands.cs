using Predastore.Actors.Metadata.Storage;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>
/// Replaces the cluster definition by compare-and-swap, so that two nodes never spend one join token or node number twice.
/// </summary>
internal static class DefinitionCommands
{
    public static CommandResult Set(MetadataWriter rows, SetDefinition set)
    {
        if (set.Row is not { Document.IsEmpty: false } row || row.Version <= set.IfVersion)
            return Refuse(ResultCode.ResultRefused, "a cluster definition needs a document and a higher version");
        if ((rows.Definition()?.Version ?? 0) != set.IfVersion)
            return Refuse(ResultCode.ResultConflict, "the cluster definition has changed since it was read");
        rows.Put(KeySchema.Definition, row);
        return Ok();
    }
}
