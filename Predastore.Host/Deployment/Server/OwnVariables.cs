using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Terminal;
using Predastore.Http.Minio.Mc;
using Predastore.Http.Minio.Volume;

namespace Predastore.Host.Deployment.Server;

/// <summary>
/// The names that begin with <c>S3D_</c>. Many settings have only a flag or a key, and users guess their variables. So an unknown
/// name is compared with the variables, flags and keys of all settings. Pure.
/// </summary>
internal static class OwnVariables
{
    public const string Prefix = "S3D_";

    private const string OfFile = "_FILE";

    // Commands, the units and the scripts of the source tree read these. A node may inherit them.
    private static readonly string[] OfOthers =
    [
        StatusTarget.EndpointFileVariable, StatusTarget.PinVariable, "S3D_PROFILE", "S3D_STACK", "S3D_FLAGS", "S3D_ARGS",
        "S3D_COMMAND", "S3D_PROGRAM", "S3D_PLANTED_PROGRAM",
    ];

    private static readonly string[] Secrets =
        [RootKey.User, RootKey.Password, PeerContacts.SecretVariable, ClusterFlags.TokenVariable];

    private static readonly string[] PathWords = ["FILE", "FILES", "PATH", "DIR", "DIRECTORY"];

    public static bool IsKnown(string name) => OfOthers.Contains(name)
        || Secrets.Any(secret => name == secret || name == secret + OfFile)
        || ServerSetting.All.Any(row => row.Variables.Contains(name));

    /// <summary>How to give the setting that an unknown name resembles; null if it resembles none.</summary>
    public static string? Meant(string name)
    {
        string ofMinio = MinioVariables.Prefix + name[Prefix.Length..].ToUpperInvariant();
        if (((string[])[LdapVariables.Prefix, NotifyVariables.Prefix, MinioKms.Variable])
            .Any(prefix => ofMinio.StartsWith(prefix, StringComparison.Ordinal)))
            return ofMinio;
        return Closest(WordsOf) ?? Closest(StemOf);

        string? Closest(Func<string, string[]> form)
        {
            ILookup<string, string> ways = Spellings().ToLookup(one => string.Join('_', form(one.Spelling)), one => one.Way);
            return Spelling.Closest(string.Join('_', form(name)), [.. ways.Select(way => way.Key)]) is { } found
                ? ways[found].First()
                : null;
        }
    }

    private static IEnumerable<(string Spelling, string Way)> Spellings() =>
    [
        .. Secrets.Select(name => (name, name)),
        .. RootKey.Variables.SelectMany(pair => new[] { (pair.Id, RootKey.User), (pair.Secret, RootKey.Password) }),
        ("MASTER_KEY", NodeSetting.KeyFileVariable), ("DATA", ServerSetting.Volumes.Name),
        ("PARITY", "MINIO_STORAGE_CLASS_STANDARD"),
        .. from row in ServerSetting.All.Concat(NodeSetting.All).Distinct()
           let named = row.IsAddress ? ServerSetting.Address : row
           let way = named.Variables.Concat(named.FlagNames).FirstOrDefault() ?? $"{row.Name} in the settings"
           from spelling in row.Variables.Concat(row.FlagNames.Take(1)).Concat(KeysOf(row))
           select (spelling, way),
    ];

    private static string[] KeysOf(SettingRow row) => row.Key is not { } key ? []
        : row.Group == NodeSetting.S3 ? [key, $"s3_{key}"]
        : [$"{row.Group.Table}_{key}"];

    private static string[] WordsOf(string spelling)
    {
        string[] words = spelling.ToUpperInvariant().Split(['_', '-'], StringSplitOptions.RemoveEmptyEntries);
        return words is ["S3D" or "MINIO", .. var rest] ? rest : words;
    }

    // S3D_TLS_CERT_FILE and --tls-cert have the same stem.
    private static string[] StemOf(string spelling)
        => WordsOf(spelling) is [_, .., var last] words && PathWords.Contains(last) ? words[..^1] : WordsOf(spelling);
}
