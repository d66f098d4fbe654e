using System.Text;

namespace Predastore.Actors.Metadata.Storage;

/// <content>The quotas among the settings of a site.</content>
internal sealed partial class MetadataWriter
{
    /// <summary>The names of the quotas of accounts, which are few.</summary>
    public List<Setting> QuotaNames()
    {
        // A cursor does not see the usage rows of this batch, and replicas cut their batches differently.
        IEnumerable<string> accounts = Walk([KeySchema.AccountUsageTable]).Select(row => row.Key)
            .Concat(_usageChanged.Where(key => key[0] == KeySchema.AccountUsageTable))
            .Select(key => Encoding.UTF8.GetString(key.AsSpan(1)))
            .Distinct()
            .Order(StringComparer.Ordinal);
        return [.. accounts.Where(account => AccountUsage(account).Quota is not null).Select(Setting.OfQuota)];
    }
}
