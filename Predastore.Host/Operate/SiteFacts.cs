using Predastore.Actors.Sites;
using Predastore.Host.Config;

namespace Predastore.Host.Operate;

/// <summary>What only the cluster file holds, and clients need alike at both sites.</summary>
internal static class SiteFacts
{
    public static IReadOnlyDictionary<string, string> Of(ClusterFile file)
    {
        var facts = new Dictionary<string, string>
        {
            ["region"] = file.Region,
            ["[s3] domains"] = string.Join(' ', file.S3.Domains.Order(StringComparer.Ordinal)),
            ["[s3] website_domains"] = string.Join(' ', file.S3.WebsiteDomains.Order(StringComparer.Ordinal)),
            ["[vault]"] = file.Vault is { } vault ? $"{vault.Address} {vault.Mount} {vault.Namespace}" : "",
        };
        foreach (AuthEntry auth in file.Auths)
        {
            facts[SiteContext.AccountFact + auth.AccountId] = auth.CanonicalId;
            facts[SiteContext.RootKeyFact + auth.AccessKeyId] = $"{auth.AccountId} {auth.IsAdmin} {auth.SecretAccessKey}";
        }

        return facts;
    }
}
