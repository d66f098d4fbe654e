namespace Predastore.Actors.Metadata;

/// <content>How replication identifies a version.</content>
public sealed partial class VersionRow
{
    /// <summary>Its position; null for the null version, of which a key has only one.</summary>
    public Position? Slot => IsNull ? null : Position;

    /// <summary>A row with only its key, its position and its ids.</summary>
    public VersionRow Name() => new() { Key = Key, Position = Position, IsNull = IsNull, ForeignId = ForeignId };
}
