using Google.Protobuf;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Metadata;

/// <summary>
/// What decides how many losses a data row survives: its code, and how its good shards lie on hosts. A cluster has few shapes, so
/// the metadata can count the rows of each.
/// <code>
/// offset size
///      0    1  K
///      1    1  M
///      2    1  1 for the copies of a small object, else 0
///      3    n  good shards on each host that has one, the most first
/// </code>
/// </summary>
/// <param name="Code">The code of the row.</param>
/// <param name="IsCopies">True if K is 1 because the object is small.</param>
/// <param name="OnHosts">Good shards on each host that has one, the most first.</param>
public sealed record DataShape(Geometry Code, bool IsCopies, IReadOnlyList<int> OnHosts)
{
    private const int HeadBytes = 3;

    /// <summary>Shards that are known to be missing or damaged.</summary>
    public int Lacks => Code.Total - OnHosts.Sum();

    /// <summary>How many hosts may be lost, whichever they are; -1 if the row cannot be read now.</summary>
    public int HostsSpared
    {
        get
        {
            int spare = Code.M - Lacks;
            return spare < 0 ? -1 : OnHosts.TakeWhile(shards => (spare -= shards) >= 0).Count();
        }
    }

    /// <summary>The shape of a row whose good shards are on these hosts, one entry for each shard.</summary>
    public static DataShape Of(Geometry code, bool isCopies, IEnumerable<long> hosts)
        => Parse(BytesOf(code, isCopies, hosts.ToArray()));

    /// <summary>The bytes of that shape. It sorts the hosts.</summary>
    public static ByteString BytesOf(Geometry code, bool isCopies, Span<long> hosts)
    {
        Span<byte> bytes = stackalloc byte[HeadBytes + hosts.Length];
        (bytes[0], bytes[1], bytes[2]) = ((byte)code.K, (byte)code.M, isCopies ? (byte)1 : (byte)0);
        hosts.Sort();
        int length = HeadBytes;
        for (int at = 0; at < hosts.Length; at++)
        {
            if (at > 0 && hosts[at] == hosts[at - 1])
                bytes[length - 1]++;
            else
                bytes[length++] = 1;
        }

        bytes[HeadBytes..length].Sort();
        bytes[HeadBytes..length].Reverse();
        return ByteString.CopyFrom(bytes[..length]);
    }

    /// <summary>Reads the bytes of a shape.</summary>
    public static DataShape Parse(ByteString shape)
        => new(new Geometry(shape[0], shape[1]), shape[2] == 1, [.. shape.Skip(HeadBytes).Select(shards => (int)shards)]);

    /// <summary>True if a row has the code that a new write would get.</summary>
    public static bool Follows(DataRow row, Geometry code)
        => Follows((int)row.DataShards, (int)row.ParityShards, row.Copies, code);

    /// <summary>True if rows of this shape have the code that a new write would get.</summary>
    public bool Follows(Geometry code) => Follows(Code.K, Code.M, IsCopies, code);

    /// <summary>The bytes of the shape.</summary>
    public ByteString ToBytes()
        => ByteString.CopyFrom(
            [(byte)Code.K, (byte)Code.M, IsCopies ? (byte)1 : (byte)0, .. OnHosts.Select(shards => (byte)shards)]);

    private static bool Follows(int k, int m, bool isCopies, Geometry code) => m == code.M && (isCopies || k == code.K);
}
