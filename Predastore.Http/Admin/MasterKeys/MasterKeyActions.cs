using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.MasterKeys;

/// <summary>The keys that everything is encrypted under.</summary>
public static class MasterKeyActions
{
    public static readonly AdminContract<NoArguments, MasterKeyList> List = new(
        "master-key/list", AdminEffect.Reads, NoArguments.Form, MasterKeyJson.Default.MasterKeyList,
        "List the master keys, which nodes have them, and the next step of a rotation.");

    public static readonly AdminContract<MasterKeyRequest, MasterKeyList> Use = new(
        "master-key/use", AdminEffect.Changes, MasterKeyJson.Default.MasterKeyRequest, MasterKeyJson.Default.MasterKeyList,
        "Rotate to another master key that all nodes have. The cluster rewraps all its secrets without downtime.");
}

/// <summary>Names a master key.</summary>
/// <param name="Key">The key's id, 16 hex digits.</param>
public sealed record MasterKeyRequest(string? Key = null);

/// <summary>The master keys of a cluster. It only ever grows.</summary>
public sealed record MasterKeyList
{
    /// <summary>The one in use first, then those that are still needed, then the others.</summary>
    public required IReadOnlyList<MasterKeyStatus> Keys { get; init; }

    /// <summary>Where the change of the key stands, and what comes next.</summary>
    public required string Message { get; init; }
}

/// <summary>One master key.</summary>
/// <param name="Id">16 hex digits. They say nothing about the key itself.</param>
/// <param name="State"><c>current</c> wraps whatever is new, <c>former</c> is still needed, <c>retired</c> is not, <c>new</c> was never used.</param>
/// <param name="Nodes">That have it.</param>
/// <param name="MissingOn">Nodes that answer and do not have it.</param>
public sealed record MasterKeyStatus(string Id, string State, IReadOnlyList<uint> Nodes, IReadOnlyList<uint> MissingOn)
{
    /// <summary>Secrets that are still wrapped under former keys; null where none are, or while the leader has not counted them.</summary>
    public long? SecretsLeft { get; init; }

    /// <summary>When the last temporary credentials end that were made under a retired key. Without the key they end at once.</summary>
    public DateTimeOffset? SessionsEnd { get; init; }
}

/// <summary>The words of <see cref="MasterKeyStatus.State"/>.</summary>
public static class MasterKeyStates
{
    public const string Current = "current";
    public const string Former = "former";
    public const string Retired = "retired";
    public const string New = "new";

    /// <summary>True if something is still wrapped under a key in this state.</summary>
    public static bool IsNeeded(string state) => state is Current or Former;
}

/// <summary>The JSON form of what the actions for master keys take and give, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(MasterKeyRequest))]
[JsonSerializable(typeof(MasterKeyList))]
public sealed partial class MasterKeyJson : JsonSerializerContext;
