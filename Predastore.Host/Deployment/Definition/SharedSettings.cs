using System.Text;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Deployment.Keys;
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

    /// <summary>The first settings of a cluster.</summary>
    public static SharedSettings Of(SettingTables tables, string source)
        => new(tables.ToToml().TrimStart(), source, NewRevision());

    /// <summary>The file of <c>--config</c>, or no settings.</summary>
    public static SharedSettings OfFile(string? path)
        => new(path is null ? "" : SettingsFile.ReadText(path), Path.GetFullPath(path ?? "settings.toml"), "");

    public static string ProofOf(SettingsChange change, ClusterAuthority authority) => authority.Derive(TextOf(change));

    /// <summary>The proof of a command that has only key files: one word for each key, of which the current one counts.</summary>
    public static string ProofOf(SettingsChange change, byte[][] masterKeys) => string.Join(' ', masterKeys.Select(bytes =>
    {
        using var key = new MasterKey(bytes);
        return ProofOf(change, key);
    }));

    /// <summary>Not checked yet, because a host's own file may override a value that is wrong on that host.</summary>
    /// <exception cref="ClusterFileException">The text is no settings file.</exception>
    public SettingValues Values() => SettingsFile.Parse(Toml, Source);

    /// <summary>With absolute paths.</summary>
    public IEnumerable<SettingEntry> Entries() => Values().ToTables().Entries;

    /// <exception cref="AdminException">A node of this feature level would not start with them.</exception>
    public void RequireLevel(uint level)
    {
        const string Finish = "Run 's3d admin upgrade finish' first";
        SettingValues values = Values();
        if (NodeSetting.Tables.FirstOrDefault(table => table.Level > level && values.Has(table)) is { } newer)
            throw new AdminException(AdminFault.Refused, $"[{newer.Table}] needs feature level {newer.Level}. {Finish}.");
        if (values.Rows.FirstOrDefault(one => one.Level > level) is { } row)
        {
            throw new AdminException(AdminFault.Refused, $"{row.Key} needs feature level {row.Level}. {Finish}"
                + (row.Variables is [var variable, ..] ? $", or set {variable} on the upgraded hosts." : "."));
        }
    }

    /// <exception cref="AdminException">The change is wrong, or lacks its proof.</exception>
    public SharedSettings Apply(SettingsChange change, ClusterAuthority authority, MasterKey? current = null)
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
            if (GuardedChange(Values(), next.Values().Checked()) is { } guarded && change.Proof is null)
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

    // Without a retention the times of backups are harmless. With one, frequent backups would push out the old ones.
    private static string? GuardedChange(SettingValues before, SettingValues next) => NodeSetting.All
        .Except(BackupTable.Of(next) is { Keep: (0, 0, 0, 0) } ? [NodeSetting.BackupEvery, NodeSetting.BackupAt] : [])
        .FirstOrDefault(
            row => row.Guard is not null && SettingRow.Show(before.ValueOf(row)) != SettingRow.Show(next.ValueOf(row)))
        ?.Guard;
}
