using System.Buffers.Binary;
using System.Text;
using Google.Protobuf;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Storage;

/// <summary>Typed reads of the tables of identities.</summary>
/// <param name="view">What is read; the caller disposes it.</param>
internal sealed class IdentityTables(IKvView view)
{
    /// <summary>Log index of the last change of any identity, and how many audit rows were ever written.</summary>
    public (ulong Index, ulong Audits) Newest() => view.Get(KeySchema.Identities) is { } value
        ? (BinaryPrimitives.ReadUInt64BigEndian(value), BinaryPrimitives.ReadUInt64BigEndian(value.AsSpan(8)))
        : default;

    /// <summary>Log index at which an account last changed; 0 if it never did.</summary>
    public ulong Changed(string account) => view.Get(KeySchema.AccountChanged(account)) is { } value ? BinaryPrimitives.ReadUInt64BigEndian(value) : 0;

    public IdentityRow? Find(IdentityType kind, string id) => Row(KeySchema.Identity(kind, id), IdentityRow.Parser);

    /// <summary>The id that has a name; null if none has.</summary>
    public string? IdOf(string account, IdentityType kind, string folded)
        => view.Get(KeySchema.IdentityByName(account, kind, folded)) is { } id ? Encoding.UTF8.GetString(id) : null;

    public IdentityRow? Find(IdentityName name)
    {
        string? id = name.Id.Length > 0 ? name.Id : IdOf(name.Account, name.Kind, name.Folded);
        return id is null ? null : Find(name.Kind, id);
    }

    private T? Row<T>(byte[] key, MessageParser<T> parser)
        where T : class, IMessage<T>
        => view.Get(key) is { } value ? parser.ParseFrom(value) : null;
}
