using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.SharedSettings;

/// <summary>The settings that all nodes share. A host's own file, flags and variables override them.</summary>
public static class SettingsActions
{
    public static readonly AdminContract<NoArguments, SettingsDocument> Show = new(
        "settings/show", AdminEffect.Reads, SettingsJson.Default.NoArguments, SettingsJson.Default.SettingsDocument,
        "Show the shared settings.")
    { Needs = ["admin:ConfigUpdate"], Examples = ["settings show"] };

    public static readonly AdminContract<SettingsChange, SettingsDocument> Set = new(
        "settings/set", AdminEffect.Changes, SettingsJson.Default.SettingsChange, SettingsJson.Default.SettingsDocument,
        "Replace the shared settings. The nodes restart one at a time, unless only the backup schedule changes.")
    {
        Needs = ["admin:ConfigUpdate"],
        UnderLock = LockRule.Allowed,
        Examples =
        [
            "settings set s3.disk_reserve=2% s3.domains=s3.example.com --data-dir /mnt/disk1",
            "settings set --unset s3.domains --data-dir /mnt/disk1",
            "settings set --file settings.toml --data-dir /mnt/disk1",
        ],
    };

    // Not a field of the change: a node of version 0.5.0 would ignore that, and store the settings.
    public static readonly AdminContract<SettingsChange, SettingsDocument> Check = new(
        "settings/check", AdminEffect.Reads, SettingsJson.Default.SettingsChange, SettingsJson.Default.SettingsDocument,
        "Refuse what settings/set would refuse, but store nothing. The response has the new text and the current revision.")
    {
        Needs = ["admin:ConfigUpdate"],
        Examples = ["settings set --file settings.toml --data-dir /mnt/disk1 --dry-run"],
    };

    public static readonly AdminContract<SavedKeys, SavedKeys> ConfirmSaved = new(
        "master-key/confirm-saved", AdminEffect.Changes, SettingsJson.Default.SavedKeys, SettingsJson.Default.SavedKeys,
        "Confirm that a copy of the master key exists outside the cluster. That allows backups, and ends the warning.")
    {
        Needs = ["admin:ManageMasterKeys"],
        UnderLock = LockRule.Allowed,
        Examples = ["master-key confirm-saved --file /media/safe/master.key"],
    };

    internal static AdminContract[] All => [Show, Set, Check, ConfirmSaved];
}

/// <summary>The shared settings.</summary>
/// <param name="Toml">The tables [s3], [metrics], [backup], [nats] and [vault] of a cluster file.</param>
/// <param name="Revision">Identifies these settings. Each change gets a new one.</param>
/// <param name="Nodes">How each node applies them; null below feature level 5.</param>
/// <param name="Store">Tells the settings of this store from those of others; null before version 0.6.0.</param>
public sealed record SettingsDocument(
    string Toml, string Revision, IReadOnlyList<NodeSettingsState>? Nodes = null, string? Store = null);

/// <summary>The shared settings on one node.</summary>
/// <param name="Revision">The newest revision that it has; null if it does not respond.</param>
/// <param name="Overridden">The settings for which its own file has another value, like <c>[s3] domains</c>.</param>
/// <param name="File">That file.</param>
/// <param name="NeedsRestart">True until it has restarted with that revision, if it has to.</param>
/// <param name="OverriddenBy">The settings to which a flag or a variable gives another value, each with that source.</param>
public sealed record NodeSettingsState(
    uint Node, string? Revision, IReadOnlyList<string> Overridden, string? File = null, bool NeedsRestart = false,
    IReadOnlyDictionary<string, string>? OverriddenBy = null);

/// <summary>The request of <c>settings/set</c> and <c>settings/check</c>.</summary>
/// <param name="Toml">All settings, at most 16 KiB.</param>
/// <param name="IfRevision">Refuse the change unless the current settings have this revision.</param>
/// <param name="Proof">
/// Proves access to the master key. Only a change of file paths, or of the servers that receive secrets, needs it.
/// </param>
/// <param name="Path">With a proof: the absolute path of the settings file, beside which relative paths are resolved.</param>
public sealed record SettingsChange(
    [property: JsonRequired] string Toml, string? IfRevision = null, string? Proof = null, string? Path = null);

/// <summary>Master keys that are saved outside the cluster.</summary>
/// <param name="Keys">Their IDs.</param>
public sealed record SavedKeys([property: JsonRequired] IReadOnlyList<string> Keys);

/// <summary>The JSON form of the requests and responses of the settings actions.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true, RespectNullableAnnotations = true)]
[JsonSerializable(typeof(NoArguments))]
[JsonSerializable(typeof(SettingsDocument))]
[JsonSerializable(typeof(SettingsChange))]
[JsonSerializable(typeof(SavedKeys))]
public sealed partial class SettingsJson : JsonSerializerContext;
