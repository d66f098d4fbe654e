using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Codes;

/// <summary>The erasure code of the cluster.</summary>
public static class CodeActions
{
    public static readonly AdminContract<NoArguments, CodeState> Show = new(
        "code/show", AdminEffect.Reads, NoArguments.Form, CodeJson.Default.CodeState,
        "Show the erasure coding scheme of new objects, and how many objects still use another one.")
    { Needs = ["admin:ServerInfo"], Examples = ["erasure show"] };

    public static readonly AdminContract<CodeChange, CodeState> Set = new(
        "code/set", AdminEffect.Changes, CodeJson.Default.CodeChange, CodeJson.Default.CodeState,
        "Change the erasure coding scheme. "
        + "Existing objects are re-encoded in the background and keep their version IDs, ETags and timestamps.")
    {
        Needs = ["admin:ManageDisks"],
        UnderLock = LockRule.ReducesRedundancy<CodeChange>(change => change.AcceptFewer),
        Flags =
        [
            new("--data K", "Data shards per object.") { IsRequired = true },
            new("--parity M", "Parity shards per object.") { IsRequired = true },
            new("--allow-reduced-redundancy --fewer", "Change the scheme even if it tolerates fewer failures.", "acceptFewer"),
        ],
        Examples = ["erasure set --data 4 --parity 2"],
    };

    internal static AdminContract[] All => [Show, Set];
}

/// <summary>The request of <c>code/set</c>: a new erasure coding scheme.</summary>
/// <param name="Data">Data shards of an object.</param>
/// <param name="Parity">Parity shards of an object.</param>
/// <param name="AcceptFewer">True to allow a scheme that survives fewer failures than the current one.</param>
public sealed record CodeChange([property: JsonRequired] int Data, [property: JsonRequired] int Parity, bool AcceptFewer = false);

/// <summary>The current erasure coding scheme.</summary>
/// <param name="Data">Data shards of a new object.</param>
/// <param name="Parity">Parity shards of a new object.</param>
/// <param name="Hosts">Hosts that have a disk in the ring.</param>
/// <param name="HostsSpared">Host failures that a new object survives.</param>
/// <param name="ObjectsLeft">Objects and parts that still use another scheme; null while they are being counted.</param>
/// <param name="BytesLeft">Their logical size.</param>
public sealed record CodeState(int Data, int Parity, int Hosts, int HostsSpared, long? ObjectsLeft, long? BytesLeft);

/// <summary>The JSON form of what the code actions take and give, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(CodeChange))]
[JsonSerializable(typeof(CodeState))]
public sealed partial class CodeJson : JsonSerializerContext;
