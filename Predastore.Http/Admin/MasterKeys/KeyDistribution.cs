using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.MasterKeys;

/// <summary>The request of <c>master-key/distribute</c>.</summary>
/// <param name="Envelopes">At most one for each node. Without any, the nodes only report their keys.</param>
public sealed record KeyDistribution(IReadOnlyList<KeyEnvelope>? Envelopes = null);

/// <summary>A change of one node's key files. Only a holder of the current master key can create it.</summary>
/// <param name="PublicKey">The sender's single-use ECDH key.</param>
/// <param name="Ciphertext">The change, encrypted for that node.</param>
public sealed record KeyEnvelope(
    uint Node, [property: JsonRequired] ReadOnlyMemory<byte> PublicKey, [property: JsonRequired] ReadOnlyMemory<byte> Ciphertext);

/// <summary>The key files of all nodes.</summary>
public sealed record KeyHolders(IReadOnlyList<KeyHolder> Nodes);

/// <summary>The key files of one node.</summary>
/// <param name="Current">The ID of the key that the node uses; null if it does not respond.</param>
/// <param name="Stored">The IDs of the keys in its files, including the copies on its disks.</param>
/// <param name="PublicKey">Its ECDH key, which changes at each start.</param>
/// <param name="IsSettled">True if its keys in memory, its certificate and its encrypted secrets match its key files.</param>
/// <param name="Accepted">True if it has carried out the change in its envelope.</param>
/// <param name="Problem">Why it has refused that change.</param>
/// <param name="ExternalFiles">Its key files outside its data directories. A removed key is set aside next to them.</param>
/// <param name="Changes">The keys that this request has added or removed, in the words of the audit trail.</param>
public sealed record KeyHolder(
    uint Node, string? Current, IReadOnlyList<string> Stored, ReadOnlyMemory<byte> PublicKey = default, bool IsSettled = false,
    bool Accepted = false, string? Problem = null, IReadOnlyList<string>? ExternalFiles = null,
    IReadOnlyList<string>? Changes = null);
