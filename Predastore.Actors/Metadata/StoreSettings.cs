namespace Predastore.Actors.Metadata;

/// <summary>
/// The public access block of the whole store is kept like that of an account. So every gateway hears of a change before its
/// next decision, a standby mirrors it, and backups keep it.
/// </summary>
public static class StoreSettings
{
    /// <summary>The id of its row among the settings of accounts. No account can have it.</summary>
    public const string Id = "*";
}
