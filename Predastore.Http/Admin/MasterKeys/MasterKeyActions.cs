using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.MasterKeys;

/// <summary>The keys that everything is encrypted under.</summary>
public static class MasterKeyActions
{
    public static readonly AdminContract<NoArguments, MasterKeyList> List = new(
        "master-key/list", AdminEffect.Reads, NoArguments.Form, MasterKeyJson.Default.MasterKeyList,
        "List the master keys, which nodes have them, and the next step of a rotation.")
    { Needs = ["admin:ServerInfo"], Examples = ["master-key list"] };

    public static readonly AdminContract<MasterKeyRequest, MasterKeyList> Use = new(
        "master-key/use", AdminEffect.Changes, MasterKeyJson.Default.MasterKeyRequest, MasterKeyJson.Default.MasterKeyList,
        "Rotate to another master key that all nodes have. The cluster rewraps all its secrets without downtime.")
    {
        Needs = ["admin:ManageMasterKeys"],
        UnderLock = LockRule.Allowed,
        Examples =
        [
            "master-key rotate --save-to /media/safe/master-2027.key --data-dir /mnt/disk1",
            "master-key rotate --key 3f9c2a71d04be856",
        ],
    };

    public static readonly AdminContract<KeyDistribution, KeyHolders> Distribute = new(
        "master-key/distribute", AdminEffect.Converges, MasterKeyJson.Default.KeyDistribution, MasterKeyJson.Default.KeyHolders,
        "Pass an encrypted change of the key files to each node. It is a step of `s3d admin master-key rotate`.")
    { Needs = ["admin:ManageMasterKeys"], UnderLock = LockRule.Allowed, MayChangeNothing = true };

    public static readonly AdminContract<PassphraseChange, PassphraseState> Passphrase = new(
        "master-key/passphrase", AdminEffect.Changes, MasterKeyJson.Default.PassphraseChange,
        MasterKeyJson.Default.PassphraseState,
        "Set, replace or remove the recovery passphrase, under which every new backup holds the master key.")
    {
        Needs = ["admin:ManageMasterKeys"],
        UnderLock = LockRule.Allowed,
        Examples =
        [
            "master-key passphrase --passphrase-file /dev/stdin --data-dir /mnt/disk1",
            "master-key passphrase --off --data-dir /mnt/disk1",
        ],
    };

    internal static AdminContract[] All => [List, Use, Distribute, Passphrase];
}

/// <summary>A change of the recovery passphrase. The passphrase itself is never sent.</summary>
/// <param name="At">When the request was made. It is valid for 15 minutes.</param>
/// <param name="Proof">Proves access to the master key.</param>
/// <param name="RecoveryKey">The public key that the passphrase gives; empty to remove it.</param>
public sealed record PassphraseChange(
    [property: JsonRequired] DateTimeOffset At, [property: JsonRequired] string Proof,
    ReadOnlyMemory<byte> RecoveryKey = default);

/// <summary>Whether the store has a recovery passphrase.</summary>
/// <param name="IsSet">True if new backups hold the master key under it.</param>
public sealed record PassphraseState(bool IsSet);

/// <summary>Selects a master key.</summary>
/// <param name="Key">The key's id, 16 hex digits.</param>
public sealed record MasterKeyRequest(string? Key = null);

/// <summary>The master keys of a cluster. Later versions only add fields.</summary>
public sealed record MasterKeyList
{
    /// <summary>The current key first, then those that are still needed, then the others.</summary>
    public required IReadOnlyList<MasterKeyStatus> Keys { get; init; }

    /// <summary>The progress of a key rotation, and the next step.</summary>
    public required string Message { get; init; }

    /// <summary>True if new backups hold the keys under a recovery passphrase. Only <c>master-key/list</c> says so.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? HasPassphrase { get; init; }
}

/// <summary>One master key.</summary>
/// <param name="Id">16 hex digits. The ID reveals nothing about the key.</param>
/// <param name="State">
/// <c>current</c> wraps new secrets, <c>former</c> is still needed, <c>retired</c> is no longer needed, <c>new</c> was never
/// used. <c>unknown</c> is any of the last three while the metadata group does not respond.
/// </param>
/// <param name="Nodes">Nodes that have the key.</param>
/// <param name="MissingOn">Reachable nodes that lack the key.</param>
public sealed record MasterKeyStatus(string Id, string State, IReadOnlyList<uint> Nodes, IReadOnlyList<uint> MissingOn)
{
    /// <summary>
    /// Secrets that are still wrapped with former keys; null if there are none, or the leader has not counted them yet.
    /// </summary>
    public long? SecretsLeft { get; init; }

    /// <summary>
    /// When the last temporary credentials that were issued under a retired key expire. Removing the key invalidates them at
    /// once.
    /// </summary>
    public DateTimeOffset? SessionsEnd { get; init; }
}

/// <summary>The words of <see cref="MasterKeyStatus.State"/>.</summary>
public static class MasterKeyStates
{
    public const string Current = "current";
    public const string Former = "former";
    public const string Retired = "retired";
    public const string New = "new";
    public const string Unknown = "unknown";

    /// <summary>True if something is still wrapped under a key in this state.</summary>
    public static bool IsNeeded(string state) => state is Current or Former;
}

/// <summary>The JSON form of what the actions for master keys take and give, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(MasterKeyRequest))]
[JsonSerializable(typeof(MasterKeyList))]
[JsonSerializable(typeof(KeyDistribution))]
[JsonSerializable(typeof(KeyHolders))]
[JsonSerializable(typeof(PassphraseChange))]
[JsonSerializable(typeof(PassphraseState))]
public sealed partial class MasterKeyJson : JsonSerializerContext;
