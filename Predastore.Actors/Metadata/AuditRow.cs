namespace Predastore.Actors.Metadata;

/// <content>Who made the change.</content>
public sealed partial class AuditRow
{
    // Apply reads this word, so it can change only with a feature level. Other callers are named by an ARN, or are anonymous.
    private const string AdministratorPrefix = "administrator ";

    /// <summary>True if an administrator of the cluster made the change.</summary>
    public bool IsOfAdministrator => Who.StartsWith(AdministratorPrefix, StringComparison.Ordinal);

    /// <summary>What the audit calls the administrator who signs with this access key.</summary>
    public static string Administrator(string keyId) => AdministratorPrefix + keyId;
}
