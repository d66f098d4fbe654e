using Google.Protobuf;

namespace Predastore.Actors.Metadata;

/// <summary>
/// The public access block of the whole store is kept like that of an account. So every gateway hears of a change before its
/// next decision, a standby mirrors it, and backups keep it.
/// </summary>
public static class StoreSettings
{
    /// <summary>The id of its row among the settings of accounts. No account can have it.</summary>
    public const string Id = "*";

    /// <summary>Its row, changed so that all buckets ignore public ACLs or so that they may honour them.</summary>
    /// <param name="stored">The row as it is; null or empty if there is none.</param>
    public static IdentityRow With(IdentityRow? stored, bool ignoresAcls)
    {
        var row = new IdentityRow(stored ?? new()) { Kind = IdentityType.IdentitySettings, Id = Id, Name = Id, Folded = Id };
        row.Documents.Remove(PublicAccess.Document);
        if (ignoresAcls)
        {
            row.Documents[PublicAccess.Document] = ByteString.CopyFromUtf8(
                "<PublicAccessBlockConfiguration><IgnorePublicAcls>true</IgnorePublicAcls></PublicAccessBlockConfiguration>");
        }

        return row;
    }
}
