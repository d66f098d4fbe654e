using System.Text;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Deployment.Server;
using Predastore.Http.Admin;
using Predastore.Http.Admin.SharedSettings;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Deployment.Definition;

/// <summary>
/// The settings that all members share. A setting that names a file could make a node send its master key to a server, or
/// overwrite it. So such a change needs a proof that only a member host can compute, and the S3 root key is not enough.
/// </summary>
/// <param name="Toml">As in the file of <c>s3d server --config</c>.</param>
/// <param name="Source">Relative paths are resolved beside this path.</param>
/// <param name="Revision">Random, and new after each change.</param>
internal sealed record SharedSettings(string Toml, string Source, string Revision)
{
    private const int BytesMax = 16 << 10;

    /// <summary>Those of a single server or a cluster file, until the operator sets some.</summary>
    public static readonly SharedSettings None = new("", "settings.toml", "");

    /// <summary>
    /// The settings of the host that founds a cluster: its file, flags and variables, apart from its addresses.
    /// </summary>
    public static SharedSettings Of(SharedSettings file, NodeOptions node, NodeFlags flags)
    {
        var tables = SettingTables.Parse(file.Toml, file.Source);
        LastStart.AddFlags(tables, node, flags);
        foreach (string key in SettingTables.AddressKeys)
            tables["s3", key] = null;
        if (node.Metrics.Listen?.Host is { } metrics && HostAddress.IsWildcard(metrics))
            tables["metrics", "bind"] = metrics;
        return new SharedSettings(tables.ToToml().TrimStart(), file.Source, NewRevision());
    }

    /// <summary>The file of <c>--config</c>, or no settings.</summary>
    public static SharedSettings OfFile(string? path)
        => new(path is null ? "" : ClusterFile.ReadText(path), Path.GetFullPath(path ?? "settings.toml"), "");

    public static string ProofOf(SettingsChange change, ClusterAuthority authority) => authority.Derive(TextOf(change));

    /// <summary>The proof of a command that has only key files: one word for each key, of which the current one counts.</summary>
    public static string ProofOf(SettingsChange change, byte[][] masterKeys) => string.Join(' ', masterKeys.Select(bytes =>
    {
        using var key = new MasterKey(bytes);
        return ProofOf(change, key);
    }));

    /// <summary>With absolute paths.</summary>
    public SettingTables Tables() => HostSettings.TablesOf(Toml, Source);

    /// <summary>A cluster file with these settings, and without members.</summary>
    /// <exception cref="ClusterFileException">The text is wrong.</exception>
    public ClusterFile Parse(string region)
        => ClusterFileParser.AddSettings(StoreNote.For(1, region).ToCluster(Source, ["disk"]), Toml, Source);

    /// <exception cref="AdminException">The change is wrong, or lacks its proof.</exception>
    public SharedSettings Apply(SettingsChange change, ClusterAuthority authority, string region, MasterKey? current = null)
    {
        if (Encoding.UTF8.GetByteCount(change.Toml) > BytesMax)
            throw new AdminException(AdminFault.Invalid, $"The settings may have at most {BytesMax >> 10} KiB.");
        if (change.IfRevision is not null && change.IfRevision != Revision)
            throw new AdminException(AdminFault.Refused, "The settings have just been changed. Check them, and try again.");
        if (change.Proof is not null && (change.IfRevision is null || !change.Proof.Split(' ').Any(IsProof)))
            throw new AdminException(AdminFault.Refused, "That master key is outdated, or belongs to another cluster.");
        SharedSettings next = this with { Toml = change.Toml, Source = change.Proof is null ? Source : change.Path ?? Source };
        try
        {
            string? guarded = Guarded(next.Parse(region)).Except(Guarded(Parse(region))).Select(one => one.Name).FirstOrDefault();
            if (guarded is not null && change.Proof is null)
            {
                throw new AdminException(AdminFault.Refused, $"A change of {guarded} needs access to the files of a host. "
                    + "Run the command on a member host, and add --data-dir DIR or --encryption-key-file FILE.");
            }
        }
        catch (ClusterFileException wrong)
        {
            throw new AdminException(AdminFault.Invalid, wrong.Message);
        }

        return next == this ? this : next with { Revision = NewRevision() };

        bool IsProof(string word) => Scram.AreEqual(word, ProofOf(change, authority))
            || (current is not null && Scram.AreEqual(word, ProofOf(change, current)));
    }

    private static string ProofOf(SettingsChange change, MasterKey key)
        => Convert.ToHexStringLower(key.Mark(Encoding.UTF8.GetBytes($"predastore/1/settings\0{TextOf(change)}")));

    private static string TextOf(SettingsChange change)
        => $"settings {change.IfRevision} {change.Path?.Length} {change.Path} {change.Toml}";

    private static string NewRevision() => Guid.NewGuid().ToString("N");

    private static (string Name, object? Value)[] Guarded(ClusterFile file) =>
    [
        ("[s3] cert or key", file.S3.Certificate),
        ("[s3] access_log", file.S3.AccessLog),
        ("[s3] audit_log", file.S3.AuditLog),
        ("[s3] revoked_root_keys", string.Join('\n', file.S3.RevokedRootKeys)),
        ("[vault]", file.Vault is { } vault ? (vault, vault.Address.OriginalString) : null),
        ("[nats]", file.Nats is { } nats ? (nats with { Servers = Array.Empty<Uri>() }, string.Join(' ', nats.Servers)) : null),
        // With a retention, frequent backups would push out the old ones.
        ("the target or retention of [backup]",
            file.Backup is { Keep: (0, 0, 0, 0) } keepsAll ? keepsAll with { Every = default, At = default } : file.Backup),
    ];
}
