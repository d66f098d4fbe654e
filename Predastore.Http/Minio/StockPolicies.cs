using Predastore.Http.Admin.Users;
using Predastore.Http.Minio.Mc;
using Predastore.Http.Policies;
using Predastore.Http.Requests;

namespace Predastore.Http.Minio;

/// <summary>The policies that every MinIO has without storing them.</summary>
public static class StockPolicies
{
    /// <summary>The untranslated documents, by name.</summary>
    internal static readonly IReadOnlyDictionary<string, string> All = new Dictionary<string, string>
    {
        ["readonly"] = Document(OnBuckets("s3:GetBucketLocation", "s3:GetObject")),
        ["readwrite"] = Document(OnBuckets("s3:*")),
        ["writeonly"] = Document(OnBuckets("s3:PutObject")),
        ["consoleAdmin"] = Document(Actions("admin:*"), Actions("kms:*"), OnBuckets("s3:*")),
        ["diagnostics"] = Document(OnBuckets(
            "admin:BandwidthMonitor", "admin:ConsoleLog", "admin:OBDInfo", "admin:Profiling", "admin:Prometheus",
            "admin:ServerInfo", "admin:ServerTrace", "admin:TopLocksInfo")),
    };

    /// <summary>The identity actions of the admin API, which then accept these policies by name as <c>mc</c> does.</summary>
    public static IdentityAdmin AdminOf(Gate gate, string firstAccount)
        => new(gate, firstAccount) { StockPolicies = McPolicies.FindStockAsync };

    private static string Actions(params string[] actions) => $"\"Action\":[\"{string.Join("\",\"", actions)}\"]";

    private static string OnBuckets(params string[] actions) => $"{Actions(actions)},\"Resource\":[\"{S3Arn.Everything}\"]";

    private static string Document(params string[] grants)
    {
        IEnumerable<string> statements = grants.Select(grant => $$"""{"Effect":"Allow",{{grant}}}""");
        return $$"""{"Version":"2012-10-17","Statement":[{{string.Join(',', statements)}}]}""";
    }
}
